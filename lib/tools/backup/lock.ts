/**
 * Lets only one process change a location. A process writes a lock object, and proceeds if a listing then shows no
 * other one. That needs no conditional writes, which not all S3-compatible stores support.
 */
import { createHash, randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import type { Millis, Timestamp } from '../../common/ids.ts'
import { processExists, processNamespace } from '../../platform/process-table.ts'
import { exit, Failure } from '../common/failure.ts'
import { isOutOfSpace, type ObjectStore, type StoredObject } from './stores/object-store.ts'

/** How often a holder shows that it is alive. */
export const renewalMs: Millis = 30_000
const expiryMs: Millis = 5 * 60_000
const lockName = /^locks\/([0-9a-f]{16}-\d+-[0-9a-f]{16})$/

/** Checks that the lock is still held, and renews it. Throws Failure. */
export type ConfirmLock = () => Promise<void>

/** Runs `work` while it holds the lock. Throws Failure. */
export async function withLock<T>(store: ObjectStore, work: (confirm: ConfirmLock) => Promise<T>): Promise<T> {
  let name = await writeLock(store)
  // Each renewal uses a new name, because rewriting the old one could bring back a lock that has just expired.
  const renew = async (): Promise<void> => {
    const previous = name
    name = await writeLock(store)
    if ((await store.get(previous)) === undefined)
      throw new Failure(exit.conflict, `this process has lost its lock on ${store.location}.`, {
        advice: 'Run the command again.',
      })
    await store.remove(previous)
  }
  let renewals = Promise.resolve()
  const confirm: ConfirmLock = () => (renewals = renewals.then(renew))
  let timer: NodeJS.Timeout | undefined
  try {
    await requireNoOthers(store, name)
    // A failed renewal makes all later confirmations fail.
    timer = setInterval(() => void confirm().catch(() => undefined), renewalMs)
    return await work(confirm)
  } finally {
    clearInterval(timer)
    await renewals.catch(() => undefined)
    // A lock that cannot be deleted expires.
    await store.remove(name).catch(() => undefined)
  }
}

async function writeLock(store: ObjectStore): Promise<string> {
  const name = `locks/${newHolder()}`
  await store.put(name, [Buffer.from(`process ${process.pid} on ${hostname()}`)]).catch((error: unknown) => {
    // Most file systems can still create an empty file when they are full.
    if (isOutOfSpace(error)) return store.put(name, [])
    throw error
  })
  return name
}

/** Returns a new name for this process as a holder. Its fields are the machine, the process id and a random value. */
export function newHolder(): string {
  return `${machineId()}-${process.pid}-${randomBytes(8).toString('hex')}`
}

/** Whether the holder of an object of this age may still be running. */
export function isHeld(holder: string, ageMs: Millis): boolean {
  const [machine, pid] = holder.split('-')
  return ageMs < expiryMs && (machine !== machineId() || processExists(Number(pid)))
}

/** Returns the recent time by the store's clock if this process has a lock among `locks`, and else the local time. */
export function storeTime(locks: readonly StoredObject[]): Timestamp {
  return locks.find(({ name }) => name.startsWith(`locks/${machineId()}-${process.pid}-`))?.modifiedAt ?? Date.now()
}

/** Identifies the set of processes whose ids this process can check. Containers may share a host name. */
function machineId(): string {
  return createHash('sha256')
    .update(hostname() + processNamespace())
    .digest('hex')
    .slice(0, 16)
}

async function requireNoOthers(store: ObjectStore, own: string): Promise<void> {
  for (;;) {
    const locks = (await store.list('locks')).filter(({ name }) => lockName.test(name))
    const now = locks.find(({ name }) => name === own)?.modifiedAt
    if (now === undefined)
      throw new Failure(exit.failed, `${store.location} does not list ${own}, although it was just written.`, {
        advice: 'Backups need a store whose listings are strongly consistent.',
      })
    const other = locks.find(({ name }) => name !== own)
    if (other === undefined) return
    if (isHeld(other.name.slice('locks/'.length), now - other.modifiedAt)) {
      const holder = (await store.get(other.name))?.toString() || 'another process'
      throw new Failure(exit.conflict, `${store.location} is locked by ${holder}.`, {
        advice: 'Wait until that backup or pruning has ended. The lock of a dead process expires after 5 minutes.',
      })
    }
    await store.remove(other.name)
  }
}
