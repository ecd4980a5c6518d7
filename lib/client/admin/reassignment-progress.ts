/** The progress of reassignments: the size of each new replica compared with its leader. */
import type { Cluster } from '../cluster.ts'
import { partitionKey } from '../topic-partition.ts'
import { sizesOnBroker } from './log-dirs.ts'
import { listReassignments, type Reassignment } from './reassignments.ts'

/** A replica that is being added. `bytes` is null if its node does not respond. */
export interface NewReplica {
  readonly broker: number
  readonly inSync: boolean
  readonly bytes: number | null
}

/** A reassignment in progress. */
export interface ReassignmentView extends Reassignment {
  readonly leader: number | null
  readonly leaderBytes: number | null
  readonly newReplicas: readonly NewReplica[]
}

/** All reassignments in progress. */
export async function viewReassignments(cluster: Cluster, timeoutMs: number): Promise<readonly ReassignmentView[]> {
  const reassignments = await listReassignments(cluster, timeoutMs)
  if (reassignments.length === 0) return []
  const { topics } = await cluster.retry(timeoutMs, () =>
    cluster.metadata([...new Set(reassignments.map(({ topic }) => topic))]),
  )
  const partitions = new Map(
    topics.flatMap(({ name: topic, partitions: all }) =>
      all.map((info) => [partitionKey({ topic, partition: info.partition }), info]),
    ),
  )
  const leaderOf = (reassignment: Reassignment): number => partitions.get(partitionKey(reassignment))?.leader ?? -1
  const brokers = new Set(
    reassignments.flatMap((reassignment) => [leaderOf(reassignment), ...reassignment.adding]).filter((id) => id >= 0),
  )
  const sizes = new Map(
    await Promise.all(
      [...brokers].map(async (id) => {
        const held = reassignments.filter(
          (reassignment) => leaderOf(reassignment) === id || reassignment.adding.includes(id),
        )
        return [
          id,
          new Map(
            (await sizesOnBroker(cluster, id, held, timeoutMs)).map((size) => [partitionKey(size), size.sizeBytes]),
          ),
        ] as const
      }),
    ),
  )
  return reassignments.map((reassignment) => {
    const leader = leaderOf(reassignment)
    const isr = partitions.get(partitionKey(reassignment))?.isr ?? []
    const bytesOn = (id: number): number | null => sizes.get(id)?.get(partitionKey(reassignment)) ?? null
    const newReplicas = reassignment.adding.map((broker) => ({
      broker,
      inSync: isr.includes(broker),
      bytes: bytesOn(broker),
    }))
    return { ...reassignment, leader: leader < 0 ? null : leader, leaderBytes: bytesOn(leader), newReplicas }
  })
}
