/** Declares the arguments and flags of `samsa top`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { seconds } from '../shared/parsers.ts'

export const declareTop = (program: CliCommand) =>
  program
    .command('top')
    .description('show node and topic activity; refreshes until Ctrl-C on a terminal, and prints once otherwise')
    .argument('[urls...]', 'HTTP URLs of the nodes (default: the nodes of the cluster in --dir)')
    .option('--interval <seconds>', 'time between updates; rates are averaged over this interval', seconds, 2)
    .dirOptions()
    .examples('samsa top', 'samsa top http://kafka-1:8080 http://kafka-2:8080', 'samsa top --json')

export type TopFlags = FlagsOf<typeof declareTop>
