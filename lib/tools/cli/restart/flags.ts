/** Declares the flags of `samsa restart`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { seconds } from '../shared/parsers.ts'

export const declareRestart = (program: CliCommand) =>
  program
    .command('restart')
    .description('restart a local cluster one node at a time, for example after an upgrade')
    .option('--timeout <seconds>', 'how long to wait for each step, such as a node becoming safe to stop', seconds, 60)
    .dryRunOption('only show the order of the nodes')
    .dirOptions()
    .examples('samsa restart')

export type RestartFlags = FlagsOf<typeof declareRestart>
