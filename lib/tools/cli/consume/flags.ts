/** Declares the arguments and flags of `samsa consume`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { distinct, integers, keyValue, milliseconds } from '../shared/parsers.ts'
import { integer } from '../../common/values.ts'
import { registryOption } from '../shared/registry-flags.ts'
import { timeHelp } from '../shared/time.ts'

const formatHelp =
  'Format: %t topic, %p partition, %o offset, %k key, %v value, %h headers, %T timestamp (ms), %D timestamp (ISO), %K and %V size of key and value in bytes (-1 for null), %%; \\n \\t \\r \\0 \\\\ and \\xHH as usual.'

export const declareConsume = (program: CliCommand) =>
  program
    .command('consume')
    .description('print the records of a topic')
    .argument('<topics...>', 'name of the topic; several only with a group', distinct)
    .option('-g, --group <group>', 'consume as a member of this group, and commit the offsets of printed records')
    .option(
      '--share-group <group>',
      'consume as a member of this share group (a work queue), and accept printed records',
    )
    .addOption(
      new Option(
        '--group-protocol <name>',
        'consumer group protocol (default: the newest that the cluster supports)',
      ).choices(['consumer', 'classic']),
    )
    .option(
      '--instance <id>',
      'group.instance.id for static membership: the consumer keeps its partitions across a quick restart',
    )
    .option(
      '--from <place>',
      'beginning, end, an offset, -N for the last N records of each partition, or a time; with a group, applies only to partitions without a committed offset, for which "committed" fails',
      'beginning',
    )
    .option('--until <place>', 'stop before this offset or time, or at the current end if that comes first')
    .option('--timeout-ms <ms>', 'exit when no record has arrived for this long', milliseconds)
    .option('-p, --partition <numbers>', 'only these partitions', integers(0))
    .option('-n, --max <count>', 'stop after this many records', integer(0))
    .option('-e, --exit-at-end', 'exit after reading the records that existed when the command started')
    .option('-q, --quiet', 'with --group, do not report which members a rebalance is waiting for')
    .option('-k, --key-separator <text>', 'print the key too, with this text between key and value (\\t is a tab)')
    .option('-f, --format <format>', 'format of a record (default: its value and a newline)')
    .addOption(
      new Option('--isolation <level>', 'uncommitted also prints records of open and aborted transactions')
        .choices(['committed', 'uncommitted', 'read-committed', 'read-uncommitted'])
        .default('committed'),
    )
    .option('--decode', 'print Avro, Protobuf and JSON Schema records as JSON (default on a terminal)')
    .option('--raw', 'print the stored bytes, even on a terminal')
    .option('--proto <file>', 'print Protobuf values without a schema id as JSON, with this .proto file')
    .option('--message <name>', 'with --proto, the message of the values, if the file has several')
    .option('--property <key=value>', "format of Kafka's console consumer, such as print.key=true", keyValue)
    .option(...registryOption)
    .clientOptions()
    .note(formatHelp, timeHelp)
    .examples(
      'samsa consume orders --exit-at-end',
      "samsa consume orders --from 2026-01-31T12:00:00Z --format '%p:%o %k=%v\\n'",
      'samsa consume orders --from -10 --json',
      'samsa consume orders payments --group billing',
      'samsa consume orders --share-group workers --max 10',
    )

export type ConsumeFlags = FlagsOf<typeof declareConsume>
