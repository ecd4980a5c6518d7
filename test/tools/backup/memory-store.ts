/** A backup location in memory, whose operations a test can delay or fail. */
import type { ByteRange, ObjectStore, StoredObject } from '../../../lib/tools/backup/stores/object-store.ts'

export class MemoryStore implements ObjectStore {
  readonly location = 'memory'
  readonly objects = new Map<string, { readonly bytes: Buffer; readonly modifiedAt: number }>()
  /** Runs before each operation, which fails if it throws. */
  before: (operation: keyof ObjectStore, name: string) => unknown = () => {}

  async put(name: string, parts: readonly Buffer[]): Promise<void> {
    const bytes = Buffer.concat(parts)
    await this.before('put', name)
    this.objects.set(name, { bytes, modifiedAt: Date.now() })
  }

  async get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    await this.before('get', name)
    const bytes = this.objects.get(name)?.bytes
    return bytes && Buffer.from(range ? bytes.subarray(range.position, range.position + range.bytes) : bytes)
  }

  async list(folder: string): Promise<readonly StoredObject[]> {
    await this.before('list', folder)
    return [...this.objects]
      .filter(([name]) => name.startsWith(`${folder}/`))
      .map(([name, { bytes, modifiedAt }]) => ({ name, bytes: bytes.length, modifiedAt }))
  }

  async remove(name: string): Promise<void> {
    await this.before('remove', name)
    this.objects.delete(name)
  }
}
