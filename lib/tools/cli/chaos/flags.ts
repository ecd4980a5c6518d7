/** Declares the arguments and flags of `samsa chaos`, and their parsed types. */
import { steps } from '../../../common/request-steps.ts'
import { commonActions } from '../../chaos/core/application/crash-points.ts'
import { workloadKinds } from '../../chaos/core/events.ts'
import { type DiskLossKind, defaultRunKinds, diskLossKinds, runDefaults } from '../../chaos/core/schedule.ts'
import type { ProcessAction } from '../../local-chaos/node-actions.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import { positiveNumber } from '../shared/parsers.ts'

/** The name of a subcommand that injects a fault into nodes. */
export type FaultAction = 'isolate' | 'slow' | 'cpu-slow' | 'disk-full' | 'disk-slow'

/** The name of a subcommand that acts on node processes. */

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
