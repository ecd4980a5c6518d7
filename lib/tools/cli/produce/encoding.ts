/** Encodes the JSON keys and values of `samsa produce` with registered schemas. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { isNotFound } from '../../../client/schemas/registry-client.ts'
import { openEncoder, type SchemaChoice, type SchemaEncoder } from '../../../client/schemas/schema-encoder.ts'
import { ValueError } from '../../../schema/errors.ts'
import { failureOf, usageFailure } from '../../common/failure.ts'
import { schemaToRegister } from '../schema/file-plan.ts'
import { encodingAdvice, utf8Problem } from '../../common/text-encoding.ts'
import type { ProduceFlags } from './flags.ts'
import type { PlainCodec } from '../../../client/schemas/plain-codec.ts'
import type { FormsOf } from '../shared/csv-cells.ts'
import { afterEncoding } from '../../../values/headers.ts'
import { say } from '../shared/output.ts'

/** The encoder for the records of one command. */
export interface RecordEncoder {
  /** Encodes the record of one line. Throws Failure. */
  readonly encode: (record: ProducerRecord, lineNumber: number) => ProducerRecord
  readonly formsOf: FormsOf
}

/** Fetches or registers the schemas that the flags name. Throws Failure. */
export async function openRecordEncoder(
  cluster: Cluster,
  topic: string,
  flags: ProduceFlags,
  timeoutMs: number,
): Promise<RecordEncoder> {
  const { subject = `${topic}-value`, schema: file, schemaVersion: version, message, keySubject } = flags
  if (file !== undefined && version !== undefined)
    throw usageFailure('--schema and --schema-version cannot be used together.')
  if (flags.proto !== undefined && (flags.encode ?? flags.subject ?? file ?? version) !== undefined)
    throw usageFailure('--proto cannot be used with a registered schema for the values.')
  const plain =
    flags.proto === undefined
      ? undefined
      : (await import('../shared/proto-file.ts')).openProtoFile(flags.proto, message)
  const registry = openRegistry(cluster, flags.registry, timeoutMs)
  const open = (choice: SchemaChoice): Promise<SchemaEncoder> =>
    openEncoder(registry, choice).catch((error: unknown) => {
      const advice = `"samsa schema list" shows all subjects, and "samsa schema register ${choice.subject} FILE" adds a schema.`
      throw isNotFound(error) ? failureOf(error).with({ advice }) : error
    })
  const register = file === undefined ? undefined : await schemaToRegister(registry, subject, file)
  const hasValueFlag = [flags.encode, flags.subject, file, version, message].some((flag) => flag !== undefined)
  const values =
    plain ??
    (hasValueFlag || keySubject === undefined ? await open({ subject, version, register, message }) : undefined)
  const keys = keySubject === undefined ? undefined : await open({ subject: keySubject })
  return {
    encode: (record, line) => ({
      ...record,
      key: encoded(keys, record.key ?? null, `the key of line ${line}`),
      value: encoded(values, record.value, `line ${line}`),
      headers: afterEncoding(record.headers ?? [], { key: keys !== undefined, value: values !== undefined }),
    }),
    formsOf: (field) => values?.formsOf(field),
  }
}

/** A null key or value stays null. */
function encoded(
  encoder: SchemaEncoder | PlainCodec | undefined,
  text: Uint8Array | null,
  subject: string,
): Uint8Array | null {
  if (encoder === undefined || text === null) return text
  const bytes = Buffer.from(text.buffer, text.byteOffset, text.length)
  const invalid = utf8Problem(bytes)
  if (invalid !== undefined) throw usageFailure(`${subject} ${invalid.text}.`, encodingAdvice)
  try {
    return encoder.encodeText(bytes.toString(), (warning) =>
      say(`samsa: ${subject}, and possibly later lines: ${warning}`),
    )
  } catch (error) {
    if (!(error instanceof ValueError)) throw error
    throw usageFailure(`${subject} does not match schema ${encoder.id}. ${error.message}`)
  }
}
