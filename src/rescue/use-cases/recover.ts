// The conversation of `quorate recover`. It asks only what quorate cannot read, and ends with a plan or with the reason why
// there is none.
import {QuorateError} from '../../common/errors.js'
import {listNames, printable} from '../../common/text.js'
import type {Conversation, Prompt} from '../apply/prompt.js'
import {choose} from '../apply/prompt.js'
import {buildClusterState} from '../cluster/cluster-state.js'
import type {Fleet} from '../fleet/fleet.js'
import type {FleetObservation} from '../observe/observation.js'
import type {OpenQuestion, Option} from '../plan/open-question.js'
import {openQuestion} from '../plan/open-question.js'
import {peersFixPlanner} from '../plan/peers-fix.js'
import type {OpenRisk, PeersFixIntent} from '../plan/plan.js'
import type {Refusal} from '../plan/select.js'
import {FATES} from './choose-removal.js'
import type {OnWait, PlanningResult} from './make-plan.js'
import {tryToPlan} from './make-plan.js'

/** The pause between two looks at a cluster that may recover by itself. */
const LOOK_EVERY_MS = 10_000

/** For some seconds, gossip reports a lost server as alive. Until then nobody can declare it dead. */
const LOOKS_FOR_GOSSIP = 3

/** An answer that is no reason. */
const DOUBT =
  /^\W*((i )?(do ?n.?t|do not|cannot|can.?t) (know|tell)|dunno|(i.?m |i am )?not sure|no idea|unknown|idk|maybe|probably|i (guess|think|assume|hope))\b|^\W*$/i

/** The result of the conversation, and the risks of the plan that its answers already accept. */
export type Recovery = PlanningResult & {readonly accepted: readonly OpenRisk['code'][]}

/**
 * Asks until there is a plan, or nothing to do. Enter ends the conversation. Throws NOT_CONFIRMED then, and the planner's
 * refusal if no answer helps or nobody can be asked.
 */
export async function findRecovery(
  fleet: Fleet,
  start: PeersFixIntent,
  conversation: Conversation & {readonly onWait: OnWait},
): Promise<Recovery> {
  let intent = start
  /** The question that the operator answered with "wait". It is asked again only if it changes. */
  let waiting = ''
  let looksLeft = conversation.prompt.interactive ? LOOKS_FOR_GOSSIP : 0
  for (;;) {
    const {observation, result} = await tryToPlan(fleet, peersFixPlanner(intent), conversation.onWait)
    if (result.kind !== 'refused') return {...result, observation, accepted: acceptedBy(start, intent)}
    const question = conversation.prompt.interactive ? openQuestion(result, intent) : undefined
    const isAboutSilent = result.code === 'MAJORITY_ELSEWHERE' || result.code === 'NOT_DECLARED_DEAD'
    if (question === undefined && isAboutSilent && looksLeft-- > 0) {
      conversation.say('A server that does not answer still seems to be alive. Looking again in 10 s.')
      await fleet.deps.collect.clock.sleep(LOOK_EVERY_MS)
      continue
    }
    if (question === undefined) throw new QuorateError(result.code, result.why, {hints: result.hints})
    const asked = JSON.stringify(question)
    const answer =
      asked === waiting ? 'wait' : await ask(conversation, question, {observation, intent, refusal: result})
    waiting = answer === 'wait' ? asked : ''
    if (answer === 'wait') await fleet.deps.collect.clock.sleep(LOOK_EVERY_MS)
    else intent = answer
  }
}

/** Who said of each removed server that it is destroyed or wiped need not say it again. */
function acceptedBy(start: PeersFixIntent, intent: PeersFixIntent): readonly OpenRisk['code'][] {
  const declaredWithoutQuestion = [...intent.remove, ...start.declaredDead]
  return declaredWithoutQuestion.length === 0 && intent.declaredDead.length > 0 ? ['UNFENCED_MAJORITY'] : []
}

interface Situation {
  readonly observation: FleetObservation
  readonly intent: PeersFixIntent
  readonly refusal: Refusal
}

/** The intent that follows from the answer, or `wait` if the operator must not recover now. */
async function ask(
  conversation: Conversation,
  question: OpenQuestion,
  situation: Situation,
): Promise<PeersFixIntent | 'wait'> {
  conversation.say(situation.refusal.why)
  const {intent} = situation
  if (question.about === 'choice') return chooseOption(conversation, question.options, intent)
  const {servers, instead} = question
  if (instead.length > 0) {
    const chosen = await chooseOption(conversation, [...instead, {title: 'None of this', intent}], intent)
    if (chosen !== intent) return chosen
  }
  return askAboutSilent(conversation, servers, situation)
}

async function chooseOption(
  conversation: Conversation,
  options: readonly Option[],
  intent: PeersFixIntent,
): Promise<PeersFixIntent> {
  const titles = options.map(({title}) => title)
  const chosen = await choose(conversation, 'What do you want to do?', titles)
  return options[chosen]?.intent ?? intent
}

/** Asks about each silent server. Only if all are lost can the others go on without them. */
async function askAboutSilent(
  conversation: Conversation,
  servers: readonly string[],
  {observation, intent}: Situation,
): Promise<PeersFixIntent | 'wait'> {
  const returning: string[] = []
  for (const server of servers) {
    const question = `${printable(server, 60)} does not answer${addressText(observation, server)}. What do you know about it?`
    if ((await choose(conversation, question, FATES)) !== 0) returning.push(server)
  }
  if (returning.length === 0) {
    const proof = intent.proof ?? (await askForProof(conversation.prompt, servers))
    if (!DOUBT.test(proof)) return {...intent, proof, declaredDead: [...intent.declaredDead, ...servers]}
  }
  conversation.say(waitText(returning.length === 0 ? servers : returning, observation))
  return 'wait'
}

/** Asks how the operator knows it. Naming a reason exposes a guess. */
async function askForProof(prompt: Prompt, servers: readonly string[]): Promise<string> {
  const names = listNames(servers.map(server => printable(server, 60)))
  const question = `How do you know that ${names} ${servers.length === 1 ? 'is' : 'are'} lost? The answer is saved with the plan:`
  const proof = await prompt.text(question, typed =>
    typed.trim() === '' ? 'Type a few words, such as: machine deleted. Press Ctrl-C to stop.' : undefined,
  )
  if (proof === undefined) throw new QuorateError('NOT_CONFIRMED', 'You stopped. Nothing was changed.')
  return proof.trim()
}

function addressText({servers}: FleetObservation, name: string): string {
  const address = servers.find(({host}) => host === name)?.address
  return address === undefined || address === name ? '' : ` (${printable(address, 60)})`
}

/** Why not to recover now, and what helps instead. */
function waitText(returning: readonly string[], observation: FleetObservation): string {
  const names = listNames(returning.map(name => printable(name, 60)))
  const counts = buildClusterState(observation).voterCounts
  const missing = counts === undefined ? returning.length : Math.max(1, counts.quorum - counts.up)
  const which = missing < returning.length ? `${missing} of ${names}` : names
  return (
    `Do not recover now. ${names} may still work without the others, or may come back with all data. ` +
    `Start ${which}, or repair the network between the servers. Then there is a leader again and nothing is lost. ` +
    'quorate looks again every 10 s, and continues when something has changed. Press Ctrl-C to stop. Nothing was changed.'
  )
}
