/** JSON Schemas, of drafts 4 to 2020-12. */
import { isUtf8 } from 'node:buffer'
import { type OutputUnit, type SchemaDraft, validate } from '@cfworker/json-schema'
import { messageOf } from '../../common/errors.ts'
import { formatExactJson, isObject, type Json, parseExactJson, withSortedKeys } from '../../values/json-tree.ts'
import type { JsonOutput } from '../json-output.ts'
import { timeLimitMs, withinTimeLimit } from '../time-limit.ts'
import { SchemaError, ValueError } from '../errors.ts'
import type { Comparison, FieldForm, Finding, Schema, SchemaImport, TextForm } from '../types.ts'
import { compareJsonSchemas } from './compatibility.ts'
import {
  type Keywords,
  loadDocument,
  type SchemaDocument,
  type SchemaSource,
  type Subschema,
  targetOf,
} from './document.ts'
import { checkIndexSize, checkKeywords } from './keywords.ts'

/** The keywords with which validation can take longer than one pass over the value. */
const slowKeywords = /"(?:pattern|patternProperties|format|uniqueItems|\$ref|\$recursiveRef)":/

/** The number of references and alternatives that are followed to find the type of a property. */
const maxVariantDepth = 3

/** A parsed JSON Schema. The constructor throws SchemaError. */
export class JsonSchema implements Schema {
  readonly type = 'JSON'
  readonly document: SchemaDocument
  readonly #source: SchemaSource
  readonly #draft: SchemaDraft
  readonly #mayBeSlow: boolean

  constructor(text: string, imports: readonly SchemaImport[]) {
    let json: Json
    try {
      json = parseExactJson(text)
    } catch (error) {
      throw new SchemaError(`The schema is not valid JSON: ${messageOf(error)}.`)
    }
    checkIndexSize(json)
    checkKeywords(json)
    const sources = new Map(imports.map(({ name, schema }) => [name, (schema as JsonSchema).#source]))
    this.#source = { text: formatExactJson(json), imports: sources }
    this.document = loadDocument(this.#source)
    this.#draft = draftOf(isObject(json) ? json.get('$schema') : undefined)
    this.#mayBeSlow = slowKeywords.test(this.#source.text)
  }

  print(form: TextForm): string {
    const { text } = this.#source
    return form === 'normalized' ? formatExactJson(withSortedKeys(parseExactJson(text))) : text
  }

  /** Does nothing, because the constructor has already validated the schema. */
  validate(): void {}

  compareWithWriter(writer: Schema, comparison: Comparison): Finding[] {
    try {
      return compareJsonSchemas(this.document, (writer as JsonSchema).document, comparison)
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      throw new SchemaError(`A key of "patternProperties" is not supported. ${error.message}`)
    }
  }

  /** Decodes a value without validating it against the schema, as Confluent's deserializers do by default. */
  decode(bytes: Buffer, start: number, output: JsonOutput): void {
    const payload = bytes.subarray(start)
    if (!isUtf8(payload)) throw new ValueError('The value is not UTF-8 text.')
    try {
      // The value is formatted again, because it must fit on one line.
      output.text(formatExactJson(parseExactJson(payload.toString())))
    } catch (error) {
      throw new ValueError(`The value is not valid JSON: ${messageOf(error)}.`)
    }
  }

  formsOf(field: string): readonly FieldForm[] | undefined {
    const { root, lookup } = this.document
    const variantsOf = (schema: Subschema | undefined, depth: number): readonly Keywords[] => {
      if (typeof schema !== 'object' || depth > maxVariantDepth) return []
      const parts =
        schema.$ref === undefined ? (schema.oneOf ?? schema.anyOf ?? schema.allOf) : [targetOf(schema, lookup)]
      return [schema, ...(parts ?? []).flatMap((part) => variantsOf(part, depth + 1))]
    }
    const variants = variantsOf(root, 0).flatMap(({ properties }) => variantsOf(properties?.[field], 0))
    const forms = variants.flatMap(({ type = [], format, enum: choices }) =>
      [type]
        .flat()
        .map((name) => (name === 'integer' ? 'number' : name === 'string' && (format ?? choices) ? 'formatted' : name)),
    )
    return forms.length === 0 ? undefined : forms
  }

  encode(value: Json): Buffer {
    const text = formatExactJson(value)
    const check = (): readonly OutputUnit[] =>
      validate(JSON.parse(text), this.document.root, this.#draft, this.document.lookup).errors
    let errors: readonly OutputUnit[] | undefined
    try {
      errors = this.#mayBeSlow ? withinTimeLimit(check) : check()
    } catch (error) {
      throw new ValueError(`The value cannot be validated against this schema: ${messageOf(error)}`)
    }
    if (errors === undefined)
      throw new ValueError(
        `Validating the value took longer than ${timeLimitMs} ms. Simplify the regular expressions and the nested references of the schema.`,
      )
    if (errors.length > 0) throw new ValueError(describe(errors))
    return Buffer.from(text)
  }
}

/** Without `$schema`, Confluent's registry assumes draft 7. */
function draftOf(uri: Json | undefined): SchemaDraft {
  if (typeof uri !== 'string') return '7'
  return (
    (['2020-12', '2019-09'] as const).find((draft) => uri.includes(draft)) ?? (uri.includes('draft-04') ? '4' : '7')
  )
}

/** Describes the first specific error. The errors before it only say which subschema contains it. */
function describe(errors: readonly OutputUnit[]): string {
  const summaries = /^(?:properties|patternProperties|items|prefixItems|allOf|\$ref)$/
  const { instanceLocation = '#', error = '' } =
    errors.find(({ keyword }) => !summaries.test(keyword)) ?? errors[0] ?? {}
  const path = decodeURI(instanceLocation.slice(2)).replaceAll('/', '.')
  return `${path === '' ? 'The value' : `Property "${path}"`} does not match the schema. ${error}`
}
