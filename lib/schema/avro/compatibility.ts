/** Checks whether one Avro schema can read the data of another, by the specification's rules for schema resolution. */
import { firstFindings, harmful, incompatible, isError } from '../findings.ts'
import { PairComparisons } from '../limits.ts'
import type { Comparison, Finding } from '../types.ts'
import { logicalTypeOf } from './logical-types.ts'
import { type AvroType, type EnumType, type NamedType, type RecordType, typeName, type UnionType } from './types.ts'
import { namesMatch, promotions, readersAmong } from './resolution.ts'

/** Returns the reasons why `reader` cannot read data of `writer`, and warnings. Throws SchemaError. */
export function compareAvro(reader: AvroType, writer: AvroType, comparison: Comparison): Finding[] {
  return [...new AvroComparison(comparison).types(reader, writer, '')]
}

function subjectOf(path: string): string {
  return path === '' ? 'The value' : `Field "${path}"`
}

class AvroComparison {
  readonly #sides: Comparison
  readonly #pairs = new PairComparisons<AvroType, Finding>()

  constructor(sides: Comparison) {
    this.#sides = sides
  }

  types(reader: AvroType, writer: AvroType, path: string): readonly Finding[] {
    return this.#pairs.once(reader, writer, () => firstFindings(this.#compare(reader, writer, path)))
  }

  #compare(reader: AvroType, writer: AvroType, path: string): readonly Finding[] {
    if (writer.kind === 'union') return writer.branches.flatMap((branch) => this.types(reader, branch, path))
    if (reader.kind === 'union') return this.#readerUnion(reader, writer, path)
    if (reader.kind !== writer.kind && promotions[writer.kind]?.includes(reader.kind) !== true)
      return [this.#typeMismatch(typeName(reader), writer, path)]
    if ('name' in reader && 'name' in writer && !namesMatch(reader, writer))
      return [this.#renamed(reader, writer, path)]
    if (reader.kind === 'record' && writer.kind === 'record') return this.#records(reader, writer, path)
    if (reader.kind === 'enum' && writer.kind === 'enum') return this.#enums(reader, writer, path)
    if ('items' in reader && 'items' in writer) return this.types(reader.items, writer.items, `${path}[]`)
    if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size)
      return [
        incompatible(
          `${subjectOf(path)} has ${writer.size} bytes in ${this.#sides.writer}, but ${reader.size} in ${this.#sides.reader}. Keep the size, and add a new field with the new size.`,
        ),
      ]
    return this.#logicalTypes(reader, writer, path)
  }

  #readerUnion(reader: UnionType, writer: AvroType, path: string): readonly Finding[] {
    const results = readersAmong(reader.branches, writer).map((branch) => this.types(branch, writer, path))
    const fitting = results.find((findings) => !findings.some(isError))
    return fitting ?? results[0] ?? [this.#typeMismatch(reader.branches.map(typeName).join(' or '), writer, path)]
  }

  #typeMismatch(readerType: string, writer: AvroType, path: string): Finding {
    const sides = this.#sides
    const fix = sides.isReaderNew
      ? `Use a union that includes ${typeName(writer)}, or keep the type and add a new field with a default.`
      : 'Keep the type, and add a new field with the new type.'
    return incompatible(
      `${subjectOf(path)} can be ${typeName(writer)} in ${sides.writer}, which ${sides.reader} cannot read as ${readerType}. ${fix}`,
    )
  }

  #renamed(reader: NamedType, writer: NamedType, path: string): Finding {
    const sides = this.#sides
    const fix = sides.isReaderNew ? `Keep the name, or add "aliases": ["${writer.name}"].` : 'Keep the name.'
    return incompatible(
      `${subjectOf(path)} has the ${writer.kind} "${writer.name}" in ${sides.writer}, but "${reader.name}" in ${sides.reader}. ${fix}`,
    )
  }

  #records(reader: RecordType, writer: RecordType, path: string): Finding[] {
    const sides = this.#sides
    const written = new Map(writer.fields.map((field) => [field.name, field]))
    return reader.fields.flatMap((field) => {
      const fieldPath = path === '' ? field.name : `${path}.${field.name}`
      const [source] = [field.name, ...field.aliases].flatMap((name) => written.get(name) ?? [])
      if (source !== undefined) return this.types(field.type, source.type, fieldPath)
      if (field.default !== undefined) return []
      const isNullable = field.type.kind === 'union' && field.type.branches.some(({ kind }) => kind === 'null')
      const fix = !sides.isReaderNew
        ? 'Keep the field, or first register a version in which it has a default.'
        : isNullable
          ? 'Add "default": null, because a nullable type alone is not enough.'
          : 'Give the field a default, or list its previous name in "aliases" if it was renamed.'
      return incompatible(
        `${subjectOf(fieldPath)} has no default in ${sides.reader}, and records of ${sides.writer} do not contain it. ${fix}`,
      )
    })
  }

  #enums(reader: EnumType, writer: EnumType, path: string): Finding[] {
    const sides = this.#sides
    const known = new Set(reader.symbols)
    const missing = writer.symbols.filter((symbol) => !known.has(symbol))
    if (missing.length === 0 || reader.default !== undefined) return []
    const fix = sides.isReaderNew
      ? 'Keep the symbols, or give the enum type a "default".'
      : 'First register a version in which the enum type has a "default".'
    return [
      incompatible(
        `${subjectOf(path)} can be ${missing.slice(0, 10).join(', ')} in ${sides.writer}, which enum "${reader.name}" of ${sides.reader} does not have. ${fix}`,
      ),
    ]
  }

  #logicalTypes(reader: AvroType, writer: AvroType, path: string): Finding[] {
    const [read, written] = [reader, writer].map(meaningOf)
    if (read === undefined || written === undefined || read === written) return []
    return [
      harmful(
        `${subjectOf(path)} is ${written} in ${this.#sides.writer}, but ${read} in ${this.#sides.reader}, so its values will be misread. Add a new field instead.`,
      ),
    ]
  }
}

/** Describes how a logical type interprets the underlying value. */
function meaningOf(type: AvroType): string | undefined {
  const logical = logicalTypeOf(type)
  if (logical === undefined) return undefined
  if (logical.kind === 'decimal') return `a decimal with scale ${logical.scale}`
  const unit = ['days', 'milliseconds', 'microseconds', 'nanoseconds'][logical.digits / 3]
  return `a ${logical.kind} in ${unit}`
}
