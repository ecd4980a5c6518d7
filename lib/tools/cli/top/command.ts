/** Registers `samsa top`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareTop } from './flags.ts'

export function addTop(program: CliCommand): void {
  declareTop(program).handler(async () => (await import('./top.ts')).top)
}
