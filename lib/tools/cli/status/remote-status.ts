/** `samsa status --bootstrap`: the health of any cluster, as far as the Kafka protocol shows it. */
import { withCurrentBroker } from '../../../client/admin/current-broker.ts'
import { fullDisks } from '../../../client/admin/log-dirs.ts'
import { listQuarantine, type QuarantineEntry } from '../../../client/admin/quarantine.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { formatAddress } from '../../../common/address.ts'
import { plural } from '../../../common/quantities.ts'
import { quarantineWarnings } from '../../../common/quarantine-text.ts'
import { exit } from '../../common/failure.ts'
import { collectHealth, reportTimeoutMs } from '../../../client/admin/health.ts'
import { healthProblems } from '../../../common/health/problems.ts'
import type { BrokerHealth } from '../../../common/health/reports.ts'
import { type QuorumHealth, quorumHealth } from '../shared/cluster-health.ts'
import { print, printJson, styled, table } from '../shared/output.ts'
import { type PartitionSummary, summarizePartitions } from '../shared/partition-summary.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { metadataLag, quorumReplicas, type QuorumSummary, summaryOf } from './cluster-view.ts'
import type { StatusFlags } from './flags.ts'
import { describeStores, type StoreEntry } from '../../../client/admin/stores.ts'
import { storeNotes } from './store-notes.ts'
import { type ForkEntry, listForks } from '../../../client/admin/forks.ts'
import { type CheckedWarnings, checkWarnings, exitCodeOfWarnings, warningLines } from './warnings.ts'

/** A node. null means unknown or not applicable. */
interface RemoteNode {
  readonly id: number
  /** `unresponsive`: the node is not fetching the metadata log, or is behind. `unknown`: the metadata may be stale. */
  readonly state: 'running' | 'fenced' | 'unresponsive' | 'unknown'
  readonly address: string | null
  readonly rack: string | null
  readonly quorumRole: 'leader' | 'voter' | 'observer' | null
  readonly metadataLag: number | null
  readonly partitionsLed: number | null
  readonly replicas: number | null
}

/** A cluster, as `samsa status --bootstrap … --json` prints it. */
interface RemoteView {
  readonly bootstrap: string
  readonly clusterId: string | null
  readonly healthy: boolean
  readonly problems: readonly string[]
  /** Conditions that may lead to an outage. They do not make the cluster unhealthy. */
  readonly warnings: CheckedWarnings
  readonly quorum: QuorumSummary | null
  /** Null without an active controller, because the counts would come from stale metadata. */
  readonly partitions: PartitionSummary | null
  /** The quarantined logs of the brokers that have responded. They do not make the cluster unhealthy. */
  readonly quarantine: readonly QuarantineEntry[]
  /** The nodes that do not join the cluster, because their metadata history has diverged from the cluster's. */
  readonly forks: readonly ForkEntry[]
  /** The storage format and migration progress of each broker that has responded. */
  readonly stores: readonly StoreEntry[]
  /** The verdicts of each broker that has responded. */
  readonly verdicts: readonly BrokerHealth[]
  readonly nodes: readonly RemoteNode[]
}

/** Shows the nodes and problems. The exit code is 3 if the quorum or a node is down, and 1 for any other problem. */
export async function remoteStatus(flags: StatusFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const view = await viewRemoteCluster(cluster, timeoutMs)
    if (flags.json === true) printJson(view)
    else show(view, flags)
    if (view.partitions === null || view.nodes.some(({ state }) => state !== 'running')) return exit.unreachable
    return view.healthy ? exitCodeOfWarnings(view.warnings, flags) : exit.failed
  })
}

/** Queries the nodes, the quorum and the partitions of a cluster. */
export async function viewRemoteCluster(cluster: Cluster, timeoutMs: number): Promise<RemoteView> {
  const view = await withCurrentBroker(cluster, (current) => viewThrough(current, timeoutMs))
  return { ...view, bootstrap: cluster.options.bootstrap.map(formatAddress).join(',') }
}

