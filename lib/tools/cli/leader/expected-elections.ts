/** Predicts the outcome of `samsa leader elect` from partition metadata, for `--dry-run`. */
import type { Election, ElectedPartition } from '../../../client/admin/brokers.ts'
import type { Cluster, PartitionInfo } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { NodeId } from '../../../common/ids.ts'

/** The leader that an election would choose, or why it would fail. */
export interface ExpectedElection extends ElectedPartition {
  readonly before: NodeId
  /** The new leader, or undefined if the election would fail or several replicas could win. */
  readonly leader: NodeId | undefined
}

/** Returns the elections needed for the selected partitions, or for all partitions if `selected` is null. */
export async function expectedElections(
  cluster: Cluster,
  election: Election,
  selected: readonly NamedPartition[] | null,
  timeoutMs: number,
): Promise<readonly ExpectedElection[]> {
  const names = selected === null ? null : [...new Set(selected.map(({ topic }) => topic))]
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const existing = new Map(
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((info) => [partitionKey({ topic, partition: info.partition }), { topic, ...info }] as const),
    ),
  )
  const unknown = (selected ?? []).filter((named) => !existing.has(partitionKey(named)))
  const candidates =
    selected === null ? [...existing.values()] : selected.flatMap((named) => existing.get(partitionKey(named)) ?? [])
  return [
    ...unknown.map(({ topic, partition }) => ({
      topic,
      partition,
      before: -1,
      leader: undefined,
      error: new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', answeredBy),
    })),
    ...candidates.flatMap((info) => {
      const winner = election === 'preferred' ? preferredLeader(info) : uncleanLeader(info)
      if (winner === 'none needed') return []
      const { topic, partition, leader: before } = info
      return typeof winner === 'string'
        ? { topic, partition, before, leader: undefined, error: new ResponseError(winner, answeredBy) }
        : { topic, partition, before, leader: winner.leader, error: undefined }
    }),
  ]
}

type Winner =
  | { readonly leader: NodeId | undefined }
  | 'none needed'
  | 'PREFERRED_LEADER_NOT_AVAILABLE'
  | 'ELIGIBLE_LEADERS_NOT_AVAILABLE'

function preferredLeader({ leader, replicas, isr, offline }: PartitionInfo): Winner {
  const [preferred] = replicas
  if (preferred === undefined || leader === preferred) return 'none needed'
  return isr.includes(preferred) && !offline.includes(preferred)
    ? { leader: preferred }
    : 'PREFERRED_LEADER_NOT_AVAILABLE'
}

function uncleanLeader({ leader, replicas, offline }: PartitionInfo): Winner {
  if (leader >= 0) return 'none needed'
  const alive = replicas.filter((id) => !offline.includes(id))
  return alive.length === 0 ? 'ELIGIBLE_LEADERS_NOT_AVAILABLE' : { leader: alive.length === 1 ? alive[0] : undefined }
}
