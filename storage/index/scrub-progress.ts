/** The record with the scrubber's position. Releases before 0.7.0 ignore it. */
import type { Database, Operation } from '../leveldb/database.ts'
import { table, tableKey } from '../leveldb/keys.ts'
import { decodeJson, encodeJson } from '../leveldb/value-codec.ts'
import type { ScrubProgress } from '../corruption.ts'
import { isCorruption } from '../types.ts'

const key = tableKey(table.scrubProgress)

/** Returns undefined if the record is missing or corrupt, which starts a new pass. */
export function readScrubProgress(database: Database): ScrubProgress | undefined {
  try {
    const value = database.getSync(key)
    return value && decodeJson<ScrubProgress>(key, value, 'the position of the scrubber')
  } catch (error) {
    if (isCorruption(error)) return undefined
    throw error
  }
}

export function putScrubProgress(progress: ScrubProgress): Operation {
  return { type: 'put', key, value: encodeJson(key, progress) }
}
