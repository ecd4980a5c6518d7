/** Decodes fetched records with the application's codecs. */
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { InvalidRecordError } from '../errors.ts'
import { decodePart, readerOf } from '../schemas/schema-reader.ts'
import { bytes, type Decoder, text } from './codecs.ts'
import type { ConsumerRecord, TopicPartition } from './records.ts'

/** The codecs of a consumer. */
export interface Decoders<Key, Value, Header> {
  readonly key?: Decoder<Key> | undefined
  readonly value?: Decoder<Value> | undefined
  readonly headers?: Decoder<Header> | undefined
}

const noHeaders: readonly [] = []

/** Applies a consumer's codecs to its records. */
export class RecordDecoder<Key, Value, Header> {
  readonly #key: Decoder<Key>
  readonly #value: Decoder<Value>
  readonly #headers: Decoder<Header>

  constructor(decoders: Decoders<Key, Value, Header>) {
    this.#key = decoders.key ?? (bytes as Decoder<unknown> as Decoder<Key>)
    this.#value = decoders.value ?? (bytes as Decoder<unknown> as Decoder<Value>)
    this.#headers = decoders.headers ?? (text as Decoder<unknown> as Decoder<Header>)
  }

  /** Loads any schemas of a record that the fetcher has not already loaded. Returns undefined if there are none. */
  loadSchemas(record: ConsumedRecord): Promise<unknown> | undefined {
    const [key, value] = [readerOf(this.#key)?.load([record], 'key'), readerOf(this.#value)?.load([record], 'value')]
    return (key ?? value) === undefined ? undefined : Promise.all([key, value])
  }

  /** Throws InvalidRecordError if a codec fails. */
  decode({ topic, partition }: TopicPartition, record: ConsumedRecord): ConsumerRecord<Key, Value, Header> {
    const { offset, timestamp, key, value, headers } = record
    try {
      return {
        topic,
        partition,
        offset,
        timestamp,
        key: key === null ? null : decodePart(this.#key, record, 'key'),
        value: value === null ? null : decodePart(this.#value, record, 'value'),
        headers:
          headers.length === 0
            ? noHeaders
            : headers.map((header) => [header.key, header.value === null ? null : this.#headers.decode(header.value)]),
      }
    } catch (error) {
      throw new InvalidRecordError({ topic, partition }, offset, error)
    }
  }
}

/** A decoder that leaves all fields as bytes, used for the records passed to `onInvalid`. */
export const rawRecords = new RecordDecoder<Buffer, Buffer, Buffer>({ headers: bytes })
