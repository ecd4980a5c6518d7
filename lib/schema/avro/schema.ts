/** Avro schemas. */
import { messageOf } from '../../common/errors.ts'
import { formatExactJson, type Json, parseExactJson } from '../../values/json-tree.ts'
import type { JsonOutput } from '../json-output.ts'
import { SchemaError, ValueError } from '../errors.ts'
import type { Comparison, FieldForm, Finding, OnDoubt, Reading, Schema, SchemaImport, TextForm } from '../types.ts'
import { compareAvro } from './compatibility.ts'
import { avroDecoder } from './decode.ts'
import { AvroEncoder } from './encode.ts'
import { parseAvroTypes, requireIdentifiers, type TypesByName } from './parse.ts'
import { avroJson } from './print.ts'
import { type AvroType, shortName } from './types.ts'
import { jsonKindOf, logicalTypeOf } from './logical-types.ts'

/** A parsed Avro schema. The constructor throws SchemaError. */
export class AvroSchema implements Schema {
  readonly type = 'AVRO'
  readonly root: AvroType
  readonly #defined: TypesByName
  /** The named types of this schema and of all schemas that it refers to. */
  readonly #visible: TypesByName
  #decode: Schema['decode'] | undefined
  readonly #resolvers = new WeakMap<Reading, Schema['decode']>()

  constructor(text: string, imports: readonly SchemaImport[]) {
    const imported = new Map(imports.flatMap(({ schema }) => [...(schema as AvroSchema).#visible]))
    let json: Json
    try {
      json = parseExactJson(text, { allowsComments: true })
    } catch (error) {
      throw new SchemaError(`The schema is not valid JSON: ${messageOf(error)}.`)
    }
    const { root, defined } = parseAvroTypes(json, imported)
    this.root = root
    this.#defined = defined
    this.#visible = new Map([...imported, ...defined])
  }

  print(form: TextForm): string {
    const inlined = form === 'resolved' || form === 'resolvedNormalized' ? this.#visible : this.#defined
    const isNormalized = form === 'normalized' || form === 'resolvedNormalized'
    return formatExactJson(avroJson(this.root, inlined, isNormalized ? 'normalized' : 'canonical'))
  }

  /** Checks the names, and that each default matches the type of its field. */
  validate(): void {
    this.#defined.forEach(requireIdentifiers)
    const encoder = new AvroEncoder()
    for (const type of this.#defined.values())
      for (const field of type.kind === 'record' ? type.fields : []) {
        try {
          if (field.default !== undefined) encoder.encode(field.type, field.default, 'default')
        } catch (error) {
          if (!(error instanceof ValueError)) throw error
          throw new SchemaError(
            `The default of field "${shortName(type.name)}.${field.name}" is invalid. ${error.message}`,
          )
        }
      }
  }

  compareWithWriter(writer: Schema, comparison: Comparison): Finding[] {
    return compareAvro(this.root, (writer as AvroSchema).root, comparison)
  }

  decode(bytes: Buffer, start: number, output: JsonOutput, reading?: Reading): void {
    // Confluent's serializers write a value of the schema "bytes" without its length.
    if (this.#isPlainBytes) return output.text(`"${bytes.toString('base64', start)}"`)
    if (!(reading?.schema instanceof AvroSchema)) return (this.#decode ??= avroDecoder(this.root))(bytes, start, output)
    let resolve = this.#resolvers.get(reading)
    if (resolve === undefined)
      this.#resolvers.set(reading, (resolve = avroDecoder(this.root, reading.schema.root, reading.keepsWritten)))
    resolve(bytes, start, output)
  }

  formsOf(field: string): readonly FieldForm[] | undefined {
    const type = this.root.kind === 'record' ? this.root.fields.find(({ name }) => name === field)?.type : undefined
    return (type?.kind === 'union' ? type.branches : type && [type])?.flatMap((branch): FieldForm | FieldForm[] => {
      const logical = logicalTypeOf(branch)
      if (logical !== undefined) return logical.kind === 'date' ? 'date' : ['formatted', 'number']
      return branch.kind === 'enum' || branch.kind === 'fixed' ? 'formatted' : jsonKindOf(branch)
    })
  }

  encode(value: Json, _?: string, onDoubt?: OnDoubt): Buffer {
    const encoded = new AvroEncoder().encode(this.root, value, 'value', onDoubt)
    return this.#isPlainBytes ? encoded.subarray(encoded.findIndex((byte) => byte < 0x80) + 1) : encoded
  }

  get #isPlainBytes(): boolean {
    return this.root.kind === 'bytes' && !this.root.properties.has('logicalType')
  }
}
