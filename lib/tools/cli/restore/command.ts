/** Registers `samsa restore`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareRestore } from './flags.ts'

export function addRestore(program: CliCommand): void {
  declareRestore(program).handler(async () => (await import('./restore.ts')).restore)
}
