/** Registers `samsa mirror` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { clustersHelp, declareCutover, declareReset, declareRun, declareStatus } from './flags.ts'

export function addMirror(program: CliCommand): void {
  const mirror = program
    .command('mirror')
    .description('continuously copy topics, records and group offsets to another cluster, and cut over to it')
    .note(clustersHelp, 'The options above belong to "run".')
  const run = declareRun(mirror)
  run.handler(async () => (await import('./mirror.ts')).mirror)
  // `samsa mirror` accepts the options of its default command, so its help and its completions list them.
  mirror.built.createHelp = () =>
    Object.assign(run.built.createHelp(), { visibleOptions: () => run.built.createHelp().visibleOptions(run.built) })
  declareStatus(mirror).handler(async () => (await import('./status.ts')).mirrorStatus)
  declareCutover(mirror).handler(async () => (await import('./cutover.ts')).mirrorCutover)
  declareReset(mirror).handler(async () => (await import('./reset.ts')).mirrorReset)
}
