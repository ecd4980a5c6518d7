/** Registers `samsa mirror` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { clustersHelp, declareCutover, declareRun, declareStatus } from './flags.ts'

export function addMirror(program: CliCommand): void {
  const mirror = program
    .command('mirror')
    .description('continuously copy topics, records and group offsets to another cluster, and cut over to it')
    .note(clustersHelp, '"samsa mirror run --help" lists the options of the mirror itself.')
  declareRun(mirror).handler(async () => (await import('./mirror.ts')).mirror)
  declareStatus(mirror).handler(async () => (await import('./status.ts')).mirrorStatus)
  declareCutover(mirror).handler(async () => (await import('./cutover.ts')).mirrorCutover)
}
