/** Declares the flags of `samsa watch`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareWatch = (program: CliCommand) =>
  program
    .command('watch')
    .summary('watch elections and replication live, and kill nodes')
    .description(
      'show the nodes, the quorum, the partitions and the latest events live; without a terminal, follow the events',
    )
    .clientOptions()
    .note(
      'Keys: up and down select a node, and q quits. On a local cluster, k kills that node, p pauses it, i isolates it, r repairs it, and l starts or stops a small load.',
    )
    .examples('samsa watch', 'samsa watch --profile staging')

export type WatchFlags = FlagsOf<typeof declareWatch>
