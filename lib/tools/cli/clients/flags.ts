/** Declares the flags of `samsa clients`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareClientList = (program: CliCommand) =>
  program
    .command('clients')
    .summary('list clients and their rejected requests')
    .description('list the clients that the brokers have seen, and the requests that they have rejected')
    .option('--topic <name>', 'only clients that have written to this topic, read it, or were rejected for it')
    .option('--rejected', 'only clients with rejected requests')
    .clientOptions()
    .examples('samsa clients', 'samsa clients --rejected', 'samsa clients --topic orders --json')

export type ClientListFlags = FlagsOf<typeof declareClientList>
