/**
 * Reads a program's state from its changelog topics for `samsa stream state`. The program does not have to be running.
 */
import { readRanges, type Range } from '../../../client/consumer/ranges.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { WindowBounds } from '../core/graph.ts'
import { type Chunk, parseChunkKey } from '../core/join-buffer.ts'
import { keyText } from '../../../common/key-text.ts'
import { bufferOf, parseState, readableJson, readableState } from '../core/state-format.ts'
import { lastBucket } from '../core/types.ts'
import { windowAggregate } from '../core/windows.ts'
import { windowGrid } from '../core/window-grid.ts'
import type { StateShape } from '../worker/state-shapes.ts'
import { parseEntryKey } from './state-database.ts'

/** One row of an operator's state. */
export interface StoredRow {
  readonly key: string
  /** The stored value: JSON, or the raw record value for a table. */
  readonly value: Buffer
  readonly window?: WindowBounds
  /** The event time of a buffered join record, or the next due time of an `every` row. */
  readonly time?: number
}

const noPrefix = Buffer.alloc(0)

/** Reads the rows in these changelog ranges, sorted by key and optionally limited to one key. Throws ClientError. */
export async function readRows(
  cluster: Cluster,
  ranges: readonly Range[],
  shape: StateShape,
  key?: string,
): Promise<readonly StoredRow[]> {
  const entries = new Map<string, { readonly key: Buffer; readonly value: Buffer }>()
  for await (const { records } of readRanges(cluster, ranges, false))
    for (const record of records) {
      if (record.key === null) continue
      const id = record.key.toString('latin1')
      if (record.value === null) entries.delete(id)
      else if (key === undefined || decodeKey(shape, record.key) === key)
        entries.set(id, { key: Buffer.from(record.key), value: Buffer.from(record.value) })
    }
  const rows = Array.from(entries.values()).flatMap((entry) => decodeRows(shape, entry.key, entry.value))
  const order = ({ window, time = 0 }: StoredRow): number => window?.start ?? time
  return rows.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : order(a) - order(b)))
}

function decodeKey(shape: StateShape, bytes: Buffer): string {
  if (shape.by === 'table') return keyText(bytes)
  const { key } = parseEntryKey(noPrefix, bytes)
  return shape.by === 'join' ? parseChunkKey(key).key : key
}

function decodeRows(shape: StateShape, bytes: Buffer, value: Buffer): readonly StoredRow[] {
  if (shape.by === 'table') return [{ key: keyText(bytes), value }]
  const { bucket, key } = parseEntryKey(noPrefix, bytes)
  if (bucket === lastBucket) return []
  const json = (part: unknown): Buffer => Buffer.from(readableJson(part))
  if (shape.by === 'join') {
    const { waiting } = parseState(value) as Chunk
    return waiting.map((record) => ({ key: parseChunkKey(key).key, value: json(record.value), time: record.time }))
  }
  // For `every`, only bucket 0 holds rows. The other buckets only index due times.
  if (shape.by === 'every') return bucket === 0 ? [{ key, value: noPrefix, time: Number(String(value)) }] : []
  const { windows } = shape
  if (windows === undefined) return bucket === 0 ? [{ key, value: bufferOf(readableState(value)) }] : []
  if (!('gapMs' in windows))
    return [
      {
        key,
        value: bufferOf(readableState(windowAggregate(value))),
        window: { start: windowGrid(windows).startOf(bucket), end: bucket },
      },
    ]
  if (bucket !== 0) return []
  const sessions = parseState(value) as readonly (WindowBounds & { readonly sum: unknown })[]
  return sessions.map(({ sum, start, end }) => ({ key, value: json(sum), window: { start, end } }))
}
