/** Formats the progress of reassignments. */
import type { NewReplica, ReassignmentView } from '../../../client/admin/reassignment-progress.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { bytes, plural } from '../../../common/quantities.ts'

/** Formats the progress of a replica as `in sync`, `42%, 430 MB of 1.0 GB`, or `?`. */
export function replicaProgress({ leaderBytes }: ReassignmentView, { inSync, bytes: size }: NewReplica): string {
  if (inSync) return 'in sync'
  if (size === null || leaderBytes === null) return '?'
  return `${percent(size, leaderBytes)}, ${bytes(size)} of ${bytes(leaderBytes)}`
}

/** Returns the bytes that the new replicas have, and the bytes that they need. */
function copiedBytes(views: readonly ReassignmentView[]): { readonly done: number; readonly all: number } {
  let [done, all] = [0, 0]
  for (const { leaderBytes, newReplicas } of views) {
    for (const { inSync, bytes: size } of newReplicas) {
      all += leaderBytes ?? 0
      done += inSync ? (leaderBytes ?? 0) : Math.min(size ?? 0, leaderBytes ?? 0)
    }
  }
  return { done, all }
}

/** The time without any gain on the leaders after which copies count as stalled. */
const stallMs = 30_000

/** Detects copies that do not gain on their leaders, because the partitions grow as fast as they are copied. */
export class CatchUpWatch {
  #partitions = ''
  #leastMissingBytes = Infinity
  #gainedAt = 0

  /** Records the current progress, and returns whether the copies have stalled. */
  isStalled(views: readonly ReassignmentView[], nowMs: number): boolean {
    const { done, all } = copiedBytes(views)
    const partitions = views.map(partitionKey).join()
    if (partitions !== this.#partitions || all - done < this.#leastMissingBytes) {
      this.#partitions = partitions
      this.#leastMissingBytes = all - done
      this.#gainedAt = nowMs
    }
    return views.length > 0 && nowMs - this.#gainedAt >= stallMs
  }
}

/** Explains stalled copies. */
export const stalledText = 'the new replicas are not catching up: check that the throttle is above the write rate'

/** Formats the total progress, such as `2 partitions in progress, 42%, 860 MB of 2.0 GB`. */
export function overallProgress(views: readonly ReassignmentView[]): string {
  const { done, all } = copiedBytes(views)
  const what = `${plural(views.length, 'partition')} in progress`
  return all === 0 ? what : `${what}, ${percent(done, all)}, ${bytes(done)} of ${bytes(all)}`
}

/** Formats a percentage, capped at 99% because the replica is not in sync yet. */
function percent(part: number, whole: number): string {
  return `${whole === 0 ? 99 : Math.min(99, Math.floor((100 * part) / whole))}%`
}
