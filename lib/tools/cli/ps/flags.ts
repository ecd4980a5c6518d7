/** Declares the arguments and flags of `samsa ps`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declarePs = (program: CliCommand) =>
  program
    .command('ps')
    .description('list the clusters that are running on this machine')
    .option('--json', 'print JSON')
    .examples('samsa ps')

export type PsFlags = FlagsOf<typeof declarePs>
