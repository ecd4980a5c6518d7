/**
 * The records of the topic `_schemas`, in the format of Confluent's registry. Compaction identifies a record by the
 * bytes of its key, so the order of a key's fields must not change.
 */
import * as v from 'valibot'
import type { SchemaText } from '../../schema/references.ts'
import { schemaTypes } from '../../schema/types.ts'

/** A JSON object that the registry stores and returns without interpreting all of it. */
export type Attributes = Readonly<Record<string, unknown>>

/** Everything that identifies a schema. */
export interface SchemaContent extends SchemaText {
  readonly metadata: Attributes | undefined
  readonly ruleSet: Attributes | undefined
}

/** One version of a subject. */
export interface SubjectVersion extends SchemaContent {
  readonly subject: string
  readonly version: number
  readonly id: number
  /** The GUID from the record. Older registries do not store one. */
  readonly guid: string | undefined
  readonly deleted: boolean
}

/** A record of `_schemas`. A null value is a tombstone. */
export interface StoredRecord {
  readonly key: string
  readonly value: string | null
}

/** The kinds of settings. The subject of a global setting is empty. */
export type SettingKind = 'CONFIG' | 'MODE'

/** The meaning of a record. */
export type Change =
  | {
      readonly kind: 'version'
      readonly subject: string
      readonly version: number
      readonly value: SubjectVersion | null
    }
  | { readonly kind: SettingKind; readonly subject: string; readonly value: Attributes | null }
  | { readonly kind: 'deleteSubject'; readonly subject: string; readonly upTo: number }
  | { readonly kind: 'clearSubject'; readonly subject: string }
  | { readonly kind: 'highestId'; readonly context: string; readonly id: number }

/** The fields that requests and records have in common. */
export const contentFields = {
  schema: v.string(),
  schemaType: v.nullish(v.picklist(schemaTypes), 'AVRO'),
  references: v.nullish(
    v.array(v.object({ name: v.string(), subject: v.string(), version: v.pipe(v.number(), v.integer()) })),
    [],
  ),
  metadata: v.nullish(v.looseObject({})),
  ruleSet: v.nullish(v.looseObject({})),
  guid: v.nullish(v.string()),
}

const keyShape = v.object({
  keytype: v.string(),
  subject: v.nullish(v.string(), ''),
  version: v.nullish(v.number(), 0),
  highestIdOf: v.optional(v.string()),
})
const idShape = v.pipe(v.number(), v.integer())
const versionShape = v.object({ ...contentFields, id: idShape, deleted: v.nullish(v.boolean(), false) })

/** Returns the meaning of a record, or undefined if it has none for Samsa. Throws an error if it is malformed. */
export function changeOf(record: StoredRecord): Change | undefined {
  const { keytype, subject, version, highestIdOf } = v.parse(keyShape, JSON.parse(record.key))
  const value = <Shape extends v.GenericSchema>(shape: Shape): v.InferOutput<Shape> | null =>
    record.value === null ? null : v.parse(shape, JSON.parse(record.value))
  switch (keytype) {
    case 'SCHEMA': {
      const fields = value(versionShape)
      return {
        kind: 'version',
        subject,
        version,
        value: fields && {
          subject,
          version,
          id: fields.id,
          guid: fields.guid ?? undefined,
          deleted: fields.deleted,
          ...contentOf(fields),
        },
      }
    }
    case 'CONFIG':
    case 'MODE':
      return { kind: keytype, subject, value: value(v.looseObject({})) }
    case 'DELETE_SUBJECT':
      return { kind: 'deleteSubject', subject, upTo: value(v.object({ version: v.number() }))?.version ?? 0 }
    case 'CLEAR_SUBJECT':
      return record.value === null ? undefined : { kind: 'clearSubject', subject }
    case 'NOOP':
      return highestIdOf === undefined
        ? undefined
        : { kind: 'highestId', context: highestIdOf, id: value(v.object({ id: idShape }))?.id ?? 0 }
    default:
      return undefined
  }
}

/** Converts the fields of a request or a record. */
export function contentOf(fields: v.InferOutput<v.ObjectSchema<typeof contentFields, undefined>>): SchemaContent {
  const { schemaType: type, schema: text, references, metadata, ruleSet } = fields
  return { type, text, references, metadata: metadata ?? undefined, ruleSet: ruleSet ?? undefined }
}

/** Returns the record that creates or soft-deletes a version. */
export function versionRecord(entry: SubjectVersion): StoredRecord {
  const { subject, version, id, guid, type, references, metadata, ruleSet, text, deleted } = entry
  return {
    key: JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 }),
    value: JSON.stringify({
      subject,
      version,
      id,
      guid,
      schemaType: type === 'AVRO' ? undefined : type,
      references: references.length === 0 ? undefined : references,
      metadata,
      ruleSet,
      schema: text,
      deleted,
    }),
  }
}

/** Returns the record that soft-deletes the versions of a subject up to `version`, or its tombstone for null. */
export function deleteSubjectRecord(subject: string, version: number | null): StoredRecord {
  const key = JSON.stringify({ keytype: 'DELETE_SUBJECT', subject, magic: 0 })
  return { key, value: version === null ? null : JSON.stringify({ subject, version }) }
}

/** Returns the record that sets a config or a mode. */
export function settingRecord(keytype: SettingKind, subject: string, value: Attributes): StoredRecord {
  return { key: JSON.stringify({ keytype, subject: subject || null, magic: 0 }), value: JSON.stringify(value) }
}

/**
 * Returns a record that preserves a context's highest id after compaction has removed the schema that had it. Its key
 * type is NOOP, which other registries skip.
 */
export function highestIdRecord(context: string, id: number): StoredRecord {
  return { key: JSON.stringify({ keytype: 'NOOP', magic: 0, highestIdOf: context }), value: JSON.stringify({ id }) }
}

/** Returns tombstones for keys, with exactly the bytes that were read. */
export function tombstones(keys: readonly string[]): StoredRecord[] {
  return keys.map((key) => ({ key, value: null }))
}
