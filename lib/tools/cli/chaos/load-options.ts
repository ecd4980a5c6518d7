/** Parses and prints the flags that `samsa chaos run` and `samsa chaos shrink` share. */
import { quoteForShell } from '../../../platform/shell.ts'
import { runDefaults } from '../../chaos/core/schedule.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import type { RunOptions } from '../../chaos/run.ts'
import { usageFailure } from '../../common/failure.ts'
import type { NodeEntry } from '../../local-cluster/cluster-state.ts'
import type { LoadFlags } from './flags.ts'

/** `selection` has the flags that select the cluster, each with a leading space. */
type Flags = LoadFlags & {
  readonly selection: string
  readonly allowNoEffect?: true | undefined
  readonly timeLimit?: string | undefined
}

/** Returns the options of a run without a schedule. Throws Failure. */
export function loadOptions(
  nodes: readonly Pick<NodeEntry, 'id' | 'host' | 'port'>[],
  flags: LoadFlags,
  seed: number,
): RunOptions {
  const brokers = nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }]))
  const replicas = flags.replicationFactor ?? Math.min(3, brokers.length)
  if (replicas > brokers.length)
    throw usageFailure(`--replication-factor ${replicas} needs ${replicas} brokers, but there are ${brokers.length}.`)
  return {
    workload: flags.workload,
    seed,
    durationMs: runDefaults.seconds * 1000,
    kinds: [],
    pauseMs: 0,
    rate: flags.rate,
    partitions: flags.partitions,
    topic: `chaos-${seed}-${Date.now().toString(36)}`,
    replicas,
    nodes: nodes.map(({ id }) => id),
    brokers,
    acks: flags.acks === '1' ? 1 : undefined,
    topicConfigs: Object.fromEntries(flags.config ?? []),
    recoveryMs: flags.recovery * 1000,
    maxOutageMs: flags.maxOutage === undefined ? undefined : parseTimeLimit('--max-outage', flags.maxOutage),
  }
}

/** Formats the flags that differ from their defaults, each with a leading space. */
export function loadWords(flags: Flags, schedule = ''): string {
  const { workload, partitions, rate, replicationFactor, maxOutage, acks, config = [], recovery } = flags
  const words = [
    workload !== 'records' && ` --workload ${workload}`,
    schedule,
    partitions !== runDefaults.partitions && ` --partitions ${partitions}`,
    rate !== runDefaults.rate && ` --rate ${rate}`,
    replicationFactor !== undefined && ` --replication-factor ${replicationFactor}`,
    maxOutage !== undefined && ` --max-outage ${parseTimeLimit('--max-outage', maxOutage)}ms`,
    acks !== 'all' && ` --acks ${acks}`,
    ...config.map((entry) => ` --config ${quoteForShell(entry.join('='))}`),
    recovery !== runDefaults.recovery && ` --recovery ${recovery}`,
    flags.allowNoEffect === true && ' --allow-no-effect',
    flags.timeLimit !== undefined && ` --time-limit ${quoteForShell(flags.timeLimit)}`,
    flags.selection,
  ]
  return words.filter(Boolean).join('')
}

/** Returns the command that runs a scenario under this load. */
export function scenarioLine(scenario: readonly string[], flags: Flags): string {
  return `samsa chaos run${loadWords(flags)} -- ${scenario.map((word) => quoteForShell(word)).join(' ')}`
}
