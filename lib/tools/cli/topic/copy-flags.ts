/** Declares the arguments and flags of `samsa topic copy`. */
import { integer } from '../../common/values.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { distinct } from '../shared/parsers.ts'

export const declareTopicCopy = (topic: CliCommand) =>
  topic
    .command('copy')
    .description('copy a topic into a new one with another partition count, and verify the copy')
    .argument('<source>', 'name of the topic, which is not changed')
    .argument('<target>', 'name of the new topic')
    .requiredOption('-p, --partitions <count>', 'number of partitions of the target', integer(1, 0x7fffffff))
    .option('-r, --replication-factor <count>', "replicas of each partition (default: the source's)", integer(1, 32767))
    .addOption(
      new Option(
        '--partitioner <name>',
        'hash of the keys: murmur2 as in Java, or crc32 as in librdkafka (default: detected)',
      ).choices(['murmur2', 'crc32'] as const),
    )
    .option('--groups', 'position all groups of the source in the target, so that they skip no record')
    .option('-g, --group <name>', 'position only this group; can be repeated', distinct)
    .dryRunOption()
    .clientOptions({ help: 'how long to retry', seconds: 60 })
    .note(
      'Run the same command again to continue an interrupted copy, or to copy the records that have arrived since. The exit code is 6 while the source has records that are not copied.',
    )
    .examples(
      'samsa topic copy orders orders-v2 --partitions 12 --dry-run',
      'samsa topic copy orders orders-v2 --partitions 12 --groups',
    )

export type TopicCopyFlags = FlagsOf<typeof declareTopicCopy>