async function viewThrough(cluster: Cluster, timeoutMs: number): Promise<RemoteView> {
  const health = await quorumHealth(cluster, 'new', timeoutMs)
  // Fail if the user may not describe the quorum, because there is then no way to tell whether the metadata is current.
  // Other errors are tolerated, because a ZooKeeper cluster has no quorum.
  if (health.kind === 'unknown' && health.error instanceof ResponseError) throw health.error
  const { clusterId, brokers } = await describeCluster(cluster, timeoutMs)
  const isCurrent = health.kind !== 'noLeader'
  const topics = isCurrent ? (await cluster.retry(timeoutMs, () => cluster.metadata(null))).topics : []
  const all = topics.flatMap((topic) => topic.partitions)
  const replicas = health.kind === 'active' ? quorumReplicas(health.quorum) : []
  const voters = replicas.filter(({ role }) => role !== 'observer')
  const nodes = [...new Set([...brokers, ...voters].map(({ id }) => id))]
    .sort((a, b) => a - b)
    .map((id): RemoteNode => {
      const broker = brokers.find((candidate) => candidate.id === id)
      const replica = replicas.find((candidate) => candidate.id === id)
      const offset = replica?.logEndOffset ?? -1
      const hasCounts = isCurrent && broker !== undefined
      return {
        id,
        state: stateOf(id, broker?.fenced === true, health),
        address: broker === undefined ? (replica?.address ?? null) : formatAddress(broker),
        rack: broker?.rack ?? null,
        quorumRole: replica?.role ?? null,
        metadataLag: health.kind === 'active' && offset >= 0 ? metadataLag(health.quorum, offset) : null,
        partitionsLed: hasCounts ? all.filter(({ leader }) => leader === id).length : null,
        replicas: hasCounts ? all.filter((partition) => partition.replicas.includes(id)).length : null,
      }
    })
  const partitions = isCurrent ? await summarizePartitions(cluster, topics, timeoutMs) : null
  const forks = isCurrent ? await listForks(cluster).catch(() => []) : []
  const stores = await describeStores(cluster).catch(() => [])
  const quorum = health.kind === 'active' ? health.quorum : undefined
  const [reports, warnings] = await Promise.all([
    collectHealth(cluster, brokers, reportTimeoutMs),
    isCurrent ? checkWarnings(cluster, { brokers, topics, quorum }, timeoutMs) : null,
  ])
  const idsOf = (wanted: RemoteNode['state']) => nodes.filter(({ state }) => state === wanted).map(({ id }) => id)
  const problems = healthProblems({
    noController: health.kind === 'noLeader' ? health.reason : undefined,
    fenced: idsOf('fenced'),
    unresponsive: idsOf('unresponsive'),
    fullDisks: isCurrent ? await fullDisks(cluster) : [],
    ...{ forks, stores, partitions, reports },
  }).map(({ message }) => message)
  return {
    bootstrap: cluster.options.bootstrap.map(formatAddress).join(','),
    clusterId,
    healthy: problems.length === 0,
    problems,
    warnings,
    quorum: quorum === undefined ? null : summaryOf(quorum),
    partitions,
    quarantine: await listQuarantine(cluster).catch(() => []),
    forks,
    stores,
    verdicts: reports,
    nodes,
  }
}

function stateOf(id: number, isFenced: boolean, health: QuorumHealth): RemoteNode['state'] {
  if (health.kind === 'noLeader') return 'unknown'
  if (isFenced) return 'fenced'
  return health.kind === 'active' && !health.liveNodes.has(id) ? 'unresponsive' : 'running'
}

function show(view: RemoteView, { selectedProfile: profile }: StatusFlags): void {
  const { clusterId, bootstrap, healthy, problems, quorum, partitions, quarantine, stores, nodes } = view
  const clusterFlag = profile === undefined ? ` --bootstrap ${bootstrap}` : ` --profile ${profile.name}`
  print(`Cluster ${clusterId ?? '(no id)'} is ${healthy ? styled('healthy', 'green') : styled('not healthy', 'red')}.`)
  for (const problem of problems) print(`  ${problem}`)
  for (const line of [...quarantineWarnings(quarantine), ...storeNotes(stores, clusterFlag)])
    print(`  ${styled(line, 'yellow')}`)
  if (partitions !== null) for (const line of warningLines(view.warnings, clusterFlag)) print(`  ${line}`)
  print(`Bootstrap: ${bootstrap}`)
  if (quorum !== null)
    print(
      `Quorum: leader node ${quorum.leaderId}, epoch ${quorum.leaderEpoch}, ${plural(quorum.voters.length, 'voter')} (${quorum.voters.join(', ')})`,
    )
  if (partitions !== null)
    print(`Data: ${plural(partitions.topics, 'topic')}, ${plural(partitions.partitions, 'partition')}`)
  print('')
  print(
    table(
      ['NODE', 'STATE', 'ADDRESS', 'RACK', 'QUORUM', 'LAG', 'LEADERS', 'REPLICAS'],
      nodes.map((node) => [
        node.id,
        styled(node.state, node.state === 'running' ? 'green' : 'yellow'),
        ...[node.address, node.rack, node.quorumRole, node.metadataLag, node.partitionsLed, node.replicas].map(
          (value) => value ?? '-',
        ),
      ]),
    ),
  )
}
