/** Declares the arguments and flags of `samsa chaos`, and their parsed types. */
import { steps } from '../../../common/request-steps.ts'
import { commonActions, defaultKinds, testedKinds } from '../../chaos/core/application/crash-points.ts'
import { expectations } from '../../chaos/core/application/events.ts'
import { workloadKinds } from '../../chaos/core/events.ts'
import { type DiskLossKind, defaultRunKinds, diskLossKinds, runDefaults } from '../../chaos/core/schedule.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { configEntry } from '../shared/config-units.ts'
import { keyValue, names, positiveNumber, variableNames } from '../shared/parsers.ts'

/** The name of a subcommand that injects a fault into nodes. */
export type FaultAction = 'isolate' | 'slow' | 'cpu-slow' | 'disk-full' | 'disk-slow'

/** The name of a subcommand that acts on node processes. */
export type ProcessAction = 'kill' | 'pause' | 'resume' | 'stop' | 'start'

export const targets = 'node ids, "controller" for the active one, "leader:TOPIC/PARTITION", "random" or "all"'
export const untilHealed = 'until "samsa chaos heal" or until the node exits'

/** Declares a subcommand with the options that all node commands share. */
export const declareAct = (chaos: CliCommand, name: string) =>
  chaos.command(name).option('--timeout <seconds>', 'how long to retry', positiveNumber, 30).dirOptions()

export type ChaosFlags = FlagsOf<typeof declareAct>

export const declareSignal = (
  chaos: CliCommand,
  action: ProcessAction,
  description: string,
  ...examples: readonly string[]
) =>
  declareAct(chaos, action)
    .description(description)
    .argument('<nodes...>', targets)
    .examples(...examples)

export const declareStop = (chaos: CliCommand) =>
  declareSignal(
    chaos,
    'stop',
    'stop nodes gracefully (SIGTERM), and wait until they exit',
    'samsa chaos stop 3',
  ).option('--grace <seconds>', 'how long a node may take to stop before it is killed', positiveNumber, 15)

export const declareStart = (chaos: CliCommand) =>
  declareSignal(
    chaos,
    'start',
    'start nodes that are down, and wait until they are ready',
    'samsa chaos start 3',
    'samsa chaos start all --no-wait',
  ).option('--no-wait', 'do not wait until the nodes are ready')

export type ProcessFlags = ChaosFlags & Partial<FlagsOf<typeof declareStop> & FlagsOf<typeof declareStart>>

export const declareFault = (chaos: CliCommand, action: FaultAction, summary: string, ...examples: readonly string[]) =>
  declareAct(chaos, action)
    .summary(summary)
    .description(`${summary}, ${untilHealed}`)
    .argument('<nodes...>', targets)
    .examples(...examples)

const slowNote =
  'The cluster works around a slow node or link within seconds. To make it wait as Kafka does, start it with --set samsa.slow.broker.handling.enable=false.'

export const declareSlow = (chaos: CliCommand) =>
  declareFault(chaos, 'slow', 'delay or drop messages between nodes', 'samsa chaos slow 2 --delay 200ms --loss 5%')
    .option('--delay <time>', 'delay of each message, in each direction: 200ms, 1s')
    .option('--loss <share>', 'percentage of messages to drop, in each direction: 5%')
    .option('--in', 'affect only incoming messages')
    .option('--out', 'affect only outgoing messages')
    .note(slowNote)

/** The share of the time for which `cpu-slow` lets a node run if `--share` is not given. */
export const defaultCpuShare = '15%'

export const declareCpuSlow = (chaos: CliCommand) =>
  declareFault(chaos, 'cpu-slow', 'let nodes run for only a share of the time', 'samsa chaos cpu-slow 2 --share 15%')
    .option('--share <share>', `percentage of the time in which the node runs (default: ${defaultCpuShare})`)
    .note(slowNote)

export type FaultFlags = FlagsOf<typeof declareSlow> & Partial<FlagsOf<typeof declareCpuSlow>>

