/** Declares the arguments and flags of `samsa chaos`, and their parsed types. */
import { steps } from '../../../common/request-steps.ts'
import { commonActions } from '../../chaos/core/application/crash-points.ts'
import { anomalyKinds } from '../../chaos/core/anomaly.ts'
import { type WorkloadKind, workloadKinds } from '../../chaos/core/events.ts'
import { defaultRunKinds, diskLossKinds, runDefaults } from '../../chaos/core/schedule.ts'
import type { ProcessAction } from '../../local-chaos/node-actions.ts'
import { type CliCommand, type FlagsOf, Option } from '../shared/base-command.ts'
import { integer, InvalidValue } from '../../common/values.ts'
import { seconds } from '../shared/parsers.ts'
import { type FaultKind, faultOptionFlags, faultTable, optionsOfFault } from '../../../common/fault-table.ts'
import { junitOption, reportOption } from './report-flags.ts'
import { configEntry } from '../shared/config-units.ts'

export const targets =
  'node ids, "controller" for the active one, "leader:TOPIC/PARTITION", "coordinator:GROUP", "rack:NAME", "random" or "all"'

/** Declares a subcommand with the options that all node commands share. */
export const declareAct = (chaos: CliCommand, name: string) =>
  chaos.command(name).option('--timeout <seconds>', 'how long to retry', seconds, 30).dirOptions()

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

export const withGrace = (command: CliCommand<[string[]], ChaosFlags>) =>
  command.option('--grace <seconds>', 'how long a node may take to stop before it is killed', seconds, 15)

export const declareStart = (chaos: CliCommand) =>
  declareSignal(
    chaos,
    'start',
    'start nodes that are down, and wait until they are ready',
    'samsa chaos start 3',
    'samsa chaos start all --no-wait',
  ).option('--no-wait', 'do not wait until the nodes are ready')

export type ProcessFlags = ChaosFlags &
  Partial<FlagsOf<typeof withGrace> & FlagsOf<typeof declareStart> & { readonly for: string }>

/** Declares the subcommand of a fault with its help and options, but without its arguments. */
export function declareFault(chaos: CliCommand, kind: FaultKind): CliCommand<[], ChaosFlags> {
  const { scope, summary, repair, help, options, defaults } = faultTable[kind]
  const ending =
    scope === 'directory'
      ? 'running nodes are killed first, and restarted afterwards'
      : `"samsa chaos ${repair}"${repair === 'heal' && scope !== 'sides' ? ' or a restart of the node' : ''} ends the fault`
  const command = declareAct(chaos, kind).summary(summary).description(`${summary}; ${ending}`)
  for (const name of optionsOfFault(kind)) {
    const preset = defaults?.[name] === undefined ? '' : ` (default: ${defaults[name]})`
    if (name !== 'by') command.built.option(faultOptionFlags[name], `${options?.[name]}${preset}`)
  }
  if (scope !== 'directory' && scope !== 'clients')
    command.built.option('--for <time>', `wait this long, and then ${repair} the same nodes: 5s`)
  command.examples(...(help?.examples ?? []).map((words) => `samsa chaos ${kind} ${words}`))
  return help?.note === undefined ? command : command.note(help.note)
}

export const declareDiskLoss = (chaos: CliCommand, kind: FaultKind) =>
  declareFault(chaos, kind)
    .argument('<nodes...>', targets)
    .option('--force', 'proceed even if the other running nodes may not have all the data')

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
    .option('--timeout <seconds>', 'how long to wait for the requests', seconds, 60)
    .option('--background', 'return as soon as the fault is armed')
    .dirOptions()
    .examples(
      'samsa chaos at before-offset-commit:error --group billing',
      'samsa chaos at after-produce:drop --topic invoices --background',
      'samsa chaos at after-end-txn:kill --pid 4711',
    )

export type TriggerFlags = FlagsOf<typeof declareTrigger>

/** Parses a workload. The help omits "groups" and "admin", which are the two halves of "engine". */
function workloadKind(text: string): WorkloadKind {
  const kind = workloadKinds.find((known) => known === text)
  if (kind === undefined) throw new InvalidValue('Allowed choices are records, transactions, mixed, engine.')
  return kind
}

