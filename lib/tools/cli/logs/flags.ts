/** Declares the arguments and flags of `samsa logs`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'

export const declareLogs = (program: CliCommand) =>
  program
    .command('logs')
    .summary('print the log messages of the nodes')
    .description('print the log messages of the nodes of a local cluster')
    .argument('[node]', 'id of the node (default: all, sorted by time)', integer(0))
    .option('-f, --follow', 'keep printing new lines')
    .option('-n, --lines <count>', 'number of most recent lines to print', integer(0), 50)
    .dirOptions()
    .examples('samsa logs --follow', 'samsa logs 2 --lines 200', 'samsa logs --json')

export type LogsFlags = FlagsOf<typeof declareLogs>
