/** The specification's rules for matching a reader's types and fields with a writer's. */
import { type AvroType, type NamedType, type RecordField, type RecordType, shortName, typeName } from './types.ts'

/** The types that can read each of the writer's types, besides that type itself. */
export const promotions: Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>> = {
  int: ['long', 'float', 'double'],
  long: ['float', 'double'],
  float: ['double'],
  string: ['bytes'],
  bytes: ['string'],
}

/** Whether two named types match by their name or by an alias of the reader. */
export function namesMatch(reader: NamedType, writer: NamedType): boolean {
  return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name)
}

/** Returns the types that can read a writer's type, which is not a union. Types of the same kind come first. */
export function readersAmong(types: readonly AvroType[], writer: AvroType): readonly AvroType[] {
  const isSame = (type: AvroType): boolean =>
    type.kind === writer.kind && (!('name' in type && 'name' in writer) || namesMatch(type, writer))
  const same = types
    .filter(isSame)
    .sort((a, b) => Number(typeName(b) === typeName(writer)) - Number(typeName(a) === typeName(writer)))
  return [...same, ...types.filter(({ kind }) => promotions[writer.kind]?.includes(kind) === true)]
}

/**
 * Maps a writer's fields to a reader's fields. Beyond the specification, the writer's aliases count too, so that
 * a reader which was started before a rename continues to receive the field.
 */
export function matchFields(reader: RecordType, writer: RecordType): ReadonlyMap<RecordField, RecordField> {
  const unmatched = new Map(writer.fields.map((field) => [field.name, field]))
  const newNames = new Map(writer.fields.flatMap(({ name, aliases }) => aliases.map((alias) => [alias, name])))
  const rules: readonly ((field: RecordField) => readonly string[])[] = [
    ({ name }) => [name],
    ({ name, aliases }) => aliases.concat(newNames.get(name) ?? []),
  ]
  const [matches, waiting] = [new Map<RecordField, RecordField>(), new Set(reader.fields)]
  for (const namesOf of rules)
    for (const field of waiting) {
      const [source] = namesOf(field).flatMap((name) => unmatched.get(name) ?? [])
      if (source === undefined) continue
      matches.set(source, field)
      unmatched.delete(source.name)
      waiting.delete(field)
    }
  return matches
}
