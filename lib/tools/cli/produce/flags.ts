/** Declares the arguments and flags of `samsa produce`, and their parsed types. */
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { keyValue } from '../shared/parsers.ts'
import { registryOption } from '../shared/registry-flags.ts'
import { timeHelp } from '../shared/time.ts'

const jsonHelp =
  'JSON input: an object per line, in which only "value" is required: {"key": "k", "value": "v", "headers": {"h": "x"}, "partition": 0, "timestamp": "2026-01-31T12:00:00Z"}. A key or value that is not a string is stored as its original JSON text.'

export const declareProduce = (program: CliCommand) =>
  program
    .command('produce')
    .description('write lines to a topic, one record per line')
    .argument('<topic>', 'name of the topic')
    .argument('[files...]', 'files to read (default: standard input)')
    .option('-k, --key-separator <text>', 'text between key and value of a line (\\t is a tab)')
    .option('--key <text>', 'key of every record')
    .option('--null-value <text>', 'store a value with this text as null (a tombstone)')
    .option('-H, --header <key=value>', 'header of every record; can be repeated', keyValue)
    .option('-p, --partition <number>', 'write to this partition', integer(0))
    .addOption(
      new Option('--acks <who>', 'wait for no replica, for the leader, or for all in-sync replicas')
        .choices(['0', '1', 'all'])
        .default('all'),
    )
    .addOption(
      new Option('--codec <name>', 'compression').choices(['none', 'gzip', 'snappy', 'lz4', 'zstd']).default('none'),
    )
    .addOption(
      new Option('--input <format>', 'format of the input (default: lines, or json with --json)').choices([
        'lines',
        'json',
        'csv',
      ]),
    )
    .option('--key-field <column>', 'with --input csv, the column that is also the key')
    .option('--keep-formats', 'with --input csv, send numbers such as $1,200 as they are written')
    .option('--ignore-partitions', 'ignore the partitions in JSON input, and place records by their keys')
    .option('--transaction', 'write all records in one transaction, so that they become visible together')
    .option('--encode', 'encode JSON values with the latest schema of the subject TOPIC-value')
    .option('--subject <name>', 'encode values with the schema of this subject')
    .option('--schema <file>', 'register this schema in the subject, and encode values with it')
    .option('--schema-version <number>', 'encode values with this version of the subject', integer(1))
    .option('--proto <file>', 'encode JSON values as Protobuf with this .proto file, without a registry')
    .option('--message <name>', 'encode values as this Protobuf message (default: the first of the schema)')
    .option('--key-subject <name>', 'encode keys with the latest schema of this subject')
    .option(...registryOption)
    .option('-q, --quiet', 'do not print progress or a summary')
    .clientOptions()
    .note(jsonHelp, timeHelp)
    .examples(
      'samsa produce orders < FILE',
      'samsa produce orders --transaction < FILE',
      'samsa produce orders --schema order.avsc < FILE',
      'samsa produce orders orders.csv --input csv --key-field id',
      'samsa produce orders a.txt b.txt --key-separator : --codec zstd',
      'samsa consume orders --exit-at-end --json | samsa produce copy --json',
    )

export type ProduceFlags = FlagsOf<typeof declareProduce>
