/** A chaos run on a cluster whose processes Samsa controls: the user's local cluster, or a temporary one. */
import { deleteTopics } from '../../../client/admin/topics.ts'
import { faultsIn, faultTable } from '../../../common/fault-table.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { isDiskLoss } from '../../chaos/core/schedule.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import { type RunOptions, scheduleOf, topicsOf } from '../../chaos/run.ts'
import { compareSettings } from '../../chaos/weaker-settings.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { createHistoriesFolder } from '../../local-chaos/history-file.ts'
import { diskActions, removeRunBackups, risksOfLosing, unsafeLossFailure } from '../../local-chaos/node-disks.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import { withRunLock } from '../../local-chaos/run-lock.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { hasKafkaTiming } from '../../local-cluster/kafka-timing.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { rejectReservedKeys } from '../../local-cluster/node-config.ts'
import { layoutText } from '../../local-cluster/racks.ts'
import { describeDownNode, downNodes } from '../../local-cluster/readiness.ts'
import { topicCreator, withTemporaryCluster } from '../exec/temporary-cluster.ts'
import { say } from '../shared/output.ts'
import { nodeFaults } from './fault-words.ts'
import type { ChaosRunFlags } from './flags.ts'
import { judgeCluster, type RunSite } from './judge-cluster.ts'
import { loadOptions } from './load-options.ts'
import { scenarioScript } from './scenario-script.ts'

const defaultNodes = 3

/** Runs on the user's cluster. The topics of a failed run are kept for inspection. */
export function runLocally(state: ClusterState, scenario: readonly string[], flags: ChaosRunFlags): Promise<number> {
  return withRunLock(state.dir, async () => {
    const site = await prepareSite(state, 'local', scenario, flags)
    const topics = topicsOf(site.options)
    const cleanUp: RunSite['cleanUp'] = async (result) => {
      await removeRunBackups(state)
      if (result === undefined || result === 'failed') return
      await queryNodes(state.nodes, 10_000, (cluster) => deleteTopics(cluster, topics, 10_000)).catch(() => undefined)
    }
    return judgeCluster({ ...site, home: state.dir, selection: dirFlag(flags.dir), cleanUp }, scenario, flags)
  })
}

/** Runs on a new cluster. The directory of a failed run is kept for inspection. */
export async function runTemporarily(scenario: readonly string[], flags: ChaosRunFlags): Promise<number> {
  rejectReservedKeys(flags.set ?? [])
  const nodes = flags.nodes ?? (flags.from === undefined ? Math.max(defaultNodes, flags.racks?.length ?? 0) : undefined)
  nodeFaults(flags.faults, nodes ?? Infinity, faultsIn('run'))
  const [home, createTopics] = [await createHistoriesFolder(), await topicCreator(flags.topics, flags.timeout)]
  if (flags.json !== true) say('Starting a temporary cluster for this run.')
  return withTemporaryCluster('chaos', { ...flags, ...(nodes !== undefined && { nodes }) }, async (state, keep) => {
    const created = await createTopics(state)
    if (created !== exit.ok) return created
    const site = await prepareSite(state, 'temporary', scenario, flags)
    const cleanUp: RunSite['cleanUp'] = async (result) => {
      if (result !== 'failed') return
      keep()
      const dir = dirFlag(state.dir)
      say(`The stopped cluster is kept: "samsa up${dir}" starts it, and "samsa down --wipe${dir}" deletes it.`)
    }
    return judgeCluster({ ...site, home, selection: temporaryWords(flags) || ' --temporary', cleanUp }, scenario, flags)
  })
}

/** Formats the flags that describe a temporary cluster, each with a leading space. */
export function temporaryWords(flags: ChaosRunFlags): string {
  const { nodes, racks, topics, from, host, advertise, set = [], kafkaTiming, secure } = flags
  const values = Object.entries({ nodes, racks, topics, from, host, advertise })
  return [
    ...values.map(([name, value]) => (value === undefined ? '' : ` --${name} ${quoteForShell(String(value))}`)),
    ...set.map((entry) => ` --set ${quoteForShell(entry.join('='))}`),
    kafkaTiming === true ? ' --kafka-timing' : '',
    secure === true ? ' --secure' : '',
  ].join('')
}

/** Checks that the cluster is ready for a run. Throws Failure. */
async function prepareSite(
  state: ClusterState,
  kind: 'local' | 'temporary',
  scenario: readonly string[],
  flags: ChaosRunFlags,
): Promise<Pick<RunSite, 'options' | 'deps' | 'dir'>> {
  const options = { ...optionsOf(state, flags), ...(scenario.length > 0 && { kinds: [] }) }
  const down = await downNodes(state)
  if (down.length > 0)
    throw new Failure(exit.conflict, 'a chaos run needs all nodes to be running.', {
      advice: down.map((each) => describeDownNode(each, flags.dir)).join('\n'),
    })
  if (scenario.length === 0 && scheduleOf(options).length === 0)
    throw usageFailure(
      `a run of ${flags.seconds} s is too short to inject a fault.`,
      `Increase --seconds, or reduce ${flags.hold === undefined ? '' : '--hold or '}--pause-between.`,
    )
  const deps = { ...localRunDeps(state, say), disks: diskActions(state.dir, options.recoveryMs) }
  // `heal` fails if fault injection is disabled, so calling it here reports that problem before the run starts.
  if (options.kinds.some((kind) => faultTable[kind].repair === 'heal' || isDiskLoss(kind))) await deps.actions.heal()
  if (options.kinds.some(isDiskLoss)) await requireRedundancy(state, options)
  const comparison = {
    ...(await queryNodes(state.nodes, options.recoveryMs, (cluster) => compareSettings(cluster, options))),
    cluster: `${kind}, ${layoutText(state.nodes)}${hasKafkaTiming(state.settings) ? ", Kafka's timing" : ''}`,
    racks: state.nodes.flatMap(({ id, rack }) => (rack === undefined ? [] : { id, rack })),
  }
  const script = scenario.length === 0 ? undefined : scenarioScript(scenario, state, options.topic)
  return { options: { ...options, comparison, scenario: script }, deps, dir: state.dir }
}

/** Throws Failure unless the cluster and the run's topic can survive the loss of any one disk. */
async function requireRedundancy({ dir, nodes }: ClusterState, { replicas }: RunOptions): Promise<void> {
  // With two replicas, the run's topic has min.insync.replicas=1, so an acknowledged record may exist on only one node.
  if (replicas < 3) throw usageFailure(`wipe and rollback need 3 replicas, but the run would have ${replicas}.`)
  for (const { id } of nodes) {
    const risks = await risksOfLosing(dir, [id], 5000)
    if (risks.length > 0) throw unsafeLossFailure([id], [...risks, 'Leave wipe and rollback out of --faults.'])
  }
}

function optionsOf(state: ClusterState, flags: ChaosRunFlags): RunOptions {
  // No cluster accepts writes while all of its nodes are down, so that outage would fail every run with a limit.
  const omitsKillAll = flags.maxOutage !== undefined && flags.faults === undefined
  const kinds = nodeFaults(flags.faults, state.nodes.length, faultsIn('run')).filter(
    (kind) => !omitsKillAll || kind !== 'kill-all',
  )
  const seed = flags.seed ?? systemRandom.below(1_000_000_000)
  return {
    ...loadOptions(state.nodes, flags, seed),
    durationMs: flags.seconds * 1000,
    kinds,
    pauseMs: flags.pauseBetween * 1000,
    holdMs: flags.hold === undefined ? undefined : parseTimeLimit('--hold', flags.hold),
  }
}
