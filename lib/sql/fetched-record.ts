/** Adapts fetched records for SQL queries. */
import type { ConsumedRecord, RecordChunk } from '../client/consumer/fetched-batches.ts'
import type { DecodedRecord } from '../client/schemas/schema-decoder.ts'
import { keyText } from '../common/key-text.ts'
import type { SqlRecord } from './rows.ts'
import { jsonOrText, parseDecoded, parseJson, type Value } from './values.ts'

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
    return part?.json === undefined ? record.key && keyText(record.key) : parseDecoded(part.json, part.typed)
  }

  get rawKey(): string | undefined {
    const record = this.#record
    return 'raw' in record && record.raw.key !== null ? keyText(record.raw.key) : undefined
  }

  get value(): Value {
    return (this.#value ??= valueOf(this.#record))
  }

  get headers(): { readonly [name: string]: Value } {
    return Object.fromEntries(this.#record.headers.map(({ key, value }) => [key, value && keyText(value)]))
  }
}

/** Returns the value of a record: JSON with the types of its schema, plain JSON, or text. */
export function valueOf(record: ConsumedRecord | DecodedRecord, parse = parseJson): Value {
  const part = 'raw' in record ? record.decodedValue : undefined
  if (part?.json !== undefined) return parseDecoded(part.json, part.typed, parse)
  if (record.value === null) return null
  const text = record.value.toString()
  const value = jsonOrText(text, parse)
  // Binary values keep their bytes, so that different values do not become equal.
  return value === text ? keyText(record.value) : value
}
