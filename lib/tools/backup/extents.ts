/** Writes and reads the data objects of a backup, which contain plain Kafka batches. */
import { randomBytes } from 'node:crypto'
import { crc32c } from '../../common/crc32c.ts'
import type { Extent } from './manifest.ts'
import type { ObjectStore } from './stores/object-store.ts'

/** The approximate maximum size of an object. */
export const objectBytes = 8 << 20
/**
 * Smaller extents share an object, so that thousands of quiet partitions need few requests. Larger ones do not, so that
 * a quiet partition cannot keep much expired data of a busy one from being pruned.
 */
const sharedBelowBytes = 256 << 10
const sharedObjectBytes = 1 << 20
const concurrentUploads = 4

interface NewObject {
  readonly name: string
  readonly parts: Buffer[]
  bytes: number
}

/** Names are never reused, so an object does not change once a manifest refers to it. */
const newObject = (): NewObject => ({ name: `data/${randomBytes(16).toString('hex')}`, parts: [], bytes: 0 })

/** Uploads extents in the background. After a failed upload, `room` and `flush` always reject. */
export class ExtentWriter {
  readonly #store: ObjectStore
  readonly #uploads = new Set<Promise<void>>()
  #failed: Promise<void> | undefined
  #shared = newObject()

  constructor(store: ObjectStore) {
    this.#store = store
  }

  /** Returns the place of the bytes. They are stored once a later `flush` has resolved. */
  add(parts: readonly Buffer[]): Omit<Extent, 'records' | 'endOffset'> {
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    const checksum = parts.reduce((crc, part) => crc32c(part, crc), 0)
    const isShared = bytes < sharedBelowBytes
    const object = isShared ? this.#shared : newObject()
    const position = object.bytes
    // Copy a small extent, because its buffers are views that would keep a whole response in memory.
    for (const part of isShared ? [Buffer.concat(parts)] : parts) object.parts.push(part)
    object.bytes += bytes
    if (!isShared || object.bytes >= sharedObjectBytes) this.#upload(object)
    return { object: object.name, position, bytes, crc32c: checksum }
  }

  /** Waits until more data may be read. */
  async room(): Promise<void> {
    while (this.#uploads.size >= concurrentUploads) await Promise.race(this.#uploads)
    await this.#failed
  }

  /** Waits until everything that was added before the call is stored. */
  async flush(): Promise<void> {
    if (this.#shared.bytes > 0) this.#upload(this.#shared)
    await Promise.all(this.#uploads)
    await this.#failed
  }

  #upload(object: NewObject): void {
    if (object === this.#shared) this.#shared = newObject()
    const put = this.#store.put(object.name, object.parts)
    const upload: Promise<void> = put
      .catch(() => void (this.#failed ??= put))
      .then(() => void this.#uploads.delete(upload))
    this.#uploads.add(upload)
  }
}

/** The reason why an extent cannot be restored. */
export type ExtentFault = 'missing' | 'truncated' | 'corrupt'

/** Reads and verifies an extent. Throws Failure if the store cannot be read. */
export async function readExtent(store: ObjectStore, extent: Extent): Promise<Buffer | ExtentFault> {
  const bytes = await store.get(extent.object, extent)
  if (bytes === undefined) return 'missing'
  if (bytes.length < extent.bytes) return 'truncated'
  return crc32c(bytes) === extent.crc32c ? bytes : 'corrupt'
}

/** Lists the data objects, and returns a function that finds an extent's fault without reading it. */
export async function listedFaults(store: ObjectStore): Promise<(extent: Extent) => ExtentFault | undefined> {
  const sizes = new Map((await store.list('data')).map(({ name, bytes }) => [name, bytes]))
  return ({ object, position, bytes }) => {
    const size = sizes.get(object)
    if (size === undefined) return 'missing'
    return size < position + bytes ? 'truncated' : undefined
  }
}
