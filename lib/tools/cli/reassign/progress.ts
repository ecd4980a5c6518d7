/** The progress of reassignments: the size of each new replica compared with its leader. */
import type { Cluster } from '../../../client/cluster.ts'
import { listReassignments, type Reassignment } from '../../../client/admin/reassignments.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { bytes, plural } from '../../../common/quantities.ts'
import { sizesOnBroker } from '../../reassign/requested-plan.ts'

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

/** Formats the progress of a replica as `in sync`, `42%, 430 MB of 1.0 GB`, or `?`. */
export function replicaProgress({ leaderBytes }: ReassignmentView, { inSync, bytes: size }: NewReplica): string {
  if (inSync) return 'in sync'
  if (size === null || leaderBytes === null) return '?'
  return `${percent(size, leaderBytes)}, ${bytes(size)} of ${bytes(leaderBytes)}`
}

/** Formats the total progress, such as `2 partitions in progress, 42%, 860 MB of 2.0 GB`. */
export function overallProgress(views: readonly ReassignmentView[]): string {
  let [done, all] = [0, 0]
  for (const { leaderBytes, newReplicas } of views) {
    for (const { inSync, bytes: size } of newReplicas) {
      all += leaderBytes ?? 0
      done += inSync ? (leaderBytes ?? 0) : Math.min(size ?? 0, leaderBytes ?? 0)
    }
  }
  const what = `${plural(views.length, 'partition')} in progress`
  return all === 0 ? what : `${what}, ${percent(done, all)}, ${bytes(done)} of ${bytes(all)}`
}

/** Formats a percentage, capped at 99% because the replica is not in sync yet. */
function percent(part: number, whole: number): string {
  return `${whole === 0 ? 99 : Math.min(99, Math.floor((100 * part) / whole))}%`
}
