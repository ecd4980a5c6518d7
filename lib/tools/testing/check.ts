/** Implements `check()` of a test cluster: the equivalent of `samsa chaos run -- COMMAND` for a function. */
import { systemRandom } from '../../common/system-deps.ts'
import { describeDurability } from '../chaos/core/durability.ts'
import { type WorkloadKind, workloadKinds } from '../chaos/core/events.ts'
import { runDefaults } from '../chaos/core/schedule.ts'
import { effectsText } from '../chaos/core/verdict.ts'
import { ChaosRun, type RunOptions } from '../chaos/run.ts'
import { faultsOfNode, type Scenario } from '../chaos/scenario.ts'
import { compareSettings } from '../chaos/weaker-settings.ts'
import { usageFailure } from '../common/failure.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import type { Settings, TestNodes } from './nodes.ts'
import { runDeps } from './run-deps.ts'

/** Duplicates the public type in index.ts, which must not export types from other files. */
interface CheckOptions {
  readonly workload?: WorkloadKind
  readonly acks?: 1 | 'all'
  readonly rate?: number
  readonly partitions?: number
  readonly replicas?: number
  readonly config?: Settings
  readonly allowNoEffect?: boolean
}

/** Runs the load and the checker around `play`. Throws the verdict unless the run passes. */
export async function check(nodes: TestNodes, play: (topic: string) => unknown, given: CheckOptions) {
  if (typeof play !== 'function') throw usageFailure('the first argument of check() must be a function.')
  const options = runOptions(nodes, given)
  const comparison = await queryNodes(nodes.brokers, options.recoveryMs, (client) => compareSettings(client, options))
  let cause: unknown
  const scenario: Scenario = {
    async play() {
      try {
        await play(options.topic)
      } catch (error) {
        cause = error
        throw error
      }
    },
    observe: observer(nodes),
  }
  const run = new ChaosRun({ ...options, comparison, scenario }, runDeps(nodes), new AbortController().signal)
  const verdict = await run.run()
  const { result, reasons, warnings, begun, records, faults, effects } = verdict
  if (result !== 'passed' || begun === undefined) {
    const advice =
      effects.faults.length === 0 && !options.allowsNoEffect ? '\nFor a deliberate baseline, set allowNoEffect.' : ''
    const text = reasons.join('\n')
    const message = result === 'failed' ? text : `The check is inconclusive. ${text}${advice}`
    throw Object.assign(new Error(message, { cause }), { result })
  }
  return {
    records: records.acknowledged,
    faults: faults.map(({ what }) => what),
    tested: `acks=${begun.acks ?? 'all'}, ${describeDurability(begun)}`,
    effects: effectsText(verdict),
    warnings,
  }
}

function observer(nodes: TestNodes): NonNullable<Scenario['observe']> {
  let previous = new Map(nodes.running)
  return async () => {
    const [before, now] = [previous, (previous = new Map(nodes.running))]
    return nodes.ids.flatMap((id) => {
      const state = before.get(id) === now.get(id) ? nodes.stateOf(id) : 'gone'
      // A pause is simulated with a network fault, which must not be listed too.
      return faultsOfNode(id, state, state === 'running' ? (now.get(id)?.faults?.faults ?? []) : [])
    })
  }
}

function runOptions({ ids, brokers }: TestNodes, given: CheckOptions): RunOptions {
  const { workload = 'records', acks = 'all', config = {}, allowNoEffect = false, ...counts } = given
  const { rate = 200, partitions = 3, replicas = Math.min(3, ids.length), ...others } = counts
  const [unknown] = Object.keys(others)
  if (unknown !== undefined)
    throw usageFailure(
      `check() has no option "${unknown}".`,
      'Its options are workload, acks, rate, partitions, replicas, config and allowNoEffect.',
    )
  if (!workloadKinds.includes(workload)) throw usageFailure(`"${workload}" is not a workload.`)
  if (![1, 'all'].includes(acks)) throw usageFailure(`acks is ${JSON.stringify(acks)}, but must be 1 or "all".`)
  if (typeof allowNoEffect !== 'boolean') throw usageFailure('allowNoEffect must be true or false.')
  for (const [name, value] of Object.entries({ rate, partitions, replicas }))
    if (!Number.isInteger(value) || value < 1)
      throw usageFailure(`${name} is ${value}, but must be a whole number of at least 1.`)
  const seed = systemRandom.below(1_000_000_000)
  return {
    workload,
    seed,
    durationMs: runDefaults.seconds * 1000,
    kinds: [],
    pauseMs: 0,
    rate,
    partitions,
    topic: `chaos-${seed}-check`,
    replicas,
    nodes: ids,
    brokers,
    acks: acks === 1 ? 1 : undefined,
    topicConfigs: Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)])),
    recoveryMs: runDefaults.recovery * 1000,
    allowsNoEffect: allowNoEffect,
  }
}
