/** Deletes old backups, and then the objects that no remaining backup refers to. */
import type { Timestamp } from '../../common/ids.ts'
import { ranges } from '../../common/quantities.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { exit, Failure } from '../common/failure.ts'
import { listedFaults } from './extents.ts'
import { findFallbacks } from './fallbacks.ts'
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
import { listReaders } from './readers.ts'
import type { Reporter } from './reporter.ts'
import { isOutOfSpace, type ObjectStore, type StoredObject } from './stores/object-store.ts'

/** Besides the fallbacks, a backup stays if it is among the newest `count`, or was taken at or after `since`. */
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
export async function planPruning(
  store: ObjectStore,
  { count, since }: KeptBackups,
  { warn }: Reporter,
): Promise<PrunePlan> {
  const stored = await store.list('data')
  const ids = await requireBackupIds(store)
  const faultOf = await listedFaults(store)
  const readers = await listReaders(store)
  const unfinished = await readIfIntact(store, checkpointName)
  const used = new Set(extentsOf(unfinished ?? { topics: [] }).map(({ object }) => object))
  const fallbacks = await findFallbacks(store, ids, faultOf)
  const kept: number[] = []
  for (const [index, id] of ids.entries()) {
    const isNewest = index >= ids.length - count
    const reason = readers.ids.has(id) ? 'a restore is reading it' : fallbacks.get(id)
    if (!isNewest && since === Infinity && reason === undefined) continue
    const manifest = await readManifest(store, id)
    if (!isNewest && Date.parse(manifest.time) < since) {
      if (reason === undefined) continue
      warn(`backup ${id} is kept, because ${reason}.`)
    }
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
  return withObjects({ kept, deleted: ids.filter((id) => !kept.includes(id)) }, objects)
}

function withObjects(
  { kept, deleted }: Pick<PrunePlan, 'kept' | 'deleted'>,
  objects: readonly StoredObject[],
): PrunePlan {
  return { kept, deleted, objects, bytes: objects.reduce((sum, object) => sum + object.bytes, 0) }
}

/** Deletes old backups. After an interruption, every listed backup still has its objects. Throws Failure. */
export async function pruneBackups(store: ObjectStore, keep: KeptBackups, reporter: Reporter): Promise<PrunePlan> {
  // Check for backups first, because taking the lock would create the folder if its name is misspelled.
  await requireBackupIds(store)
  try {
    return await withLock(store, async (confirmLock) => {
      const plan = await planPruning(store, keep, reporter)
      // From here on, losing the lock is harmless, because a new backup reuses only objects that the plan keeps.
      await confirmLock()
      return execute(store, plan, reporter)
    })
  } catch (error) {
    if (!isOutOfSpace(error)) throw error
  }
  // The lock protects only the new objects of a running backup, and no deleted backup refers to those.
  reporter.warn(
    'the location has no space for a lock, so the leftovers of interrupted commands stay until the next run.',
  )
  const plan = await planPruning(store, keep, reporter)
  const released = new Set<string>()
  for (const id of plan.deleted)
    for (const { object } of extentsOf((await readIfIntact(store, manifestName(id))) ?? { topics: [] }))
      released.add(object)
  return execute(
    store,
    withObjects(
      plan,
      plan.objects.filter(({ name }) => released.has(name)),
    ),
    reporter,
  )
}

async function execute(store: ObjectStore, plan: PrunePlan, { progress, warn }: Reporter): Promise<PrunePlan> {
  for (const id of plan.deleted) await store.remove(manifestName(id))
  const readers = await listReaders(store)
  for (const name of readers.dead) await store.remove(name)
  const late = [...readers.ids].filter((id) => !plan.kept.includes(id)).sort((a, b) => a - b)
  if (late.length > 0) {
    warn(
      `no data is deleted, because a restore is reading the deleted backup ${ranges(late)}. Prune again when it has ended.`,
    )
    return withObjects(plan, [])
  }
  const tally = { records: 0, bytes: 0, expectedBytes: plan.bytes }
  await forEachLimited(plan.objects, concurrentDeletions, async ({ name, bytes }) => {
    await store.remove(name)
    tally.bytes += bytes
    progress(tally)
  })
  return plan
}
