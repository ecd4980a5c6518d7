/** Declares the arguments and flags of `samsa down`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { seconds } from '../shared/parsers.ts'

export const declareDown = (program: CliCommand) =>
  program
    .command('down')
    .summary('stop the cluster; --wipe deletes its data')
    .description('stop a local cluster that "samsa up" started')
    .option('--wipe', 'also delete all its data')
    .option('--grace <seconds>', 'how long to wait for a graceful shutdown before a node is killed', seconds, 15)
    .dryRunOption('only show which nodes would stop, and what --wipe would delete')
    .dirOptions()
    .examples('samsa down', 'samsa down --wipe')

export type DownFlags = FlagsOf<typeof declareDown>
