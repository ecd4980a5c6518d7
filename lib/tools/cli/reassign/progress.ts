/** Formats the progress of reassignments. */
import type { NewReplica, ReassignmentView } from '../../../client/admin/reassignment-progress.ts'
import { bytes, plural } from '../../../common/quantities.ts'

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
