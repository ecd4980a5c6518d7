/** Checks whether one Protobuf schema can read the data of another. Fields are matched by number. */
import { type DescField, type DescFile, type DescMessage, type DescOneof, ScalarType } from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'
import { FeatureSet_FieldPresence as Presence, FieldDescriptorProto_Label as Label } from '@bufbuild/protobuf/wkt'
import { firstFindings, harmful, incompatible } from '../findings.ts'
import type { Comparison, Finding } from '../types.ts'

/** Scalar types that have the same encoding. Enums belong to the first group. */
const interchangeable: readonly (readonly string[])[] = [
  ['int32', 'int64', 'uint32', 'uint64', 'bool'],
  ['sint32', 'sint64'],
  ['fixed32', 'sfixed32'],
  ['fixed64', 'sfixed64'],
  ['string', 'bytes'],
]

/** Returns the reasons why `reader` cannot read data of `writer`, and warnings. */
export function compareProtobuf(reader: DescFile, writer: DescFile, sides: Comparison): Finding[] {
  if (reader.proto.package !== writer.proto.package)
    return [
      incompatible(
        `The package is "${writer.proto.package}" in ${sides.writer}, but "${reader.proto.package}" in ${sides.reader}. Keep the package, or use a new subject.`,
      ),
    ]
  const readable = new Map(messagesOf(reader).map((message) => [message.typeName, message]))
  const findings: Finding[] = []
  // The loop below also visits the imported messages that are added to this map during the iteration.
  const pairs = new Map<DescMessage, DescMessage>()
  for (const written of messagesOf(writer)) {
    const read = readable.get(written.typeName)
    const fix = sides.isReaderNew ? 'Keep the message.' : 'Use the compatibility level BACKWARD to add messages.'
    if (read !== undefined) pairs.set(written, read)
    else
      findings.push(
        incompatible(`Message "${written.typeName}" is in ${sides.writer}, but not in ${sides.reader}. ${fix}`),
      )
  }
  for (const [written, read] of pairs) {
    const byNumber = new Map(written.fields.map((field) => [field.number, field]))
    for (const { number, message } of read.fields) {
      const counterpart = byNumber.get(number)?.message
      if (message !== undefined && counterpart !== undefined && localName(counterpart) === localName(message))
        pairs.set(counterpart, message)
    }
    findings.push(...firstFindings(compareMessages(read, written, byNumber, sides)))
  }
  return firstFindings(findings)
}

function messagesOf(file: DescFile): DescMessage[] {
  return [...nestedTypes(file)].filter((type) => type.kind === 'message')
}

/** Returns a message's name without its package, because an imported file may move to another package. */
function localName({ typeName, file }: DescMessage): string {
  return file.proto.package === '' ? typeName : typeName.slice(file.proto.package.length + 1)
}

function nameOf(field: DescField): string {
  return `Field "${field.parent.name}.${field.name}" (number ${field.number})`
}

function isRequired({ presence }: DescField): boolean {
  return presence === Presence.LEGACY_REQUIRED
}

function compareMessages(
  reader: DescMessage,
  writer: DescMessage,
  written: ReadonlyMap<number, DescField>,
  sides: Comparison,
): Finding[] {
  const readNumbers = new Set(reader.fields.map(({ number }) => number))
  const writtenByName = new Map(writer.fields.map((field) => [field.name, field]))
  const onlyIn = (field: DescField, owner: string, other: string): Finding =>
    incompatible(
      `${nameOf(field)} is required in ${owner}, but missing in ${other}. Never add or remove a required field.`,
    )
  const ofReader = reader.fields.flatMap((field) => {
    const counterpart = written.get(field.number)
    if (counterpart !== undefined) return compareFields(field, counterpart, sides)
    if (isRequired(field)) return onlyIn(field, sides.reader, sides.writer)
    const namesake = writtenByName.get(field.name)
    if (namesake !== undefined)
      return harmful(
        `${nameOf(field)} has the number ${namesake.number} in ${sides.writer}, so its values will be lost. Keep the number.`,
      )
    const wasReserved = writer.proto.reservedRange.some(({ start, end }) => field.number >= start && field.number < end)
    return wasReserved && sides.isReaderNew
      ? harmful(
          `${nameOf(field)} uses a number that ${sides.writer} reserves, so values of a removed field may be misread. Use a new number.`,
        )
      : []
  })
  const removed = writer.fields.filter((field) => isRequired(field) && !readNumbers.has(field.number))
  return [
    ...ofReader,
    ...removed.map((field) => onlyIn(field, sides.writer, sides.reader)),
    ...writer.oneofs.flatMap((oneof) => removedFromOneof(oneof, reader, readNumbers, sides)),
    ...reader.oneofs.flatMap((oneof) => mergedIntoOneof(oneof, written, sides)),
  ]
}