/** Declares a command with the options of the checked load. */
const declareLoad = (chaos: CliCommand, name: string) =>
  chaos
    .command(name)
    .option(
      '--max-outage <time>',
      'report an anomaly if a client of any workload, such as a producer, a consumer or a transaction, makes no progress for longer than this: 3s',
    )
    .addOption(
      new Option(
        '--workload <kind>',
        '"transactions" also copies the records through chains of transactions; "mixed" adds tenants with many kinds of load; "engine" adds consumer groups and concurrent administration',
      )
        .argParser(workloadKind)
        .default<WorkloadKind>('records'),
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
    .addOption(
      new Option('--acks <who>', 'whether producers wait for the leader, or for all in-sync replicas')
        .choices(['1', 'all'] as const)
        .default('all'),
    )
    .option(
      '-c, --config <key=value>',
      'config of the test topic, such as min.insync.replicas=1; can be repeated',
      configEntry,
    )
    .option(
      '--recovery <seconds>',
      'how long to wait for all replicas to be in sync, before the first fault and after the last',
      seconds,
      runDefaults.recovery,
    )

export type LoadFlags = FlagsOf<typeof declareLoad>

export const declareShrink = (chaos: CliCommand) =>
  declareLoad(chaos, 'shrink')
    .summary('reduce the script of a failed chaos run')
    .description('remove faults from a failing script, on temporary clusters with the settings of the local cluster')
    .argument('<script>', 'shell script with one fault per line, as a failed "samsa chaos run" saves it')
    .addOption(
      new Option(
        '--anomaly <kind>',
        'anomaly that the script must keep causing (default: any failure of the cluster)',
      ).choices(Object.keys(anomalyKinds)),
    )
    .option('--budget <seconds>', 'time after which no further fault is injected', seconds, 300)
    .option('--runs <count>', 'how often to repeat the result, to measure how often it fails', integer(1, 1000), 5)
    .dirOptions()
    .examples('samsa chaos shrink scenario.sh --acks 1 --anomaly lost --budget 2m')
    .note('This command exits with 0 if it has saved a script that failed at least once, and with 1 otherwise.')

export type ShrinkFlags = FlagsOf<typeof declareShrink>

export const declareChaosRun = (chaos: CliCommand) =>
  declareLoad(chaos, 'run')
    .description('inject random faults under load, check every record, and give a verdict')
    .argument('[scenario...]', 'a command, after "--", that injects the faults instead of a random schedule')
    .option(
      '--seconds <seconds>',
      'length of the schedule; slow recoveries prolong the run',
      seconds,
      runDefaults.seconds,
    )
    .option(
      '--seed <number>',
      'random seed; the same seed injects the same faults (default: random, and printed)',
      integer(0, 0xffffffff),
    )
    .option(
      '--faults <kinds>',
      `comma-separated faults to inject: ${defaultRunKinds.join(', ')}; injected only if listed: ${diskLossKinds.join(', ')}`,
    )
    .option('--pause-between <seconds>', 'mean time between faults', seconds, runDefaults.pauseBetween)
    .option(
      '--hold <time>',
      'how long each fault lasts: 20s (default: a few seconds, and longer for partial faults and long session timeouts)',
    )
    .option('--allow-no-effect', 'pass even if no fault has an effect on the load, for a deliberate baseline')
    .option('--time-limit <time>', 'stop the scenario after this time, and fail: 5m (default: no limit)')
    .option(...reportOption)
    .option(...junitOption)
    .dirOptions()
    .optionsGroup('Temporary cluster (also used if there is no local cluster):')
    .option('--temporary', 'start a cluster for this run; the next flags also do so')
    .temporaryOptions(3)
    .option('--from <name>', 'start from a cluster saved with "samsa save"')
    .optionsGroup('Any Kafka-compatible cluster (needs a scenario):')
    .option('-b, --bootstrap <addresses>', 'HOST:PORT[,HOST:PORT]…')
    .option('--profile <name>', 'cluster saved with "samsa profile"')
    .option('--command-config <file>', 'Kafka client properties for TLS and authentication')
    .option('--keep-topics', 'do not delete the topics and groups of the run')
    .examples(
      'samsa chaos run',
      'samsa chaos run --faults kill --seconds 15 --temporary',
      'samsa chaos run --profile staging -- ./kill-a-broker.sh',
      'samsa chaos run --nodes 6 --racks a,b,c -- samsa chaos kill rack:a --for 5s',
      'samsa chaos run --seconds 300 --seed 7',
      'samsa chaos run --faults kill,pause,split',
      'samsa chaos run --faults link,cpu-slow --hold 15s --max-outage 3s',
      'samsa chaos run --workload transactions',
      'samsa chaos run --workload mixed --seconds 120',
      'samsa chaos run --acks 1 -- ./scenario.sh',
    )
    .note(
      'This command exits with 0 if the run has passed, with 1 if it has failed or is inconclusive, and with 130 if it was interrupted before it failed. A run is inconclusive if no fault had an effect, for example.',
    )

export type ChaosRunFlags = FlagsOf<typeof declareChaosRun>
