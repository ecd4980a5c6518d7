/** Creates a program for each persistent SQL query, and decodes its input. */
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import type { Codec } from '../../client/api/codecs.ts'
import type { DecodedRecord, SchemaDecoder } from '../../client/schemas/schema-decoder.ts'
import { schemaReader, type SchemaReader } from '../../client/schemas/schema-reader.ts'
import { framedPart, namesSchema, partSchemaId } from '../../client/schemas/wire-format.ts'
import type { Statement } from '../../sql/syntax.ts'
import { compileStatements, type PersistentDeps, type SourceValue } from '../sql/continuous/persistent.ts'
import { program, type Program } from './program.ts'

/** Dependencies of SQL programs. */
export interface SqlDeps extends Pick<PersistentDeps, 'onWarning'> {
  /** Returns the decoder for records with a schema, or undefined if there is no registry. */
  readonly decoder: () => Pick<SchemaDecoder, 'missing' | 'load' | 'decodeLoaded'> | undefined
}

/** Compiles statements. Throws SqlError. */
export function sqlPrograms(
  text: string,
  deps: SqlDeps,
): readonly { readonly statement: Statement; readonly program: Program }[] {
  const queries = compileStatements(text, { ...deps, codecOf: (topic) => sourceCodec(topic, deps) })
  return queries.map(({ statement, steps }) => {
    const { source, join } = statement.query
    // The output of another statement pauses between its windows, which must not close the windows of this one.
    const strict = queries.some(
      ({ statement: { topic } }) => topic === source.topic || (topic === join?.source.topic && !join.source.isTable),
    )
    const built = program(statement.topic, { strict })
    built.graph.steps.push(...steps)
    return { statement, program: built }
  })
}

function sourceCodec(
  topic: string,
  { decoder }: SqlDeps,
): Codec<SourceValue, unknown> & { readonly [schemaReader]: SchemaReader } {
  const decode = (raw: ConsumedRecord): SourceValue => {
    if (!namesSchema(raw)) return { record: raw }
    const [decodedKey, decodedValue] = (['key', 'value'] as const).map((part) =>
      decoder()?.decodeLoaded(raw, part, `${topic}-${part}`),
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
        const schemas = records.some(namesSchema) ? decoder() : undefined
        for (const part of ['key', 'value'] as const)
          await schemas?.load(schemas.missing(records, part, `${topic}-${part}`), `${topic}-${part}`)
      },
      decode: (record) => decode(record as ConsumedRecord),
    },
    decode: (value) => decode({ offset: -1, timestamp: 0, key: null, value, headers: [] }),
    encode: (value) => (value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value))),
  }
}
