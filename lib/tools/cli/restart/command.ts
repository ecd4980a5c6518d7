/** Registers `samsa restart`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareRestart } from './flags.ts'

export function addRestart(program: CliCommand): void {
  declareRestart(program).handler(async () => (await import('./restart.ts')).restart)
}