/** Returns the name of a field's type. With `byEncoding`, types that can read each other have the same name. */
function typeOf(field: DescField, form: 'declared' | 'byEncoding'): string {
  const scalar = (type: ScalarType): string => {
    const name = ScalarType[type].toLowerCase()
    return form === 'declared' ? name : (interchangeable.find((group) => group.includes(name))?.[0] ?? name)
  }
  const enumName = form === 'declared' ? field.enum?.typeName : undefined
  const value = field.message
    ? `${'delimitedEncoding' in field && field.delimitedEncoding ? 'delimited ' : ''}message ${form === 'declared' ? field.message.typeName : localName(field.message)}`
    : (enumName ?? scalar(field.scalar ?? ScalarType.INT32))
  return field.fieldKind === 'map' ? `map<${scalar(field.mapKey)}, ${value}>` : value
}

/** Whether a field can read the values of another. */
export function hasSameEncoding(reader: DescField, writer: DescField): boolean {
  return typeOf(reader, 'byEncoding') === typeOf(writer, 'byEncoding')
}

/** Returns the label that is written in the text, if any. */
function labelOf(field: DescField): string | undefined {
  if (isRequired(field)) return 'required'
  const { label, proto3Optional } = field.proto
  const isProto2 = !['proto3', 'editions'].includes(field.parent.file.proto.syntax)
  const isWritten = label !== Label.OPTIONAL || proto3Optional || (isProto2 && field.oneof === undefined)
  return isWritten ? Label[label].toLowerCase() : undefined
}

function compareFields(reader: DescField, writer: DescField, sides: Comparison): Finding[] {
  const difference = (written: string, read: string): string =>
    `${nameOf(reader)} is ${written} in ${sides.writer}, but ${read} in ${sides.reader}`
  const fix = 'Reserve this number, and add a field with a new number.'
  const encoding = typeOf(reader, 'byEncoding')
  if (encoding !== typeOf(writer, 'byEncoding'))
    return [incompatible(`${difference(typeOf(writer, 'declared'), typeOf(reader, 'declared'))}. ${fix}`)]
  const [read, written] = [labelOf(reader), labelOf(writer)]
  const labels = difference(written ?? 'singular', read ?? 'singular')
  const isNumeric = reader.message === undefined && encoding !== 'string'
  if (isRequired(reader) !== isRequired(writer) || (isNumeric && read !== written && read && written))
    return [incompatible(`${labels}. ${fix}`)]
  return written === 'repeated' && read !== 'repeated' ? [harmful(`${labels}, so values will be lost. ${fix}`)] : []
}

/**
 * Reports the fields of the writer's oneof that the reader lacks, because the reader would mistake them for an unset
 * oneof. Removing the whole oneof is harmless.
 */
function removedFromOneof(
  oneof: DescOneof,
  reader: DescMessage,
  readNumbers: ReadonlySet<number>,
  sides: Comparison,
): Finding[] {
  const lost = oneof.fields.filter(({ number }) => !readNumbers.has(number))
  if (lost.length === oneof.fields.length && !reader.oneofs.some(({ name }) => name === oneof.name)) return []
  const fix = sides.isReaderNew ? 'Keep the field in the oneof.' : 'Add the field outside of the oneof.'
  return lost.map((field) =>
    incompatible(
      `${nameOf(field)} is in oneof "${oneof.parent.name}.${oneof.name}" in ${sides.writer}, but not in ${sides.reader}. ${fix}`,
    ),
  )
}

/**
 * Reports the fields of the reader's oneof that the writer can set together, because the reader would keep only one.
 */
function mergedIntoOneof(oneof: DescOneof, written: ReadonlyMap<number, DescField>, sides: Comparison): Finding[] {
  const originOf = ({ number }: DescField): DescOneof | DescField | undefined =>
    written.get(number)?.oneof ?? written.get(number)
  const existing = oneof.fields.filter((field) => originOf(field) !== undefined)
  if (new Set(existing.map(originOf)).size < 2) return []
  return existing
    .filter(({ number }) => written.get(number)?.oneof?.name !== oneof.name)
    .map((field) =>
      incompatible(
        `${nameOf(field)} is in oneof "${oneof.parent.name}.${oneof.name}" in ${sides.reader}, but ${sides.writer} can set it together with the other fields of that oneof. Add a new field instead of moving this one.`,
      ),
    )
}
