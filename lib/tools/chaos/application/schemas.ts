/** Encodes the input of an application, and decodes its output, if their topics have registered schemas. */
import type { Cluster } from '../../../client/cluster.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { openDecoder, openRegistry } from '../../../client/schemas/open-registry.ts'
import { type SchemaJson, unlessNotFound } from '../../../client/schemas/registry-client.ts'
import type { SchemaDecoder } from '../../../client/schemas/schema-decoder.ts'
import { openEncoder, type SchemaEncoder } from '../../../client/schemas/schema-encoder.ts'
import { namesSchema } from '../../../client/schemas/wire-format.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { ValueError } from '../../../schema/errors.ts'
import { usageFailure } from '../../common/failure.ts'
import { firstSerial } from '../core/application/ids.ts'
import { kindCount, recordMaker, type SampleRecord, type Workload } from '../core/application/sample.ts'

/** The schemas of one run. `open` must be called first. */
export class TopicSchemas {
  readonly #cluster: Cluster
  readonly #decoder: SchemaDecoder
  /** The encoders by subject. */
  readonly #encoders = new Map<string, SchemaEncoder>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#decoder = openDecoder(cluster)
  }

  /** Registers the given schemas for the values of their topics, and loads the schemas of the topics to write. */
  async open(topics: readonly string[], given: ReadonlyMap<string, SchemaJson> = new Map()): Promise<void> {
    const registry = openRegistry(this.#cluster)
    for (const [topic, schema] of given) await registry.register(`${topic}-value`, schema)
    // Check the metadata first, so that a cluster without schemas does not have to load its registry.
    const { topics: existing } = await this.#cluster.retry(10_000, () => this.#cluster.metadata(null))
    if (given.size === 0 && !existing.some(({ name }) => name === schemasTopic)) return
    for (const subject of topics.flatMap((topic) => [`${topic}-key`, `${topic}-value`])) {
      const encoder = await unlessNotFound(openEncoder(registry, { subject }))
      if (encoder !== undefined) this.#encoders.set(subject, encoder)
    }
  }

  /** Encodes a record whose key and value are JSON text. Throws Failure. */
  readonly encode = (topic: string, record: SampleRecord): SampleRecord => {
    const [key, value] = (['key', 'value'] as const).map((part) => {
      const [encoder, bytes = null] = [this.#encoders.get(`${topic}-${part}`), record[part]]
      try {
        return encoder === undefined || bytes === null ? bytes : encoder.encodeText(Buffer.from(bytes).toString())
      } catch (error) {
        if (!(error instanceof ValueError)) throw error
        throw usageFailure(
          `a record for the topic "${topic}" does not match the schema of subject "${topic}-${part}". ${error.message}`,
          'Provide records of that schema as JSON with --sample FILE.',
        )
      }
    })
    return { ...record, key: key ?? null, value: value ?? null }
  }

  /** Checks that each kind of input can be encoded, before the application is started. Throws Failure. */
  check(workload: Workload): void {
    const make = recordMaker(workload, firstSerial(0, undefined))
    for (let number = 0; number < kindCount(workload) && this.#encoders.size > 0; number++) {
      const record = make(number)
      this.encode(record.topic, record)
    }
  }

  /** Converts keys and values that name a schema to JSON text. Rejects if the registry is unavailable. */
  async decode(chunk: RecordChunk): Promise<RecordChunk> {
    if (!chunk.records.some(namesSchema)) return chunk
    return { ...chunk, records: await this.#decoder.decode(chunk.topic, chunk.records) }
  }
}
