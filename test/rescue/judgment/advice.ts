import type {Diagnosis} from '../../../src/rescue/diagnose/diagnose.js'
import {diagnose} from '../../../src/rescue/diagnose/diagnose.js'
import type {ServerObservation} from '../../../src/rescue/observe/observation.js'
import {commandText} from '../../helpers/command-text.js'
import {NOW_MS, fleet} from '../../helpers/fleet.js'

export const doctor = (servers: readonly ServerObservation[]): Diagnosis =>
  diagnose(fleet({servers}), {nowMs: NOW_MS, ourVersion: '0.1.0'})

/** The titles and commands of all fixes that doctor suggests. */
export const adviceText = (servers: readonly ServerObservation[]): string =>
  doctor(servers)
    .fixes.flatMap(({title, commands}) => [title, ...commands.map(commandText)])
    .join('\n')
