/** Creates a program for each persistent SQL query, and decodes its input. */
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import type { Codec } from '../../client/api/codecs.ts'
import type { DecodedRecord, SchemaDecoder } from '../../client/schemas/schema-decoder.ts'
import { schemaReader, type SchemaReader } from '../../client/schemas/schema-reader.ts'
import { framedPart, namesSchema, partSchemaId } from '../../client/schemas/wire-format.ts'
import { expressionsIn, type Statement } from '../../sql/syntax.ts'
import { compileStatements, type PersistentDeps, type SourceValue } from '../sql/continuous/persistent.ts'
import { program, type Program } from './program.ts'
import type { RegistryClient } from '../../client/schemas/registry-client.ts'
import { crc32c } from '../../common/crc32c.ts'
import { queryReading, type QueryReading } from '../../client/schemas/query-reading.ts'

/** Dependencies of SQL programs. */
export interface SqlDeps extends Pick<PersistentDeps, 'onWarning'> {
  /** Returns the registry and its decoder, or undefined if there is no registry. */
  readonly schemas: () => { readonly registry: RegistryClient; readonly decoder: SchemaDecoder } | undefined
}

/** Compiles statements. Throws SqlError. */
export function sqlPrograms(
  text: string,
  deps: SqlDeps,
): readonly { readonly statement: Statement; readonly program: Program }[] {
  const queries = compileStatements(text, {
    ...deps,
    codecOf: (topic, statement) => sourceCodec(topic, statement, deps),
  })
  return queries.map(({ statement, graph }) => {
    const built = program(graph.name)
    Object.assign(built.graph, graph)
    return { statement, program: built }
  })
}

function sourceCodec(
  topic: string,
  statement: Statement,
  { schemas, onWarning }: SqlDeps,
): Codec<SourceValue, unknown> & { readonly [schemaReader]: SchemaReader } {
  // The pin holds while the query reads the same fields, so that an edit can use the names of a newer version.
  const fields = new Set(
    expressionsIn(statement.query).flatMap((part) => (part.kind === 'path' ? part.parts.join() : [])),
  )
  const prefix = `${crc32c(Buffer.from([...fields].sort().join(' '))).toString(36)}:`
  let version: number | undefined
  let reading: QueryReading | undefined
  let loading: Promise<void> | undefined
  const loadReading = async (registry: RegistryClient): Promise<void> => {
    reading = await queryReading(registry, topic, (text) => onWarning(text, statement.topic), version)
    version = reading?.version
  }
  const decode = (raw: ConsumedRecord): SourceValue => {
    if (!namesSchema(raw)) return { record: raw }
    const [decodedKey, decodedValue] = (['key', 'value'] as const).map((part) =>
      schemas()?.decoder.decodeLoaded(raw, part, `${topic}-${part}`, part === 'value' ? reading : undefined),
    )
    // A key that cannot be decoded keeps its bytes, because a binary number can look like a schema id.
    if (decodedValue?.json === undefined && partSchemaId(raw, 'value', framedPart(raw, 'value')) !== undefined)
      throw new TypeError(
        decodedValue?.problem ?? 'To read records with a schema, start the query with "samsa stream run".',
      )
    const { offset, timestamp, headers, key, value } = raw
    const record: DecodedRecord = { offset, timestamp, headers, key, value, raw, decodedKey, decodedValue }
    return { record }
  }
  return {
    [schemaReader]: {
      async load(records) {
        const { registry, decoder } = (records.some(namesSchema) ? schemas() : undefined) ?? {}
        if (registry === undefined || decoder === undefined) return
        for (const part of ['key', 'value'] as const)
          await decoder.load(decoder.missing(records, part, `${topic}-${part}`), `${topic}-${part}`)
        await (loading ??= loadReading(registry))
      },
      pin: {
        current: () => (version === undefined ? undefined : prefix + String(version)),
        restore(pins) {
          const versions = pins.flatMap((pin) => (pin.startsWith(prefix) ? Number(pin.slice(prefix.length)) : []))
          version = versions.length === 0 ? undefined : Math.min(...versions)
          loading = undefined
        },
      },
      decode: (record) => decode(record as ConsumedRecord),
    },
    decode: (value) => decode({ offset: -1, timestamp: 0, key: null, value, headers: [] }),
    encode: (value) => (value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value))),
  }
}
