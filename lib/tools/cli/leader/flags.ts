/** Declares the arguments and flags of `samsa leader`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integers, names } from '../shared/parsers.ts'

export const declareLeaderElect = (leader: CliCommand) =>
  leader
    .command('elect')
    .description('move leadership back to the preferred replicas')
    .option('--topics <names>', 'only partitions of these topics (default: all)', names)
    .option('-p, --partition <numbers>', 'only these partitions', integers(0))
    .option(
      '--unclean',
      'for partitions without a leader, elect a live out-of-sync replica; records that it does not have are LOST',
    )
    .dryRunOption()
    .clientOptions()
    .examples(
      'samsa leader elect',
      'samsa leader elect --topics orders --partition 0',
      'samsa leader elect --unclean --topics orders',
    )

export type LeaderElectFlags = FlagsOf<typeof declareLeaderElect>
