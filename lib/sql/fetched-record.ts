/** Adapts fetched records for SQL queries. */
import type { ConsumedRecord, RecordChunk } from '../client/consumer/fetched-batches.ts'
import type { DecodedRecord } from '../client/schemas/schema-decoder.ts'
import type { SqlRecord } from './compile.ts'
import { parseDecoded, parseJson, type Value } from './values.ts'

/** A record whose key, value and headers are decoded only when an expression reads them. */
export class FetchedRecord implements SqlRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly time: number
  readonly #record: ConsumedRecord | DecodedRecord
  #value: Value | undefined

  constructor({ topic, partition }: Pick<RecordChunk, 'topic' | 'partition'>, record: ConsumedRecord) {
    this.topic = topic
    this.partition = partition
    this.offset = record.offset
    this.time = record.timestamp
    this.#record = record
  }

  get key(): Value {
    const record = this.#record
    // A key that was decoded with a schema is JSON text, so parse it to remove the quotes around a string.
    const part = 'raw' in record ? record.decodedKey : undefined
    return part?.json === undefined ? (record.key?.toString() ?? null) : parseDecoded(part.json, part.typed)
  }

  get value(): Value {
    const record = this.#record
    const part = 'raw' in record ? record.decodedValue : undefined
    if (part?.json !== undefined) return (this.#value ??= parseDecoded(part.json, part.typed))
    return (this.#value ??= record.value === null ? null : decoded(record.value.toString()))
  }

  get headers(): { readonly [name: string]: Value } {
    return Object.fromEntries(this.#record.headers.map(({ key, value }) => [key, value?.toString() ?? null]))
  }
}

/** Parses a value as JSON, or returns the string unchanged if it is not valid JSON. */
function decoded(text: string): Value {
  if (!/^\s*[[{"\d\-tfn]/.test(text)) return text
  try {
    return parseJson(text)
  } catch {
    return text
  }
}
