/** Registers `samsa debug` and its subcommand. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareBundle } from './flags.ts'

export function addDebug(program: CliCommand): void {
  const debug = program.command('debug').description('collect diagnostics for a bug report')
  declareBundle(debug).handler(async () => (await import('./bundle.ts')).debugBundle)
}
