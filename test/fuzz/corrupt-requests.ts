/**
 * Generates structurally invalid requests. One or two fields of a valid request get a value that the schema forbids or
 * that no client sends. The enclosing lengths stay valid, so that the request is decoded as far as possible.
 */
import { type ApiSchema, type Field, type Fields, type FieldType, inRange } from '../../lib/protocol/schema.ts'
import { Writer } from '../../lib/protocol/writer.ts'
import type { Seeded } from '../support/seed.ts'
import { corruptRecords } from './corrupt-batch.ts'
import { type ExistingTopics, validRequest } from './valid-requests.ts'

const notUtf8 = Buffer.from('ff00c328e28228', 'hex')
const integers = {
  bool: 1,
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  uint32: 4,
  int64: 8,
  bits64: 8,
  float64: 8,
} as const
/** Timeouts are not corrupted, because an extreme value would only block the connection. */
const waits = /wait|timeout|ms$/i

/** Encodes a request and corrupts the fields whose index is in `corrupt`. `fieldCount` counts the fields written. */
class CorruptingWriter {
  readonly out = new Writer()
  fieldCount = 0
  readonly #version: number
  readonly #corrupt: ReadonlySet<number>
  readonly #random: Seeded

  constructor(version: number, corrupt: ReadonlySet<number>, random: Seeded) {
    this.#version = version
    this.#corrupt = corrupt
    this.#random = random
  }

  struct(fields: Fields, value: Readonly<Record<string, unknown>>, flexible: boolean): void {
    const present = Object.entries(fields).filter(([, field]) => inRange(field.versions, this.#version))
    const isTagged = (field: Field): boolean =>
      flexible && field.tag !== undefined && inRange(field.tagged, this.#version)
    for (const [name, field] of present) if (!isTagged(field)) this.#field(name, field, value[name], flexible)
    if (!flexible) return
    const tagged = present.filter(([, field]) => isTagged(field)).sort(([, a], [, b]) => (a.tag ?? 0) - (b.tag ?? 0))
    const random = this.#random
    const extra = this.#isCorrupt() ? [random.below(3), 0x7fffffff].slice(random.below(2)) : []
    this.out.uvarint(tagged.length + extra.length)
    for (const [name, field] of tagged) {
      const inner = new CorruptingWriter(this.#version, new Set(), random)
      inner.#field(name, field, value[name], flexible)
      const bytes = Buffer.concat(inner.out.finish())
      this.out.uvarint(field.tag ?? 0)
      this.out.uvarint(bytes.length)
      this.out.raw(bytes)
    }
    for (const tag of extra) {
      const bytes = random.bytes(random.below(9))
      this.out.uvarint(tag)
      this.out.uvarint(bytes.length)
      this.out.raw(bytes)
    }
  }

  #isCorrupt(): boolean {
    return this.#corrupt.has(this.fieldCount++)
  }

  #field(name: string, field: Field, value: unknown, flexible: boolean): void {
    const isFlexible = flexible && !field.inflexible
    this.#type(
      name,
      field.type,
      value === undefined ? field.fallback : value,
      isFlexible,
      inRange(field.nullable, this.#version),
    )
  }

  #type(name: string, type: FieldType, value: unknown, flexible: boolean, nullable: boolean): void {
    const { out } = this
    const random = this.#random
    const corrupt = this.#isCorrupt()
    switch (type.kind) {
      case 'string': {
        const text = value === null ? null : Buffer.from(value as string)
        return this.#sized(
          corrupt ? random.pick([null, notUtf8, Buffer.alloc(0), Buffer.alloc(32_767, 'x'), Buffer.alloc(3)]) : text,
          flexible,
          true,
        )
      }
      case 'bytes':
        return this.#sized(
          corrupt ? random.pick([null, notUtf8, Buffer.alloc(0), subscription(random)]) : (value as Buffer | null),
          flexible,
          false,
        )
      case 'records':
        return this.#sized(random.below(20) === 0 ? null : corruptRecords(random), flexible, false)
      case 'array': {
        const values = (value ?? []) as readonly unknown[]
        const count = corrupt
          ? random.pick([-2, -1, 0, values.length - 1, values.length + 1, 0x7ffffffe])
          : value === null
            ? -1
            : values.length
        out.length(Math.max(count, flexible ? -1 : -2), flexible, false)
        for (const element of values) this.#type(name, type.element, element, flexible, false)
        return
      }
      case 'struct':
        if (nullable) out.int8(value === null ? -1 : corrupt ? random.pick([0, 2, 127]) : 1)
        if (value !== null) this.struct(type.fields, (value ?? {}) as Record<string, unknown>, flexible)
        return
      case 'uuid':
        return out.raw(corrupt ? random.bytes(16) : Buffer.from((value as string) ?? '', 'base64url').subarray(0, 16))
      default: {
        if (!corrupt || waits.test(name)) return out[type.kind](value as never)
        const bytes = Buffer.alloc(integers[type.kind], random.pick([0, 0xff]))
        if (random.below(2) === 0) bytes[0] = random.pick([0x7f, 0x80])
        return out.raw(bytes)
      }
    }
  }

  #sized(bytes: Buffer | null, flexible: boolean, short: boolean): void {
    this.out.length(bytes === null ? -1 : bytes.length, flexible, short)
    if (bytes !== null) this.out.raw(bytes)
  }
}

/** Generates a consumer protocol subscription with invalid counts. */
function subscription(random: Seeded): Buffer {
  const bytes = Buffer.concat([
    Buffer.from([0, random.below(5)]),
    random.bytes(4),
    Buffer.from('0002666f', 'hex'),
    random.bytes(9),
  ])
  bytes.writeInt32BE(random.pick([0, 1, 2, -1, 0x7fffffff]), 2)
  return bytes
}

/** Replaces the name of the offsets topic, because changing or deleting it would affect the healthy client too. */
function withoutGroupTopic(value: unknown): unknown {
  if (value === '__consumer_offsets') return 'not-there'
  if (Array.isArray(value)) return value.map(withoutGroupTopic)
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, child]) => [name, withoutGroupTopic(child)]))
}

/** Generates a corrupt request frame, including its length prefix. */
export function corruptFrame(api: ApiSchema, version: number, existing: ExistingTopics, random: Seeded): Buffer {
  const value = withoutGroupTopic(validRequest(api, version, existing, random)) as Record<string, unknown>
  const flexible = inRange(api.request.flexible, version)
  const write = (corrupt: ReadonlySet<number>): CorruptingWriter => {
    const writer = new CorruptingWriter(version, corrupt, random)
    writer.struct(api.request.fields, value, flexible)
    return writer
  }
  const { fieldCount } = write(new Set())
  const corrupt = new Set(Array.from({ length: random.below(3) }, () => random.below(Math.max(fieldCount, 1))))
  const header = new Writer()
  header.int16(api.key)
  header.int16(version)
  header.int32(0)
  header.string('fuzz', false)
  if (flexible) header.uvarint(0)
  const after = random.below(20) === 0 ? random.bytes(random.below(9) + 1) : Buffer.alloc(0)
  const body = Buffer.concat([...header.finish(), ...write(corrupt).out.finish(), after])
  const length = Buffer.alloc(4)
  length.writeInt32BE(body.length)
  return Buffer.concat([length, body])
}
