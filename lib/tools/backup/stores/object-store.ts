/** The interface of a backup location: a folder, or a prefix in an S3 bucket. */
import type { Timestamp } from '../../../common/ids.ts'
import { Failure } from '../../common/failure.ts'

/** A listed object. */
export interface StoredObject {
  /** The path within the location, such as `backups/000001.json.gz`. */
  readonly name: string
  readonly bytes: number
  /** The time of the last write, by the clock of the store. */
  readonly modifiedAt: Timestamp
}

/** A part of an object. */
export interface ByteRange {
  readonly position: number
  readonly bytes: number
}

/** Objects by name. Reads and listings must reflect all completed writes. All methods throw Failure. */
export interface ObjectStore {
  readonly location: string
  /** Creates or replaces an object, atomically and durably. */
  put(name: string, parts: readonly Buffer[]): Promise<void>
  /** Returns undefined if the object is missing, and fewer bytes than requested if it is too short. */
  get(name: string, range?: ByteRange): Promise<Buffer | undefined>
  list(folder: string): Promise<readonly StoredObject[]>
  /** Deletes an object, if it exists. */
  remove(name: string): Promise<void>
}

/** Whether a write has failed because the disk is full, or because a quota of the user or the bucket is used up. */
export function isOutOfSpace(error: unknown): boolean {
  return (
    error instanceof Failure &&
    /^ENOSPC$|^EDQUOT$|QuotaExceeded|StorageFull|InsufficientCapacity/.test(error.detail ?? '')
  )
}
