/** Declares the arguments and flags of `samsa status`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { positiveNumber } from '../shared/parsers.ts'

export const declareStatus = (program: CliCommand) =>
  program
    .command('status')
    .summary('show nodes, addresses and problems')
    .description('show the nodes, quorum and partitions of a local cluster')
    .option('--timeout <seconds>', 'how long to wait for the nodes to respond', positiveNumber, 4)
    .option('--wide', 'show all columns, even if the terminal is too narrow')
    .dirOptions()
    .examples('samsa status --json')
    .note('This command exits with 0 if all nodes are running and the quorum has a leader, and with 3 otherwise.')

export type StatusFlags = FlagsOf<typeof declareStatus>
