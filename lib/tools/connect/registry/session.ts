/** Converts the keys or the values of one task with the shared decoder and encoder, and caches their schemas. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import type { RegistryClient } from '../../../client/schemas/registry-client.ts'
import { SchemaDecoder } from '../../../client/schemas/schema-decoder.ts'
import { openEncoder, type SchemaEncoder } from '../../../client/schemas/schema-encoder.ts'
import { framedPart, payloadStart, type RecordPart } from '../../../client/schemas/wire-format.ts'
import { BoundedCache } from '../../../common/bounded-cache.ts'
import { parseExactJson } from '../../../values/json-tree.ts'
import type { SchemaType } from '../../../schema/types.ts'
import { perSchema } from '../schema-json.ts'
import type { Part, Schema } from '../types.ts'
import { connectSchemaOf } from './connect-schemas.ts'
import { registrySchemaText } from './registry-schemas.ts'
import { dataOf, registryValue } from './values.ts'

/** The settings of a converter. */
export interface RegistrySettings {
  readonly type: SchemaType
  readonly part: RecordPart
  /** Undefined for the cluster's own registry. */
  readonly url: string | undefined
  /** Whether a record's own schema is registered or only looked up, or the subject's latest schema is used instead. */
  readonly choice: 'register' | 'lookUp' | 'latest'
}

const maxCachedBytes = 4_000_000
const optionalText: Schema = { type: 'string', optional: true }

/** The registry client and the caches of a converter. See `RegistryConverter` for the handling of errors. */
export class RegistrySession {
  readonly #settings: RegistrySettings
  readonly #registry: RegistryClient
  readonly #decoder: SchemaDecoder
  readonly #encoders = new BoundedCache<string, SchemaEncoder>(maxCachedBytes)
  readonly #textOf: (schema: Schema) => string

  constructor(cluster: Cluster, settings: RegistrySettings) {
    this.#settings = settings
    this.#registry = openRegistry(cluster, settings.url)
    this.#decoder = new SchemaDecoder(this.#registry, cluster.deps.clock, 'reject')
    this.#textOf = perSchema((schema) => registrySchemaText(settings.type, schema))
  }

  async prepareDecode(topic: string, record: ConsumedRecord): Promise<() => Part> {
    const { part } = this.#settings
    const [result] = await this.#decoder.decode(topic, [record], [part])
    const decoded = part === 'key' ? result?.decodedKey : result?.decodedValue
    return () => {
      const bytes = framedPart(record, part)
      if (bytes === null) return { data: null }
      if (decoded?.json === undefined)
        throw new Error(decoded?.problem ?? `The ${part} does not start with a schema id.`)
      const schema = connectSchemaOf(decoded.schema, bytes, payloadStart(decoded.id))
      return { data: dataOf(parseExactJson(decoded.json.toString()), schema), schema }
    }
  }

  async prepareEncode(
    topic: string,
    { data, schema: given }: Part,
  ): Promise<(warn?: (text: string) => void) => Buffer | null> {
    const { type, part, choice } = this.#settings
    if (data === null) return () => null
    const schema = given ?? (typeof data === 'string' ? optionalText : undefined)
    if (schema === undefined && choice !== 'latest')
      throw new Error(
        `The ${part}s for the topic "${topic}" have no schema. Register a schema, and set ${part}.converter.auto.register.schemas=false and ${part}.converter.use.latest.version=true.`,
      )
    const text = schema === undefined || choice === 'latest' ? '' : this.#textOf(schema)
    const key = `${topic} ${text}`
    const encoder = this.#encoders.get(key) ?? (await this.#openEncoder(`${topic}-${part}`, text))
    this.#encoders.set(key, encoder, key.length)
    return (warn) => encoder.encode(registryValue(choice === 'latest' ? encoder.schema.type : type, data, schema), warn)
  }

  async #openEncoder(subject: string, text: string): Promise<SchemaEncoder> {
    const { type, choice } = this.#settings
    const json = { schemaType: type, schema: text }
    if (choice !== 'lookUp')
      return openEncoder(this.#registry, { subject, register: choice === 'register' ? json : undefined })
    const found = await this.#registry.lookUp(subject, json)
    if (found === undefined)
      throw new Error(`Subject "${subject}" does not have this schema, and "auto.register.schemas" is false: ${text}`)
    return openEncoder(this.#registry, { subject, id: found.id })
  }
}
