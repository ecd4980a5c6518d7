/**
 * Decodes protocol version 1 of `pgoutput`, PostgreSQL's built-in logical decoding plugin. Log sequence numbers (LSNs)
 * are represented as numbers, which are exact up to 8 PiB of WAL. The pg-logical-replication package is not used,
 * because it converts values with the global type parsers of `pg`, which drop the microseconds of timestamps.
 */
import type { Timestamp } from '../../../../common/ids.ts'

/** A value in text format, or undefined if the server omitted it, as it does for an unchanged TOAST value. */
export type Cell = string | null | undefined

/** A type OID and its modifier (length or precision), which is -1 if the type has none. */
export interface TypeRef {
  readonly typeId: number
  readonly modifier: number
}

/** A column of a table. */
export interface Column extends TypeRef {
  readonly name: string
  /** Whether the column is part of the replica identity. This is known only for columns from the replication stream. */
  readonly isIdentity?: boolean
}

/** A table description, which the server sends before a table's first change and after its columns change. */
export interface Relation {
  readonly id: number
  readonly schema: string
  readonly table: string
  /** Whether the server sends the whole old row with each change (replica identity FULL). */
  readonly isFull: boolean
  readonly columns: readonly Column[]
}

/** An insert (`c`), update (`u`) or delete (`d`). */
export interface RowChange {
  readonly kind: 'c' | 'u' | 'd'
  readonly relationId: number
  /** The old row, if sent. It has either all columns, or only the replica identity columns and null for the others. */
  readonly before?: readonly Cell[] | undefined
  readonly after?: readonly Cell[]
}

/** A decoded message. */
export type Message =
  | { readonly kind: 'begin'; readonly lsn: number; readonly time: Timestamp; readonly transactionId: number }
  | { readonly kind: 'commit'; readonly end: number }
  | { readonly kind: 'relation'; readonly relation: Relation }
  | { readonly kind: 'truncate'; readonly relationIds: readonly number[] }
  | RowChange

/** PostgreSQL's epoch is the start of the year 2000. */
export const epochMs: Timestamp = Date.UTC(2000, 0, 1)

/** Decodes a message. Returns undefined for message types that the connector does not use. */
export function decodeMessage(bytes: Buffer): Message | undefined {
  const reader = new Reader(bytes)
  switch (reader.letter()) {
    case 'B':
      return {
        kind: 'begin',
        lsn: reader.int64(),
        time: epochMs + Math.floor(reader.int64() / 1000),
        transactionId: reader.int32() >>> 0,
      }
    case 'C':
      reader.letter()
      reader.int64()
      return { kind: 'commit', end: reader.int64() }
    case 'R':
      return { kind: 'relation', relation: readRelation(reader) }
    case 'I': {
      const relationId = reader.int32() >>> 0
      reader.letter()
      return { kind: 'c', relationId, after: reader.row() }
    }
    case 'U': {
      const relationId = reader.int32() >>> 0
      const before = reader.letter() === 'N' ? undefined : reader.row()
      if (before !== undefined) reader.letter()
      return { kind: 'u', relationId, before, after: reader.row() }
    }
    case 'D': {
      const relationId = reader.int32() >>> 0
      reader.letter()
      return { kind: 'd', relationId, before: reader.row() }
    }
    case 'T': {
      const count = reader.int32()
      reader.letter()
      return { kind: 'truncate', relationIds: reader.times(count, () => reader.int32() >>> 0) }
    }
    default:
      return undefined
  }
}

function readRelation(reader: Reader): Relation {
  const [id, schema, table] = [reader.int32() >>> 0, reader.name(), reader.name()]
  const isFull = reader.letter() === 'f'
  const columns = reader.times(reader.int16(), () => {
    const isIdentity = reader.letter() !== '\0'
    return { name: reader.name(), typeId: reader.int32() >>> 0, modifier: reader.int32(), isIdentity }
  })
  return { id, schema, table, isFull, columns }
}

class Reader {
  readonly #bytes: Buffer
  #offset = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  letter(): string {
    return String.fromCharCode(this.#bytes.readUInt8(this.#offset++))
  }

  int16(): number {
    return this.#bytes.readInt16BE((this.#offset += 2) - 2)
  }

  int32(): number {
    return this.#bytes.readInt32BE((this.#offset += 4) - 4)
  }

  int64(): number {
    return this.int32() * 2 ** 32 + (this.int32() >>> 0)
  }

  name(): string {
    const start = this.#offset
    this.#offset = this.#bytes.indexOf(0, start) + 1
    return this.#bytes.toString('utf8', start, this.#offset - 1)
  }

  times<T>(count: number, read: () => T): T[] {
    return Array.from({ length: count }, read)
  }

  row(): Cell[] {
    return this.times(this.int16(), () => {
      const kind = this.letter()
      if (kind === 'n') return null
      if (kind === 'u') return undefined
      const length = this.int32()
      return this.#bytes.toString('utf8', this.#offset, (this.#offset += length))
    })
  }
}
