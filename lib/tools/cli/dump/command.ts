/** Registers `samsa dump`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareDump } from './flags.ts'

export function addDump(program: CliCommand): void {
  declareDump(program).handler(async () => (await import('./dump.ts')).dump)
}
