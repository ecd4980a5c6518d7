/** Deletes old backups, and then the objects that no remaining backup refers to. */
import type { Timestamp } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { exit, Failure } from '../common/failure.ts'
import { listedFaults } from './extents.ts'
import { withLock } from './lock.ts'
import {
  checkpointName,
  dataName,
  extentsOf,
  manifestName,
  readIfIntact,
  readManifest,
  requireBackupIds,
} from './manifest.ts'
import type { Reporter } from './reporter.ts'
import type { ObjectStore, StoredObject } from './stores/object-store.ts'

/** A backup stays if it is among the newest `count`, or was taken at or after `since`. */
export interface KeptBackups {
  readonly count: number
  readonly since: Timestamp
}

/** The backups and objects to delete. */
export interface PrunePlan {
  readonly kept: readonly number[]
  readonly deleted: readonly number[]
  readonly objects: readonly StoredObject[]
  readonly bytes: number
}

const concurrentDeletions = 8

/**
 * Chooses the backups and objects to delete. Throws Failure if a backup that would remain is known to be unusable,
 * because an older one may then be needed.
 */
export async function planPruning(store: ObjectStore, { count, since }: KeptBackups): Promise<PrunePlan> {
  const stored = await store.list('data')
  const ids = await requireBackupIds(store)
  const faultOf = await listedFaults(store)
  const unfinished = await readIfIntact(store, checkpointName)
  const used = new Set(extentsOf(unfinished ?? { topics: [] }).map(({ object }) => object))
  const kept: number[] = []
  for (const [index, id] of ids.entries()) {
    const isNewest = index >= ids.length - count
    if (!isNewest && since === Infinity) continue
    const manifest = await readManifest(store, id)
    if (!isNewest && Date.parse(manifest.time) < since) continue
    kept.push(id)
    for (const extent of extentsOf(manifest)) {
      used.add(extent.object)
      if (id === ids.at(-1) && faultOf(extent) !== undefined)
        throw new Failure(exit.failed, `${extent.object} of the newest backup is ${faultOf(extent)}.`, {
          advice: 'Nothing was deleted. Create a new backup first.',
        })
    }
  }
  const objects = stored.filter(({ name }) => dataName.test(name.replace(/\.tmp$/, '')) && !used.has(name))
  const bytes = objects.reduce((sum, object) => sum + object.bytes, 0)
  return { kept, deleted: ids.filter((id) => !kept.includes(id)), objects, bytes }
}

/** Deletes old backups. After an interruption, every listed backup is still complete. Throws Failure. */
export async function pruneBackups(store: ObjectStore, keep: KeptBackups, { progress }: Reporter): Promise<PrunePlan> {
  // Check for backups first, because taking the lock would create the folder if its name is misspelled.
  await requireBackupIds(store)
  return withLock(store, async (confirmLock) => {
    const plan = await planPruning(store, keep)
    // From here on, losing the lock is harmless, because a new backup reuses only objects that the plan keeps.
    await confirmLock()
    for (const id of plan.deleted) await store.remove(manifestName(id))
    const tally = { records: 0, bytes: 0, expectedBytes: plan.bytes }
    await forEachLimited(plan.objects, concurrentDeletions, async ({ name, bytes }) => {
      await store.remove(name)
      tally.bytes += bytes
      progress(tally)
    })
    return plan
  })
}
