/** Declares the arguments and flags of `samsa group`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { distinct, namesAmong, seconds, signedInteger, topicPartitions } from '../shared/parsers.ts'
import { integer, durationMs } from '../../common/values.ts'
import { time, timeHelp } from '../shared/time.ts'

/** All of Kafka's group states, because the commands also work with Kafka clusters. */
const states = [
  'Stable',
  'Empty',
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
  'NotReady',
  'Dead',
]
const types = ['classic', 'consumer', 'share', 'streams']

export const declareGroupList = (group: CliCommand) =>
  group
    .command('list')
    .description('list groups')
    .option('--state <states>', `only groups in these states: ${states.join(', ')}`, namesAmong(states))
    .option('--type <types>', `only groups of these types: ${types.join(', ')}`, namesAmong(types))
    .option('-q, --quiet', 'print names only')
    .clientOptions()
    .examples('samsa group list', 'samsa group list --state Empty,Dead --type classic --json')

export type GroupListFlags = FlagsOf<typeof declareGroupList>

export const declareLagBy = (group: CliCommand) =>
  group
    .command('lag')
    .description('show consumer lag: per topic for all groups, or per partition for the named groups')
    .argument('[groups...]', 'names of the groups (default: all)', distinct)
    .addOption(
      new Option('--by <what>', 'print one row per topic or one row per partition').choices(['topic', 'partition']),
    )
    .addOption(new Option('-w, --watch', 'refresh the lag per topic until Ctrl-C').implies({ interval: 2 }))
    .option('--interval <seconds>', 'time between updates with --watch (default: 2)', seconds)
    .clientOptions()
    .examples('samsa group lag', 'samsa group lag billing', 'samsa group lag billing --watch')

export type LagByFlags = FlagsOf<typeof declareLagBy>

export const declareGroupReset = (group: CliCommand) =>
  group
    .command('reset')
    .description(
      "reset a group's committed offsets for --topic or --all-topics; without --execute, only preview the change",
    )
    .argument('<group>', 'name of the group')
    .option('--topic <topic>', 'TOPIC or TOPIC:PARTITION,…; can be repeated', topicPartitions)
    .option('--all-topics', 'all topics with committed offsets')
    .option('--to-earliest', 'to the first record')
    .option('--to-latest', 'to the end of the log')
    .option('--to-offset <offset>', 'to this offset', integer(0))
    .option('--to-time <time>', 'to the first record at or after this time', time)
    .option(
      '--by-duration <duration>',
      'to the first record that is at most this old: 90s, 10m, 2h, 3d or PT10M',
      durationMs,
    )
    .option('--shift-by <count>', 'shift by this many records; a negative number shifts backward', signedInteger)
    .option(
      '--from-file <file>',
      'to the offsets in this file: lines of TOPIC,PARTITION,OFFSET, or the JSON that this command prints ("-" is standard input)',
    )
    .option('--share', 'if the group does not exist, create it as a share group')
    .option('--execute', 'apply the change; the group must have no members')
    .dryRunOption('only show the change (the default)')
    .clientOptions()
    .note(timeHelp)
    .examples(
      'samsa group reset billing --all-topics --to-earliest',
      'samsa group reset billing --topic orders:0,3 --to-time 2026-01-31T12:00:00Z --execute',
      'samsa group reset billing --topic orders --shift-by -100 --json > offsets.json',
      'samsa group reset workers --share --topic orders --to-earliest --execute',
      'samsa group reset billing --from-file offsets.json --execute',
    )

export type GroupResetFlags = FlagsOf<typeof declareGroupReset>

export const declareGroupDelete = (group: CliCommand) =>
  group
    .command('delete')
    .description('delete groups without members, and their committed offsets')
    .argument('<groups...>', 'names of the groups', distinct)
    .option('--if-exists', 'ignore groups that do not exist')
    .dryRunOption()
    .clientOptions()
    .examples('samsa group delete billing old-billing --if-exists')

export type GroupDeleteFlags = FlagsOf<typeof declareGroupDelete>

export const declareGroupDeleteOffsets = (group: CliCommand) =>
  group
    .command('delete-offsets')
    .description('delete committed offsets for topics that no member subscribes to')
    .argument('<group>', 'name of the group')
    .requiredOption('--topic <topic>', 'TOPIC or TOPIC:PARTITION,…; can be repeated', topicPartitions)
    .dryRunOption()
    .clientOptions()
    .examples('samsa group delete-offsets billing --topic orders:0,3')

export type GroupDeleteOffsetsFlags = FlagsOf<typeof declareGroupDeleteOffsets>
