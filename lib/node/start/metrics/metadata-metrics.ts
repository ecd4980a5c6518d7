/** Metrics for partitions and the metadata quorum, with the names that Prometheus exporters give to Kafka's metrics. */
import type { NodeId } from '../../../common/ids.ts'
import { type MetricFamily, single } from '../../../common/metric-families.ts'
import type { MetadataDelta, MetadataImage, PartitionImage } from '../../metadata/image.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import { problemsOf } from '../../../common/partition-problems.ts'

/** Counts ISR changes for the partitions that a node leads. */
export class IsrCounter {
  readonly #nodeId: NodeId
  #image: MetadataImage
  shrinks = 0
  expands = 0

  constructor(nodeId: NodeId, image: MetadataImage) {
    this.#nodeId = nodeId
    this.#image = image
  }

  apply({ topics }: MetadataDelta, image: MetadataImage): void {
    for (const id of topics) {
      const before = this.#image.topicsById.get(id)?.partitions
      for (const { partition, leader, isr } of image.topicsById.get(id)?.partitions ?? []) {
        const change = isr.length - (before?.[partition]?.isr.length ?? isr.length)
        if (leader !== this.#nodeId || change === 0) continue
        if (change < 0) this.shrinks++
        else this.expands++
      }
    }
    this.#image = image
  }
}

/** Returns the metrics of the partitions that have a replica on this node. */
export function partitionMetrics(
  nodeId: NodeId,
  { topicsById }: MetadataImage,
  isr: IsrCounter,
  minIsrOf: (topic: string) => number,
): readonly MetricFamily[] {
  let replicas = 0
  let leaders = 0
  let underReplicated = 0
  let underMinIsr = 0
  for (const { name, partitions } of topicsById.values()) {
    let minIsr: number | undefined
    for (const partition of partitions) {
      if (partition.replicas.includes(nodeId)) replicas++
      if (partition.leader !== nodeId) continue
      leaders++
      const { leader, replicas: ids, isr: inSync, addingReplicas: adding } = partition
      const problems = problemsOf({ leader, replicas: ids, isr: inSync, adding }, (minIsr ??= minIsrOf(name)))
      if (problems.underReplicated) underReplicated++
      if (problems.underMinIsr) underMinIsr++
    }
  }
  const manager = 'kafka_server_replicamanager'
  return [
    single(`${manager}_partitioncount`, 'gauge', 'Replicas on this broker.', replicas),
    single(`${manager}_leadercount`, 'gauge', 'Partitions that this broker leads.', leaders),
    single(
      `${manager}_underreplicatedpartitions`,
      'gauge',
      'Partitions that this broker leads, with replicas that are not in sync.',
      underReplicated,
    ),
    single(
      `${manager}_underminisrpartitioncount`,
      'gauge',
      'Partitions that this broker leads, with fewer in-sync replicas than min.insync.replicas.',
      underMinIsr,
    ),
    single(
      `${manager}_isrshrinks_total`,
      'counter',
      'ISR shrinks of the partitions that this broker leads.',
      isr.shrinks,
    ),
    single(
      `${manager}_isrexpands_total`,
      'counter',
      'ISR expansions of the partitions that this broker leads.',
      isr.expands,
    ),
  ]
}

/** Returns the metrics of the quorum, including those that only the active controller reports. */
export function quorumMetrics(quorum: NodeQuorum): readonly MetricFamily[] {
  const { role, epoch, leader, isActive, highWatermark, logEndOffset, replicas } = quorum.raftStatus()
  const { topicsById } = quorum.image
  const controller = 'kafka_controller_kafkacontroller'
  const raft = 'kafka_server_raftmetrics'
  const active: readonly MetricFamily[] = isActive
    ? [
        single(`${controller}_globaltopiccount`, 'gauge', 'Number of topics in the cluster.', topicsById.size),
        single(
          `${controller}_globalpartitioncount`,
          'gauge',
          'Number of partitions in the cluster.',
          countPartitions(quorum.image, () => true),
        ),
        {
          name: 'samsa_raft_replica_lag',
          type: 'gauge',
          help: 'Entries of the metadata log that a replica does not have yet.',
          samples: replicas.map(({ key, fetchOffset }) => ({
            labels: { node: key.id },
            value: Math.max(0, logEndOffset - fetchOffset),
          })),
        },
      ]
    : []
  return [
    single(`${controller}_activecontrollercount`, 'gauge', '1 on the active controller.', isActive ? 1 : 0),
    single(
      `${controller}_offlinepartitionscount`,
      'gauge',
      'Partitions without a leader; 0 except on the active controller.',
      isActive ? countPartitions(quorum.image, (partition) => partition.leader < 0) : 0,
    ),
    ...active,
    {
      name: `${raft}_current_state`,
      type: 'gauge',
      help: 'Role in the metadata quorum.',
      samples: [{ labels: { current_state: role }, value: 1 }],
    },
    single(`${raft}_current_epoch`, 'gauge', 'Epoch of the metadata quorum.', epoch),
    single(`${raft}_current_leader`, 'gauge', 'Leader of the metadata quorum; -1 if unknown.', leader?.id ?? -1),
    single(`${raft}_high_watermark`, 'gauge', 'High watermark of the metadata log.', highWatermark),
    single(`${raft}_log_end_offset`, 'gauge', 'End offset of the metadata log on this node.', logEndOffset),
  ]
}

function countPartitions({ topicsById }: MetadataImage, isCounted: (partition: PartitionImage) => boolean): number {
  let count = 0
  for (const { partitions } of topicsById.values())
    for (const partition of partitions) if (isCounted(partition)) count++
  return count
}
