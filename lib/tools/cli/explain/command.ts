/** Registers `samsa explain`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareExplain } from './flags.ts'

export function addExplain(program: CliCommand): void {
  declareExplain(program).handler(async () => (await import('./explain.ts')).explain)
}
