/**
 * Connects codecs that use a schema registry to consumers. Codecs are synchronous, so the fetcher loads the schemas of
 * each batch before it returns that batch.
 */
import type { Decoder } from '../api/codecs.ts'
import { decodeBatch, type FetchedBatch } from '../consumer/fetched-batches.ts'
import type { RecordBytes, RecordPart } from './wire-format.ts'

/** The internal side of a codec that uses a schema registry. */
export interface SchemaReader {
  /** Loads the schemas that are not cached yet. Returns undefined if there are none. */
  load(records: readonly RecordBytes[], part: RecordPart): Promise<void> | undefined
  /** Decodes a key or value that is not null. Its schema id may be in a record header. */
  decode(record: RecordBytes, part: RecordPart): unknown
  /** The reader's schema as a word, which a stream program commits with its offsets and restores when it starts. */
  readonly pin?: { current(): string | undefined; restore(pins: readonly string[]): void }
}

/** The key of a codec's reader. It is a global symbol, because `samsa stream run` has its own copy of this module. */
export const schemaReader = Symbol.for('samsa.schemaReader')

/** Returns the reader of a codec that uses a schema registry. */
export function readerOf(codec: unknown): SchemaReader | undefined {
  return (codec as { readonly [schemaReader]?: SchemaReader } | undefined)?.[schemaReader]
}

/** Decodes a record's key or value, which must not be null, with any codec. */
export function decodePart<Output>(codec: Decoder<Output>, record: RecordBytes, part: RecordPart): Output {
  const reader = readerOf(codec)
  return reader === undefined ? codec.decode(record[part] as Buffer) : (reader.decode(record, part) as Output)
}

/** A codec, and the records that it decodes. Without a topic, it decodes the records of all topics. */
export interface CodecUse {
  readonly codec: unknown
  readonly part: RecordPart
  readonly topic?: string
}

/** Returns the fetcher's `prepare` option for these codecs, or undefined if none of them uses a schema registry. */
export function schemaLoading(uses: readonly CodecUse[]): ((batch: FetchedBatch) => Promise<unknown>) | undefined {
  const readers = uses.flatMap(({ codec, ...use }) => {
    const reader = readerOf(codec)
    return reader === undefined ? [] : { ...use, reader }
  })
  if (readers.length === 0) return undefined
  return async (batch) => {
    const applicable = readers.filter(({ topic = batch.topic }) => topic === batch.topic)
    const records = applicable.length === 0 ? [] : decodeBatch(batch).records
    for (const { reader, part } of applicable) await reader.load(records, part)
  }
}
