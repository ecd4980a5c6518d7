/** Splits the bytes of a Protobuf message into its fields, without creating objects for the fields that are absent. */
import {
  type DescExtension,
  type DescField,
  type DescMessage,
  type DescOneof,
  type Registry,
  ScalarType,
} from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'

/** A field or an extension. */
export type Member = DescField | DescExtension

/** The encoded values of one message. */
export interface SplitMessage {
  /** The bytes of each occurrence of a member. A scalar keeps its length prefix, and a message does not. */
  readonly members: ReadonlyMap<Member, readonly Uint8Array[]>
  /** The fields that the schema does not declare with this wire type, including their tags. */
  readonly unknown: readonly Uint8Array[]
}

const fieldsByNumber = new WeakMap<DescMessage, ReadonlyMap<number, DescField>>()

function memberOf(message: DescMessage, number: number, registry: Registry): Member | undefined {
  let fields = fieldsByNumber.get(message)
  if (fields === undefined)
    fieldsByNumber.set(message, (fields = new Map(message.fields.map((field) => [field.number, field]))))
  return fields.get(number) ?? registry.getExtensionFor(message, number)
}

/** Returns the wire type of one value of a scalar type. */
function scalarWireType(type: ScalarType): WireType {
  if (type === ScalarType.STRING || type === ScalarType.BYTES) return WireType.LengthDelimited
  if (type === ScalarType.FLOAT || type === ScalarType.FIXED32 || type === ScalarType.SFIXED32) return WireType.Bit32
  const isWide = type === ScalarType.DOUBLE || type === ScalarType.FIXED64 || type === ScalarType.SFIXED64
  return isWide ? WireType.Bit64 : WireType.Varint
}

/** Returns the value of an occurrence, or undefined if the member cannot have this wire type. */
function contentOf(member: Member, wireType: WireType, bytes: Uint8Array, tagLength: number): Uint8Array | undefined {
  const withoutLength = (): Uint8Array => new BinaryReader(bytes).bytes()
  if (member.fieldKind === 'map' || member.message !== undefined) {
    // The tag that ends a group is as long as the tag that starts it.
    if (wireType === WireType.StartGroup) return bytes.subarray(0, bytes.length - tagLength)
    return wireType === WireType.LengthDelimited ? withoutLength() : undefined
  }
  if (wireType === scalarWireType(member.scalar ?? ScalarType.INT32)) return bytes
  return member.fieldKind === 'list' && wireType === WireType.LengthDelimited ? withoutLength() : undefined
}

/** Splits a message. Of the fields of a oneof, only the last one is kept. Throws an error if the bytes are corrupt. */
export function splitMessage(message: DescMessage, bytes: Uint8Array, registry: Registry): SplitMessage {
  const members = new Map<Member, Uint8Array[]>()
  const unknown: Uint8Array[] = []
  const chosen = new Map<DescOneof, Member>()
  const reader = new BinaryReader(bytes)
  while (reader.pos < reader.len) {
    const start = reader.pos
    const [number, wireType] = reader.tag()
    const tagLength = reader.pos - start
    const value = reader.skip(wireType, number)
    const member = memberOf(message, number, registry)
    const content = member && contentOf(member, wireType, value, tagLength)
    if (member === undefined || content === undefined) {
      unknown.push(bytes.subarray(start, reader.pos))
      continue
    }
    if (member.oneof !== undefined) {
      const previous = chosen.get(member.oneof) ?? member
      if (previous !== member) members.delete(previous)
      chosen.set(member.oneof, member)
    }
    const occurrences = members.get(member)
    if (occurrences === undefined) members.set(member, [content])
    else occurrences.push(content)
  }
  return { members, unknown }
}

const readers = {
  [ScalarType.DOUBLE]: 'double',
  [ScalarType.FLOAT]: 'float',
  [ScalarType.INT64]: 'int64',
  [ScalarType.UINT64]: 'uint64',
  [ScalarType.INT32]: 'int32',
  [ScalarType.FIXED64]: 'fixed64',
  [ScalarType.FIXED32]: 'fixed32',
  [ScalarType.BOOL]: 'bool',
  [ScalarType.STRING]: 'bytes',
  [ScalarType.BYTES]: 'bytes',
  [ScalarType.UINT32]: 'uint32',
  [ScalarType.SFIXED32]: 'sfixed32',
  [ScalarType.SFIXED64]: 'sfixed64',
  [ScalarType.SINT32]: 'sint32',
  [ScalarType.SINT64]: 'sint64',
} as const

/** A scalar value. A string is still in UTF-8. */
export type Scalar = ReturnType<BinaryReader[(typeof readers)[ScalarType]]>

/** Zeros encode the default value of every scalar type. */
const zeros = new Uint8Array(8)

/** Returns the value of a singular scalar: its last occurrence, or else its default. */
export function lastScalar(type: ScalarType, occurrences: readonly Uint8Array[] = []): Scalar {
  return new BinaryReader(occurrences.at(-1) ?? zeros)[readers[type]]()
}

/** Yields the values of a repeated scalar, whether they are packed or not. */
export function* eachScalar(type: ScalarType, occurrences: readonly Uint8Array[]): Generator<Scalar> {
  for (const bytes of occurrences)
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) yield reader[readers[type]]()
}
