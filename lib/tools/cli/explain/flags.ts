/** Declares the arguments and flags of `samsa explain`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { topicOrPartition } from '../shared/parsers.ts'
import { time, timeHelp } from '../shared/time.ts'

export const declareExplain = (program: CliCommand) =>
  program
    .command('explain')
    .summary('explain leader changes, or why a group is stuck')
    .description(
      "explain a partition's leader changes, the elections of the quorum, or why a consumer group is stuck, and suggest how to fix any problem",
    )
    .argument('<topic>', 'TOPIC or TOPIC/PARTITION, or the word "group" or "quorum"', topicOrPartition)
    .argument('[group]', 'name of the group, after the word "group"')
    .option('--since <when>', 'show only the events since this time, such as 10m', time)
    .option('--max <count>', 'maximum number of events; the newest are shown', integer(1, 100_000), 1000)
    .clientOptions()
    .note(timeHelp)
    .examples(
      'samsa explain orders',
      'samsa explain orders/3 --since 10m',
      'samsa explain group billing',
      'samsa explain quorum',
    )

export type ExplainFlags = FlagsOf<typeof declareExplain>