export const declareLink = (chaos: CliCommand) =>
  declareAct(chaos, 'link')
    .summary('cut, delay or degrade the link between two nodes')
    .description(`cut the link between two nodes, or delay or drop its messages, ${untilHealed}`)
    .argument('<from>', 'a node id, "controller" or "leader:TOPIC/PARTITION"')
    .argument('<to>', 'the node at the other end')
    .option('--delay <time>', 'delay each message, in each direction, instead of cutting the link: 200ms, 1s')
    .option('--loss <share>', 'drop this percentage of the messages, instead of cutting the link: 30%')
    .option('--one-way', 'affect only the messages from the first node to the second')
    .examples('samsa chaos link 2 3', 'samsa chaos link 2 3 --loss 30%', 'samsa chaos link controller 2 --one-way')
    .note(slowNote)

export type LinkFlags = FlagsOf<typeof declareLink>

export const declareDiskLoss = (
  chaos: CliCommand,
  kind: DiskLossKind,
  summary: string,
  ...examples: readonly string[]
) =>
  declareAct(chaos, kind)
    .summary(summary)
    .description(`${summary}; running nodes are killed first, and restarted afterwards`)
    .argument('<nodes...>', targets)
    .option('--force', 'proceed even if the other running nodes may not have all the data')
    .examples(...examples)

export type DiskLossFlags = FlagsOf<typeof declareDiskLoss>

export const declareTrigger = (chaos: CliCommand) =>
  chaos
    .command('at')
    .summary('inject a fault into the next matching request')
    .description('wait for the next matching request of a client, and inject a fault before or after it takes effect')
    .argument(
      '<point>',
      `before-STEP:ACTION or after-STEP:ACTION; steps: ${steps.join(', ')}; actions: ${commonActions.join(', ')}`,
    )
    .option('--topic <name>', 'only requests for this topic')
    .option('--group <id>', 'only requests of this group; also the group to rebalance')
    .option('--client-id <id>', 'only requests of this client')
    .option('--times <count>', 'number of requests', integer(1, 100_000), 1)
    .option('--error <name>', 'Kafka error for the action "error" (default: a retriable error)')
    .option('--pid <pid>', 'process for the action "kill"', integer(2, 2 ** 31 - 1))
    .option('--timeout <seconds>', 'how long to wait for the requests', positiveNumber, 60)
    .option('--background', 'return as soon as the fault is armed')
    .dirOptions()
    .examples(
      'samsa chaos at before-offset-commit:error --group billing',
      'samsa chaos at after-produce:drop --topic invoices --background',
      'samsa chaos at after-end-txn:kill --pid 4711',
    )

export type TriggerFlags = FlagsOf<typeof declareTrigger>

export const declareChaosRun = (chaos: CliCommand) =>
  chaos
    .command('run')
    .description('inject random faults under load, check every record, and give a verdict')
    .option('--seconds <seconds>', 'how long to inject faults', positiveNumber, 60)
    .option(
      '--seed <number>',
      'random seed; the same seed injects the same faults (default: random, and printed)',
      integer(0, 0xffffffff),
    )
    .option(
      '--faults <kinds>',
      `comma-separated faults to inject: ${defaultRunKinds.join(', ')}; injected only if listed: ${diskLossKinds.join(', ')}`,
    )
    .option('--pause-between <seconds>', 'mean time between faults', positiveNumber, runDefaults.pauseBetween)
    .option('--hold <time>', 'how long each fault lasts: 20s (default: a few seconds, and longer for partial faults)')
    .option('--max-outage <time>', 'report an anomaly if a partition acknowledges no write for longer than this: 3s')
    .addOption(
      new Option(
        '--workload <kind>',
        '"transactions" also copies the records through chains of transactions; "mixed" adds tenants with many kinds of load',
      )
        .choices(workloadKinds)
        .default('records'),
    )
    .option(
      '--rate <count>',
      'records per second; scales all tenants of the mixed workload',
      integer(1, 100_000),
      runDefaults.rate,
    )
    .option('--partitions <count>', 'partitions of the test topic', integer(1, 1000), runDefaults.partitions)
    .option(
      '--replication-factor <count>',
      'replication factor of the test topic (default: 3, or the number of brokers if there are fewer than 3)',
      integer(1, 99),
    )
    .option(
      '--recovery <seconds>',
      'how long to wait for all replicas to be in sync, before the first fault and after the last',
      positiveNumber,
      30,
    )
    .dirOptions()
    .examples(
      'samsa chaos run',
      'samsa chaos run --seconds 300 --seed 7',
      'samsa chaos run --faults kill,pause,split',
      'samsa chaos run --faults link,cpu-slow --hold 15s --max-outage 3s',
      'samsa chaos run --workload transactions',
      'samsa chaos run --workload mixed --seconds 120',
    )
    .note(
      'This command exits with 0 if there was no anomaly and the cluster recovered, with 1 after an anomaly or a failed recovery, and with 130 if it was interrupted without an anomaly.',
    )

