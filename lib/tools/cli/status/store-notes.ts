/** The lines of `samsa status` about the stores: an upgrade that is not finalized and a migration. */
import { bytes } from '../../../common/quantities.ts'
import type { StoreEntry } from '../../../common/health/facts.ts'

/** Returns the upgrade and migration notes, if there are any. `flags` is appended to the suggested command. */
export function storeNotes(stores: readonly StoreEntry[], flags: string): readonly string[] {
  if (stores.length > 0 && stores.every(({ isFinalized, format }) => !isFinalized && format === 3))
    return [
      'The upgrade is not finalized: the nodes still write store format 3, so they can be rolled back.',
      `When all nodes are upgraded, run "samsa cluster finalize-upgrade${flags}" to switch to segment files.`,
    ]
  return stores.flatMap(({ broker, format, unmigratedBytes, drainProblem }) => {
    if (format === 3) return [`Node ${broker} has not switched to store format 4 yet.`]
    return [
      ...(unmigratedBytes > 0
        ? [`Node ${broker} is moving its records to segment files: ${bytes(unmigratedBytes)} left.`]
        : []),
      ...(drainProblem === null
        ? []
        : [`Node ${broker} could not empty its journal, and will retry: ${drainProblem}.`]),
    ]
  })
}
