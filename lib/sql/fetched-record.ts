/** Adapts fetched records for SQL queries. */
import type { ConsumedRecord, RecordChunk } from '../client/consumer/fetched-batches.ts'
import type { DecodedRecord } from '../client/schemas/schema-decoder.ts'
import { keyText } from '../common/key-text.ts'
import type { SqlRecord } from './rows.ts'
import type { Value } from '../values/value.ts'
import { readValue } from '../values/record-value.ts'
import type { NumberRule } from '../values/json.ts'
import { readableTypes, type RecordTypes } from '../values/types.ts'
import { typeHeader } from '../values/headers.ts'

/** A record whose key, value and headers are decoded only when an expression reads them. */
export class FetchedRecord implements SqlRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly time: number
  readonly #record: ConsumedRecord | DecodedRecord
  #value: Value | undefined
  #types: RecordTypes | undefined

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
    return part?.json === undefined ? record.key && keyText(record.key) : readValue(part)
  }

  get rawKey(): string | undefined {
    const record = this.#record
    return 'raw' in record && record.raw.key !== null ? keyText(record.raw.key) : undefined
  }

  get value(): Value {
    return (this.#value ??= this.read())
  }

  /** Parses the value again, with the given rule for long numbers. */
  read(rule?: NumberRule): Value {
    const record = this.#record
    const part = 'raw' in record ? record.decodedValue : undefined
    return readValue(part?.json === undefined ? record.value : part, this.types?.value, rule)
  }

  get message(): string | undefined {
    return 'raw' in this.#record ? this.#record.decodedValue?.message : undefined
  }

  get types(): RecordTypes | undefined {
    const { headers } = this.#record
    const header = headers.length === 0 ? undefined : headers.findLast(({ key }) => key === typeHeader)?.value
    return header ? (this.#types ??= readableTypes(header)) : undefined
  }

  get headers(): { readonly [name: string]: Value } {
    return Object.fromEntries(this.#record.headers.map(({ key, value }) => [key, value && keyText(value)]))
  }
}
