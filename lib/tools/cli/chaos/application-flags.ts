/** Declares the arguments and flags of `samsa chaos app`, in the groups of its help. */
import { defaultKinds, testedKinds } from '../../chaos/core/application/crash-points.ts'
import { expectations } from '../../chaos/core/application/events.ts'
import { runDefaults } from '../../chaos/core/schedule.ts'
import { integer } from '../../common/values.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { junitOption, reportOption } from './report-flags.ts'
import { kafkaTimingOption } from '../../local-cluster/kafka-timing.ts'
import { configEntry } from '../shared/config-units.ts'
import { keyValue, names, seconds, variableNames } from '../shared/parsers.ts'

/** The time limit of `chaos app` without `--seconds`, for all faults and for `--only`. */
export const defaultSeconds = { exhaustive: 600, only: 60 } as const

// The other groups are indented under "Options:", where programs that read the help look for all flags.
const declareCommon = (chaos: CliCommand) =>
  chaos
    .command('app')
    .summary('test your application under faults')
    .description(
      'send records to your application, inject faults into it and the cluster, and report lost or duplicate results',
    )
    .argument('<command...>', 'the command that runs the application, after "--"')
    .optionsGroup('Options:')
    .option('--in <topics>', 'input topics of the application', names)
    .option('--out <topics>', 'output topics of the application', names)
    .option(
      '--result <command>',
      'a command that prints the ids of all results, one per line, if they are not in a topic',
    )
    .addOption(
      new Option('--expect <promise>', 'delivery guarantee to check').choices(expectations).default('exactly-once'),
    )
    .option(
      '--dependency <name=address>',
      'a database or endpoint to make fail; the application gets a proxy in this environment variable, or in two: DB_HOST,DB_PORT; can be repeated',
      (text: string, previous: readonly string[] = []): readonly string[] => [...previous, text],
    )
    .option('--sample <file>', 'records to send: JSON, CSV, TSV or plain text (default: small JSON objects)')
    .option(
      '--match <place>',
      'location of the id in an input record: a JSON field, key or header:NAME; id=order.id also specifies the field in the output',
      'id',
    )
    .option('--json', 'print JSON')
    .option('--verbose', 'list the crash points that were tried, and on failure show details')
    .optionsGroup('  State and order:')
    .option('--state <command>', 'a command that prints the final state, which must be the same as without faults')
    .option('--check <command>', 'a command that reads all input records, and fails if the final state is wrong')
    .option('--reset <command>', "a command that resets the application's own data between runs")
    .option(
      '--ordered',
      'require the output of each key to be in order, even if it is out of order in the run without faults',
    )

const declareInputAndFaults = (chaos: CliCommand) =>
  declareCommon(chaos)
    .optionsGroup('  Input:')
    .option('--send <target>', 'instead of --in: a URL to POST each record to, or a command that reads one record')
    .option('--key-field <field>', 'field of the sample to use as the record key')
    .option('--key-separator <text>', 'text between the key and the value in each line of the sample (\\t is a tab)')
    .option(
      '--schema <topic=file>',
      'schema with which the JSON records of a topic are encoded; can be repeated',
      keyValue,
    )
    .option(
      '--lookup <topic=file>',
      'records to write to another topic before the application starts; can be repeated',
      keyValue,
    )
    .optionsGroup('  Faults:')
    .option('--poison [value]', 'also send a record that the application cannot parse (default: truncated JSON)')
    .option(
      '--faults <kinds>',
      `comma-separated faults to inject: ${testedKinds.join(', ')} (default: ${defaultKinds.join(', ')})`,
    )
    .option(
      '--seconds <seconds>',
      `how long to inject faults (default: until all crash points were tried, at most ${defaultSeconds.exhaustive})`,
      seconds,
    )
    .option('--skip <points>', 'comma-separated crash points to leave out, such as before-produce:reject', names)
    .option('--require-coverage', 'fail unless all reachable crash points were tried')
    .option(
      '--seed <number>',
      'random seed; the same seed injects the same faults (default: random)',
      integer(0, 0xffffffff),
    )
    .option(
      '--only <fault>',
      'repeat one crash point, such as after-produce:kill, or one kind of fault, until the output is wrong',
    )
    .option(
      '--baseline <file>',
      'with --only: take the normal behaviour from this history, and skip the run without faults',
    )

export const declareChaosApp = (chaos: CliCommand) =>
  declareInputAndFaults(chaos)
    .optionsGroup('  Application and cluster:')
    .option('--processes <count>', 'number of application processes', integer(1, 100), 1)
    .option(
      '--env <name>',
      'additional environment variable to set to the bootstrap address; can be repeated',
      variableNames,
    )
    .option('--start <seconds>', 'how long the application may take to start consuming', seconds, 10)
    .option(
      '--recovery <seconds>',
      'how long the application may go without progress after the last fault',
      seconds,
      30,
    )
    .option('--nodes <count>', 'number of nodes', integer(1, 99), 3)
    .option('--partitions <count>', 'partitions of each topic', integer(1, 1000), runDefaults.partitions)
    .option('--set <key=value>', 'Kafka broker config to set on every node; can be repeated', configEntry)
    .option(...kafkaTimingOption)
    .addOption(
      new Option('--dir <path>', 'use the running local cluster in this directory').default('', 'a new cluster'),
    )
    .option(...reportOption)
    .option(...junitOption)
    .optionsGroup('  Tuning:')
    .option('--rate <count>', 'records per second', integer(1, 100_000), 50)
    .option(
      '--keys <count>',
      'number of distinct keys, if the sample has none; 0 sends records without keys',
      integer(0),
      100,
    )
    .option('--pause-between <seconds>', 'mean time between random faults', seconds, runDefaults.pauseBetween)
    .examples(
      'samsa chaos app --in orders --out invoices -- node billing.js',
      'samsa chaos app --in orders --out invoices --match id=order.id --sample orders.jsonl -- python billing.py',
      'samsa chaos app --in orders --result \'psql -Atc "select id from invoices"\' -- java -jar billing.jar',
      'samsa chaos app --in payments --state ./balances.sh --reset ./truncate.sh --dependency DATABASE_URL -- ./ledger',
      'samsa chaos app --send http://localhost:8080/orders --out orders --expect at-least-once -- node api.js',
    )
    .note(
      'The application finds the bootstrap address in KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS and SPRING_KAFKA_BOOTSTRAP_SERVERS.',
      'This command exits with 0 if no problem was found, with 1 if a problem was found, with 2 if it cannot check the output, and with 130 if it was interrupted before finding one.',
    )

export type ChaosAppFlags = FlagsOf<typeof declareChaosApp>
