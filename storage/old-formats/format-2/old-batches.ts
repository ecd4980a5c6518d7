/**
 * The batches that the store wrote in format 2, before its conversion. Their database is read-only until it can be
 * deleted.
 */
import { rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Database, openLevel } from '../../leveldb/database.ts'
import type { OlderBatches, BatchLocation } from '../../journal/reading.ts'
import { batchKey } from './entry-keys.ts'

const sizes = {
  writeBufferBytes: 8 << 20,
  blockCacheBytes: 1 << 20,
  blockBytes: 4096,
  maxFileBytes: 8 << 20,
  maxOpenFiles: 74,
}

const folder = 'batches'
/** LevelDB cannot open a partly deleted database, so the folder is renamed before it is deleted. */
const deletedFolder = 'batches.deleted'

/** Reads batches by location. */
export class OldBatches implements OlderBatches {
  readonly #directory: string
  readonly database: Database

  private constructor(directory: string, database: Database) {
    this.#directory = directory
    this.database = database
  }

  /** Opens the database of format 2. Returns undefined if the store has no such database. */
  static async open(directory: string): Promise<OldBatches | undefined> {
    const path = join(directory, folder)
    await rm(join(directory, deletedFolder), { recursive: true, force: true })
    const exists = await stat(path).then(
      () => true,
      () => false,
    )
    return exists ? new OldBatches(directory, await openLevel(path, false, sizes)) : undefined
  }

  read(locations: readonly BatchLocation[]): Promise<readonly (Buffer | undefined)[]> {
    return this.database.getMany(locations.map(batchKey))
  }

  readSync(location: BatchLocation): Buffer | undefined {
    return this.database.getSync(batchKey(location))
  }

  async remove(): Promise<void> {
    await this.close()
    await rename(join(this.#directory, folder), join(this.#directory, deletedFolder))
    for (const name of [deletedFolder, 'samsa-witness'])
      await rm(join(this.#directory, name), { recursive: true, force: true })
  }

  close(): Promise<void> {
    return this.database.close()
  }
}
