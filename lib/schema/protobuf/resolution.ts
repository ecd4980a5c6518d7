/** Matches the fields of a reader's message with a writer's by their numbers. */
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import type { Reading } from '../types.ts'
import { hasSameEncoding } from './compatibility.ts'

/** The message to which a value is resolved. */
export interface MessageReading extends Pick<Reading, 'keepsWritten'> {
  readonly message: DescMessage
}

/** A field of the reader, of the writer, or of both. */
export type FieldPair = readonly [read: DescField | undefined, written: DescField | undefined]

const cache = new WeakMap<DescMessage, WeakMap<DescMessage, readonly FieldPair[]>>()

/**
 * Pairs the fields. A written field takes the place of a reader's field that has its name or number, but cannot read
 * it.
 */
export function fieldPairs(reader: DescMessage, writer: DescMessage): readonly FieldPair[] {
  const cached = cache.get(writer)?.get(reader)
  if (cached !== undefined) return cached
  const byNumber = new Map(writer.fields.map((field) => [field.number, field]))
  const sources = reader.fields.map((field) => {
    const written = byNumber.get(field.number)
    return written !== undefined && hasSameEncoding(field, written) && byNumber.delete(field.number)
      ? written
      : undefined
  })
  const others = new Map(Array.from(byNumber.values(), (field) => [field.name, field]))
  const pairs = reader.fields.flatMap((field, index): FieldPair[] => {
    const [source, namesake] = [sources[index], others.get(field.name)]
    others.delete(field.name)
    if (source !== undefined) return [[field, source]]
    return namesake !== undefined ? [[namesake, namesake]] : byNumber.has(field.number) ? [] : [[field, undefined]]
  })
  for (const field of others.values()) pairs.push([undefined, field])
  cache.set(writer, (cache.get(writer) ?? new WeakMap<DescMessage, readonly FieldPair[]>()).set(reader, pairs))
  return pairs
}
