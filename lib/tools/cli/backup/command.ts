/** Registers `samsa backup` and its subcommands. */
import { copyChoice } from '../shared/choice-help.ts'
import type { CliCommand } from '../shared/base-command.ts'
import { declareCreate, declareList, declarePrune, declareVerify } from './flags.ts'

export function addBackup(program: CliCommand): void {
  const backup = program
    .command('backup')
    .description('create, list, verify and prune backups in a folder or in S3')
    .note(copyChoice)
  const load = () => import('./backup.ts')
  declareCreate(backup).handler(async () => (await load()).backupCreate)
  declareList(backup).handler(async () => (await load()).backupList)
  declareVerify(backup).handler(async () => (await load()).backupVerify)
  declarePrune(backup).handler(async () => (await load()).backupPrune)
}
