/** The implementation of `schemaCodec`, which is loaded on first use. */
import { systemClock } from '../../common/system-deps.ts'
import { jsonOfValue, parseExactJson, valueOfJson } from '../../schema/json.ts'
import { ValueError } from '../../schema/errors.ts'
import type { ClientOptions } from '../api/client-options.ts'
import { Lifetime } from '../api/lifetime.ts'
import { openCluster } from '../api/open-cluster.ts'
import { openRegistry, registryTimeoutMs } from './open-registry.ts'
import { RegistryClient, type SchemaJson, subjectPath, type VersionJson } from './registry-client.ts'
import { SchemaDecoder } from './schema-decoder.ts'
import { openEncoder, type SchemaChoice } from './schema-encoder.ts'
import { schemaReader, type SchemaReader } from './schema-reader.ts'
import { urlTransport } from './transport.ts'
import type { RecordBytes } from './wire-format.ts'

/** The options of `schemaCodec`, which documents them. */
interface CodecSettings
  extends Partial<Pick<ClientOptions, 'bootstrapServers' | 'ssl' | 'sasl'>>, Pick<SchemaChoice, 'version' | 'message'> {
  readonly url?: string | undefined
  readonly subject?: string | undefined
  readonly schema?: string | object | undefined
  readonly schemaType?: SchemaJson['schemaType'] | undefined
  readonly references?: SchemaJson['references'] | undefined
}

/** The number of a subject's newest versions that are loaded in advance. */
const maxPreloadedVersions = 100

/** Opens a codec. Rejects with TypeError, KafkaError, RegistryResponseError or SchemaError. */
export async function openCodec(settings: CodecSettings) {
  const { subject, schema, schemaType = 'AVRO', references = [], version, message } = settings
  if (subject === undefined && (schema ?? version) !== undefined)
    throw new TypeError('The options "schema" and "version" require "subject".')
  const registry = registryOf(settings)
  const decoder = new SchemaDecoder(registry, systemClock)
  // The connections do not keep the process alive, so a `Lifetime` does that while requests are pending.
  const lifetime = new Lifetime(undefined, () => Promise.resolve())
  const register =
    schema === undefined
      ? undefined
      : { schema: typeof schema === 'string' ? schema : JSON.stringify(schema), schemaType, references }
  const encoder = await lifetime.during(async () => {
    if (subject === undefined) return undefined
    const opened = await openEncoder(registry, { subject, version, register, message })
    await decoder.load([opened.id, ...(await versionIds(registry, subject))], subject)
    return opened
  })
  const reader: SchemaReader = {
    load: (records, part) => {
      const missing = decoder.missing(records, part, subject ?? '')
      return missing.length === 0 ? undefined : lifetime.during(() => decoder.load(missing, subject ?? ''))
    },
    decode: (record, part) => {
      const decoded = decoder.decodeLoaded(record, part, subject ?? '')
      if (decoded?.json === undefined)
        throw new ValueError(decoded?.problem ?? 'The data does not start with a schema id.')
      const text = decoded.json.toString()
      return /\d{16}/.test(text) ? valueOfJson(parseExactJson(text)) : (JSON.parse(text) as unknown)
    },
  }
  const asRecord = (value: Buffer): RecordBytes => ({ key: null, value, headers: [] })
  return {
    [schemaReader]: reader,
    encode(value: unknown): Buffer {
      if (encoder === undefined) throw new TypeError('A schema codec needs the option "subject" to encode values.')
      return encoder.encode(jsonOfValue(value))
    },
    decode: (bytes: Buffer): unknown => reader.decode(asRecord(bytes), 'value'),
    async decodeAsync(bytes: Buffer): Promise<unknown> {
      await reader.load([asRecord(bytes)], 'value')
      return reader.decode(asRecord(bytes), 'value')
    },
  }
}

function registryOf({ url, bootstrapServers, ssl, sasl }: CodecSettings): RegistryClient {
  if (url !== undefined) return new RegistryClient(urlTransport(url, registryTimeoutMs))
  if (bootstrapServers === undefined)
    throw new TypeError('A schema codec needs the option "url" or "bootstrapServers".')
  return openRegistry(
    openCluster({ bootstrapServers, ...(ssl === undefined ? {} : { ssl }), ...(sasl === undefined ? {} : { sasl }) }),
  )
}

/**
 * Returns the schema ids of a subject's newest versions, so that they can be preloaded. Stream programs need this,
 * because their tables decode rows from local state without a fetch that would load the schemas.
 */
async function versionIds(registry: RegistryClient, subject: string): Promise<number[]> {
  const path = `${subjectPath(subject)}/versions`
  const versions = (await registry.request<number[]>('GET', `${path}?deleted=true`)).slice(-maxPreloadedVersions)
  const all = await Promise.all(
    versions.map((version) => registry.request<VersionJson>('GET', `${path}/${version}?deleted=true`)),
  )
  return all.map(({ id }) => id)
}