export type ChaosRunFlags = FlagsOf<typeof declareChaosRun>

/** Declares `chaos app` with the options that describe the application's input and output. */
const declareApplication = (chaos: CliCommand) =>
  chaos
    .command('app')
    .summary('test your application under faults')
    .description(
      'send records to your application, inject faults into it and the cluster, and report lost or duplicate results',
    )
    .argument('<command...>', 'the command that runs the application, after "--"')
    .option('--in <topics>', 'input topics of the application', names)
    .option('--send <target>', 'instead of --in: a URL to POST each record to, or a command that reads one record')
    .option('--out <topics>', 'output topics of the application', names)
    .option(
      '--result <command>',
      'a command that prints the ids of all results, one per line, if they are not in a topic',
    )
    .option('--state <command>', 'a command that prints the final state, which must be the same as without faults')
    .option('--check <command>', 'a command that reads all input records, and fails if the final state is wrong')
    .option(
      '--dependency <name=address>',
      'a database or endpoint to make fail; the application gets a proxy in this environment variable; can be repeated',
      (text: string, previous: readonly string[] = []): readonly string[] => [...previous, text],
    )
    .option(
      '--match <place>',
      'location of the id in an input record: a JSON field, key or header:NAME; id=order.id also specifies the field in the output',
      'id',
    )
    .option('--sample <file>', 'records to send: JSON, CSV, TSV or plain text (default: small JSON objects)')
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
    .option('--reset <command>', "a command that resets the application's own data between runs")
    .option(
      '--ordered',
      'require the output of each key to be in order, even if it is out of order in the run without faults',
    )
    .addOption(
      new Option('--expect <promise>', 'delivery guarantee to check').choices(expectations).default('exactly-once'),
    )

/** The time limit of `chaos app` without `--seconds`, for all faults and for `--only`. */
export const defaultSeconds = { exhaustive: 600, only: 60 } as const

/** Adds the options that select the faults. */
const declareApplicationFaults = (chaos: CliCommand) =>
  declareApplication(chaos)
    .option(
      '--seconds <seconds>',
      `how long to inject faults (default: until all crash points were tried, at most ${defaultSeconds.exhaustive})`,
      positiveNumber,
    )
    .option('--require-coverage', 'fail unless all reachable crash points were tried')
    .option(
      '--seed <number>',
      'random seed; the same seed injects the same faults (default: random)',
      integer(0, 0xffffffff),
    )
    .option(
      '--faults <kinds>',
      `comma-separated faults to inject: ${testedKinds.join(', ')} (default: ${defaultKinds.join(', ')})`,
    )
    .option(
      '--only <fault>',
      'repeat one crash point, such as after-produce:kill, or one kind of fault, until the output is wrong',
    )
    .option(
      '--baseline <file>',
      'with --only: take the normal behaviour from this history, and skip the run without faults',
    )
    .option('--pause-between <seconds>', 'mean time between random faults', positiveNumber, runDefaults.pauseBetween)

export const declareChaosApp = (chaos: CliCommand) =>
  declareApplicationFaults(chaos)
    .option('--rate <count>', 'records per second', integer(1, 100_000), 50)
    .option(
      '--keys <count>',
      'number of distinct keys, if the sample has none; 0 sends records without keys',
      integer(0),
      100,
    )
    .option('--processes <count>', 'number of application processes', integer(1, 100), 1)
    .option('--start <seconds>', 'how long the application may take to start consuming', positiveNumber, 10)
    .option(
      '--recovery <seconds>',
      'how long the application may go without progress after the last fault',
      positiveNumber,
      30,
    )
    .option('--nodes <count>', 'number of nodes', integer(1, 99), 3)
    .option('--partitions <count>', 'partitions of each topic', integer(1, 1000), runDefaults.partitions)
    .option('--set <key=value>', 'Kafka broker config to set on every node; can be repeated', configEntry)
    .option(
      '--env <name>',
      'additional environment variable to set to the bootstrap address; can be repeated',
      variableNames,
    )
    .addOption(
      new Option('--dir <path>', 'use the running local cluster in this directory').default('', 'a new cluster'),
    )
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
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
