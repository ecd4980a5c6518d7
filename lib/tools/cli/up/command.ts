/** Registers `samsa up`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareUp } from './flags.ts'

export function addUp(program: CliCommand): void {
  declareUp(program).handler(async () => (await import('./up.ts')).up)
}
