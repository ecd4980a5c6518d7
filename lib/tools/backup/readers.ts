/**
 * Protects backups that are being restored. A reader announces itself, and then reads the manifest. A pruning
 * deletes manifests, and then looks for readers again before it deletes data. One of them therefore sees the other.
 */
import { failureOf } from '../common/failure.ts'
import { isHeld, newHolder, renewalMs, storeTime } from './lock.ts'
import type { Reporter } from './reporter.ts'
import type { ObjectStore } from './stores/object-store.ts'

/** The fields of a name are the id of the backup and the holder. The objects are empty, so they need no free block. */
const readerName = /^locks\/restore-(\d+)-([0-9a-f]{16}-\d+-[0-9a-f]{16})$/

/** Runs `work` while backup `id` is protected from pruning. Without write access, it warns and runs `work` anyway. */
export async function whileReading<T>(
  store: ObjectStore,
  id: number,
  { warn }: Pick<Reporter, 'warn'>,
  work: () => Promise<T>,
): Promise<T> {
  const name = `locks/restore-${id}-${newHolder()}`
  let hasWarned = false
  const announce = (): Promise<void> =>
    store.put(name, []).catch((error: unknown) => {
      if (!hasWarned) warn(`this restore is not protected from "samsa backup prune": ${failureOf(error).message}`)
      hasWarned = true
    })
  let renewals = announce()
  await renewals
  const timer = setInterval(() => void (renewals = renewals.then(announce)), renewalMs)
  try {
    return await work()
  } finally {
    clearInterval(timer)
    await renewals
    // An announcement that cannot be deleted expires.
    await store.remove(name).catch(() => undefined)
  }
}

/** Returns the ids of the backups that are being restored, and the objects of dead readers. Throws Failure. */
export async function listReaders(store: ObjectStore): Promise<{ ids: ReadonlySet<number>; dead: readonly string[] }> {
  const locks = await store.list('locks')
  const now = storeTime(locks)
  const [ids, dead] = [new Set<number>(), new Array<string>()]
  for (const { name, modifiedAt } of locks) {
    const [, id, holder] = readerName.exec(name) ?? []
    if (holder === undefined) continue
    if (isHeld(holder, now - modifiedAt)) ids.add(Number(id))
    else dead.push(name)
  }
  return { ids, dead }
}
