import {Flags} from '@oclif/core'
import {INTERVALS} from '../src/cli/backup-timer.js'
import {BaseCommand} from '../src/cli/base-command.js'
import {fleetFlags} from '../src/cli/fleet-flags.js'
import type {Backup} from '../src/rescue/observe/backup.js'

export default class BackupCommand extends BaseCommand<Backup> {
  static override summary = 'Save a snapshot and the peer set while the cluster works.'
  static override description =
    'Saves a verified snapshot of the leader, the ID, address, version and settings of each server, and a peers.json for a ' +
    'recovery. The files lie below ~/.local/state/quorate/backups, and only you can read them. `consul snapshot restore` reads ' +
    'snapshot.tgz. settings.json has the config files with their keys and tokens. Old backups stay until you delete them.\n\n' +
    'If servers do not answer later, `doctor` and `recover` show what the newest backup says about them, and how old it is.'
  static override examples = [
    '<%= config.bin %> <%= command.id %> --cluster prod',
    '<%= config.bin %> <%= command.id %> server1 --discover',
  ]
  static override strict = false
  static override flags = {
    ...fleetFlags,
    every: Flags.option({
      options: INTERVALS,
      summary: 'Also write a timer that repeats the backup: a unit of systemd, or a line for crontab.',
    })(),
  }

  async run(): Promise<Backup> {
    const {argv, flags} = await this.parse(BackupCommand)
    const terminal = this.terminal(flags)
    const {openFleet} = await import('../src/cli/open.js')
    const opened = await openFleet(flags, argv as string[], terminal)
    this.repeatFleet(opened)
    try {
      const {backUp} = await import('../src/rescue/use-cases/back-up.js')
      const {backupsDirectory} = await import('../src/rescue/files/backup-files.js')
      const backup = await backUp(opened.fleet, backupsDirectory(process.env))
      const {servers, snapshot, cluster, path} = backup
      const repeat = flags.every === undefined ? '' : `\n\n${await this.#schedule(cluster, flags.every)}`
      const screen = (): string =>
        `Backed up ${cluster}: ${servers.length} servers, and the data up to index ${snapshot.index}.\n${path}${repeat}`
      return await this.show({result: backup, cluster, exit: 'ok', screen}, terminal)
    } finally {
      await opened.close()
    }
  }

  /** A timer has neither the folder nor the PATH of this shell. */
  async #schedule(cluster: string, every: (typeof INTERVALS)[number]): Promise<string> {
    const {scheduleBackup} = await import('../src/cli/backup-timer.js')
    const {shellCommand} = await import('../src/common/text.js')
    const program = shellCommand([process.execPath, process.argv[1] ?? ''])
    const command = this.commandText({run: ['backup']}).replace(/^quorate/, () => program)
    return scheduleBackup({cluster, every, command}, process.env)
  }
}
