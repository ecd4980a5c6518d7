/** Registers `samsa ps`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declarePs } from './flags.ts'

export function addPs(program: CliCommand): void {
  declarePs(program).handler(async () => (await import('./ps.ts')).ps)
}
