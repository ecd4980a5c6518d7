/** Registers `samsa status`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareStatus } from './flags.ts'

export function addStatus(program: CliCommand): void {
  declareStatus(program).handler(async () => (await import('./status.ts')).status)
}
