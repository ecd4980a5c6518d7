/** Registers `samsa storage` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import {
  declareLogDump,
  declareLogVerify,
  declareQuarantineList,
  declareQuarantineExport,
  declareQuarantineRemove,
  declareTrust,
} from './flags.ts'

export function addStorage(program: CliCommand): void {
  const storage = program.command('storage').description('inspect the partition logs that nodes store')
  addCommands(storage, 'storage')
  declareTrust(storage).handler(async () => (await import('./trust.ts')).storageTrust)
  addQuarantine(
    storage.command('quarantine').description('list, export and remove logs that a node keeps but does not serve'),
  )
}

/** Registers `samsa log`, the previous name of `samsa storage`, which was easily confused with `samsa logs`. */
export function addFormerLog(program: CliCommand): void {
  addCommands(
    program
      .command('log')
      .description('alias of "samsa storage" (dump, verify), or of "samsa logs" without a subcommand'),
    'log',
  )
}

function addCommands(storage: CliCommand, name: string): void {
  declareLogDump(storage, name).handler(async () => (await import('./dump.ts')).logDump)
  declareLogVerify(storage, name).handler(async () => (await import('./verify.ts')).logVerify)
}

function addQuarantine(quarantine: CliCommand): void {
  const load = () => import('./quarantine.ts')
  declareQuarantineList(quarantine).handler(async () => (await load()).quarantineList)
  declareQuarantineExport(quarantine).handler(async () => (await load()).quarantineExport)
  declareQuarantineRemove(quarantine).handler(async () => (await load()).quarantineRemove)
}
