/** Declares the arguments and flags of `samsa topic`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { configEntry } from '../shared/config-units.ts'
import { distinct, integers } from '../shared/parsers.ts'
import { durationMs, integer, InvalidValue } from '../../common/values.ts'
import { kafkaNamesFlag } from '../shared/kafka-tools.ts'
import { timeHelp } from '../shared/time.ts'

/** Parses the syntax of kafka-topics.sh, in which commas separate partitions, and colons separate replicas. */
function replicaAssignment(text: string): readonly (readonly number[])[] {
  const partitions = text
    .split(',')
    .map((part) => part.split(':').map((id) => (/^\s*\d{1,10}\s*$/.test(id) ? Number(id) : NaN)))
  if (!partitions.flat().every((id) => id <= 0x7fffffff))
    throw new InvalidValue(
      'Expected broker ids, with ":" between replicas and "," between partitions, such as 1:2,2:3.',
    )
  if (partitions.some((ids) => new Set(ids).size !== ids.length))
    throw new InvalidValue('A partition cannot have two replicas on one broker.')
  if (new Set(partitions.map(({ length }) => length)).size > 1)
    throw new InvalidValue('All partitions need the same number of replicas.')
  return partitions
}

export const declareTopicCreate = (topic: CliCommand) =>
  topic
    .command('create')
    .description('create topics')
    .argument('<names...>', 'names of the topics', distinct)
    .option('-p, --partitions <count>', 'number of partitions (default: num.partitions)', integer(1, 0x7fffffff))
    .option(
      '-r, --replication-factor <count>',
      'replicas of each partition (default: default.replication.factor)',
      integer(1, 32767),
    )
    .option('-c, --config <key=value>', 'config of the topics, such as retention.ms=7d; can be repeated', configEntry)
    .addOption(
      new Option(
        '--replica-assignment <replicas>',
        'brokers of each partition, with the preferred leader first: 1:2,2:3',
      )
        .argParser(replicaAssignment)
        .conflicts(['partitions', 'replicationFactor']),
    )
    .option('--if-not-exists', 'do not fail if a topic already exists')
    .dryRunOption()
    .clientOptions()
    .examples('samsa topic create orders payments --partitions 6 --config retention.ms=7d')

export type TopicCreateFlags = FlagsOf<typeof declareTopicCreate>

export const declareTopicList = (topic: CliCommand) =>
  topic
    .command('list')
    .description('list topics')
    .argument('[patterns...]', 'only topics that match a pattern in quotes, such as "test-*"')
    .option('--internal', 'include internal topics')
    .option(
      '--unused <time>',
      'only topics that no client has written to or read for this long, such as 7d',
      durationMs,
    )
    .option('-q, --quiet', 'print names only')
    .clientOptions()
    .examples('samsa topic list --json', 'samsa topic list --unused 7d')

export type TopicListFlags = FlagsOf<typeof declareTopicList>

export const declareTopicAlter = (topic: CliCommand) =>
  topic
    .command('alter')
    .description('add partitions to topics, or change their replication factor or configs')
    .argument('<names...>', 'names of the topics, or patterns in quotes, such as "test-*"', distinct)
    .addOption(new Option(kafkaNamesFlag).hideHelp())
    .option('-p, --partitions <count>', 'new total number of partitions', integer(1, 0x7fffffff))
    .option('-r, --replication-factor <count>', 'new number of replicas of each partition', integer(1, 32767))
    .option('-c, --config <key=value>', 'config to set, such as retention.ms=7d; can be repeated', configEntry)
    .option('--no-wait', 'do not wait until new replicas have copied their records')
    .option('-y, --yes', 'do not ask for confirmation when a pattern is used')
    .dryRunOption()
    .clientOptions()
    .examples('samsa topic alter orders --partitions 12', "samsa topic alter 'logs-*' --replication-factor 3 --yes")

export type TopicAlterFlags = FlagsOf<typeof declareTopicAlter>

export const declareRemoval = (topic: CliCommand, name: string, description: string) =>
  topic
    .command(name)
    .description(description)
    .argument('<names...>', 'names of the topics, or patterns in quotes, such as "test-*"', distinct)
    .addOption(new Option(kafkaNamesFlag).hideHelp())
    .option('--if-exists', 'ignore topics that do not exist')
    .dryRunOption()
    .option('-y, --yes', 'do not ask for confirmation when a pattern is used')
    .option('--lose-schemas', 'allow the topic _schemas, which holds the schema registry')
    .clientOptions()

export type RemovalFlags = FlagsOf<typeof declareRemoval>

export const declareTopicEmpty = (topic: CliCommand) =>
  declareRemoval(topic, 'empty', 'delete all or the oldest records in topics, but keep their partitions and configs')
    .option('--until <place>', 'delete only the records before this offset or time; -N keeps the last N records')
    .option('-p, --partition <numbers>', 'only these partitions', integers(0))
    .note(timeHelp)
    .examples(
      'samsa topic empty orders',
      'samsa topic empty orders --until 3d --dry-run',
      'samsa topic empty orders --partition 0 --until 1500',
    )

export type TopicEmptyFlags = FlagsOf<typeof declareTopicEmpty>

export const declareTopicApply = (topic: CliCommand) =>
  topic
    .command('apply')
    .description(
      'change topics, ACLs, quotas and users to match topics files; a topic or user is deleted only if it has "state: absent"',
    )
    .argument('<files...>', 'topics files, or Strimzi KafkaTopic resources; "-" is standard input')
    .dryRunOption('only show the changes, with exit code 6 if there are any')
    .option(
      '--prune',
      'also remove the configs, ACLs and quotas that the files lack, for the topics and principals in the files',
    )
    .option('--no-wait', 'do not wait until new replicas have copied their records')
    .clientOptions()
    .examples('samsa topic apply topics.yaml --dry-run', 'samsa topic apply topics.yaml')

export type TopicApplyFlags = FlagsOf<typeof declareTopicApply>

export const declareTopicDescribe = (topic: CliCommand) =>
  topic
    .command('describe')
    .description('show partitions, leaders, replicas, offsets and configs of topics')
    .argument('[names...]', 'names of the topics, or patterns in quotes (default: all)', distinct)
    .option('--under-replicated', 'only partitions with replicas that are out of sync')
    .option('--offline', 'only partitions without a leader')
    .option(
      '--under-min-isr',
      'only partitions with fewer in-sync replicas than min.insync.replicas; they reject writes with acks=all',
    )
    .addOption(new Option(kafkaNamesFlag).hideHelp())
    .option('--sizes', 'also show the size of each replica')
    .clientOptions()
    .examples(
      'samsa topic describe orders',
      'samsa topic describe orders --sizes',
      'samsa topic describe --under-replicated',
      'samsa topic describe --offline --under-min-isr --json',
    )

export type TopicDescribeFlags = FlagsOf<typeof declareTopicDescribe>
