/** `samsa cluster rebalance` */
import { electLeaders } from '../../../client/admin/brokers.ts'
import { cordonedBrokers, describeDisks } from '../../../client/admin/log-dirs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { targetBytes } from '../../../client/reassign/disk-space.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { bytes } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { requestedMoves } from '../../reassign/requested-plan.ts'
import { admitPlan } from '../reassign/admit-plan.ts'
import { planJson } from '../reassign/plan-file.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { awaitMetadata, moveData, movesText } from './data-movement.ts'
import type { RebalanceFlags } from './flags.ts'
import { downReplicaHosts, sizesOnBrokers } from '../../../client/reassign/assignments.ts'
import { noteGap, requireVisibleReplicas } from '../shared/incomplete.ts'

/** Balances all topics over the brokers, waits for the reassignments, and elects the preferred leaders. */
export async function clusterRebalance(flags: RebalanceFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    noteGap(await requireVisibleReplicas(cluster, undefined, timeoutMs))
    await requireLiveReplicas(cluster, timeoutMs)
    for (const id of await cordonedBrokers(cluster))
      say(
        `Broker ${id} is cordoned and gets no replicas. To uncordon it, run "samsa config unset broker ${id} cordoned.log.dirs".`,
      )
    const moves = await requestedMoves(cluster, { resumes: true }, timeoutMs)
    await admitPlan(cluster, moves, 'inBatches', flags, timeoutMs)
    const { partitions } = planJson(moves)
    if (flags.dryRun === true) {
      const would = moves.length === 0 ? [] : [`reassign ${movesText(moves)}.`]
      return showPreview({ json: { partitions }, would, notChecked: [permission] }, flags)
    }
    const { throttle, concurrentMoves } = flags
    await moveData(cluster, { moves, throttle, concurrentMoves, isAwaited: () => true }, timeoutMs)
    // A preferred replica that is not in sync is elected later, by the controller's periodic leader balancing.
    await electLeaders(cluster, 'preferred', null, timeoutMs)
    await awaitMetadata(cluster, timeoutMs)
    const brokers = await brokerLoads(cluster, timeoutMs)
    await reportSmallDisks(cluster, brokers, timeoutMs)
    if (flags.json === true) return printJson({ partitions, brokers })
    print(moves.length === 0 ? 'No further replica needs to move.' : 'The rebalance is complete.')
    print(
      table(
        ['BROKER', 'RACK', 'LEADERS', 'REPLICAS', 'SIZE'],
        brokers.map(({ id, rack, leaders, replicas, sizeBytes }) => [
          id,
          rack ?? '-',
          leaders,
          replicas,
          bytes(sizeBytes),
        ]),
      ),
    )
  })
}

/** Names the brokers that have no room for an equal share of the data. */
async function reportSmallDisks(
  cluster: Cluster,
  brokers: readonly { readonly sizeBytes: number }[],
  timeoutMs: number,
): Promise<void> {
  const share = brokers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / brokers.length
  for (const [id, disk] of await describeDisks(cluster, timeoutMs))
    if (targetBytes(disk) < share)
      say(`Node ${id} has room for ${bytes(targetBytes(disk))}, which is less than an equal share of ${bytes(share)}.`)
}

/** Throws Failure if a broker with replicas is down. */
async function requireLiveReplicas(cluster: Cluster, timeoutMs: number): Promise<void> {
  const down = await downReplicaHosts(cluster, timeoutMs)
  if (down.length > 0)
    throw new Failure(
      exit.conflict,
      `cannot rebalance while ${nodeNames(down)} ${down.length === 1 ? 'is' : 'are'} down.`,
      {
        advice: `Start every broker, or remove those that will not return with "samsa cluster decommission ${down.join(' ')}".`,
      },
    )
}

async function brokerLoads(cluster: Cluster, timeoutMs: number) {
  const { brokers, topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  const partitions = topics.flatMap(({ name: topic, partitions: all }) => all.map((info) => ({ ...info, topic })))
  const sizes = await sizesOnBrokers(cluster, partitions, timeoutMs)
  return brokers.map(({ id, rack }) => ({
    id,
    rack,
    leaders: partitions.filter(({ leader }) => leader === id).length,
    replicas: partitions.filter(({ replicas }) => replicas.includes(id)).length,
    sizeBytes: sizes.reduce((sum, { nodeId, sizeBytes }) => sum + (nodeId === id ? sizeBytes : 0), 0),
  }))
}
