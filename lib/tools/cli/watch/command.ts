/** Registers `samsa watch`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareWatch } from './flags.ts'

export function addWatch(program: CliCommand): void {
  declareWatch(program).handler(async () => (await import('./watch.ts')).watch)
}
