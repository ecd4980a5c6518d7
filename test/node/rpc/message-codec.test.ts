/** Table-driven codecs write and read the same bytes as protobufjs with the same fields. */
import protobuf from 'protobufjs'
import t from 'tap'
import {
  bool,
  boxedList,
  checked,
  codeOf,
  double,
  type Fields,
  list,
  message,
  nullable,
  oneOf,
  optional,
  type Shape,
  sint32,
  sint64,
  text,
  type Type,
  uint32,
  uint64,
  wordOf,
} from '../../../lib/common/message.ts'
import { messageCodec } from '../../../lib/node/rpc/message-codec.ts'
import { assertThrows } from '../../support/assertions.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'

const seed = chooseSeed()

const scalars = [text, bool, uint32, sint32, uint64, sint64, double]

function randomFields(random: Seeded, depth: number): Fields {
  const numbers = new Set(Array.from({ length: random.below(6) }, () => 1 + random.below(40)))
  return Object.fromEntries(
    Array.from(numbers, (number) => {
      const plain = depth > 0 && random.below(3) === 0 ? message(randomFields(random, depth - 1)) : random.pick(scalars)
      const type = random.pick([(one: Type) => one, optional, list])(plain)
      return [`f${number}`, [number, type] as const]
    }),
  )
}

function randomValue({ shape, isOptional }: Type, random: Seeded): unknown {
  if (isOptional && random.below(2) === 0) return undefined
  switch (shape.kind) {
    case 'string':
      return random.pick(['', 'a', 'ü€𝄞', 'x'.repeat(200)])
    case 'bool':
      return random.below(2) === 0
    case 'uint32':
      return random.pick([0, 1, 127, 128, 2 ** 32 - 1])
    case 'sint32':
      return random.pick([0, -1, 63, -2147483648, 2147483647])
    case 'uint64':
      return random.pick([0, 128, 2 ** 28 - 1, 2 ** 28, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER])
    case 'sint64':
      return random.pick([
        0,
        -1,
        -(2 ** 27),
        2 ** 27,
        -(2 ** 31),
        2 ** 31 - 1,
        2 ** 31,
        -(2 ** 40),
        Number.MAX_SAFE_INTEGER,
      ])
    case 'double':
      return random.pick([0, -0.5, 1e300])
    case 'list':
      return Array.from({ length: random.below(4) }, () => randomValue(shape.of, random))
    case 'message':
      return Object.fromEntries(
        Object.entries(shape.fields).map(([name, field]) => [name, randomValue((field as [number, Type])[1], random)]),
      )
    default:
      throw new Error(shape.kind)
  }
}

/** The same message as a .proto definition. */
function protoOf(shape: Shape, name: string): string {
  if (shape.kind !== 'message') throw new Error(shape.kind)
  const fields = Object.entries(shape.fields).map(([field, entry]) => {
    const [number, { shape: own, isOptional }] = entry as [number, Type]
    const one = own.kind === 'list' ? own.of.shape : own
    const rule = own.kind === 'list' ? 'repeated' : isOptional ? 'optional' : ''
    return one.kind === 'message'
      ? `${protoOf(one, `M${field}`)} ${rule} M${field} ${field} = ${number};`
      : `${rule} ${one.kind} ${field} = ${number};`
  })
  return `message ${name} { ${fields.join('\n')} }`
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

t.test('random messages encode to the same bytes as with protobufjs', async (t) => {
  const random = seeded(seed)
  for (let round = 0; round < 200; round++) {
    const type = message(randomFields(random, 2))
    const { root } = protobuf.parse(`syntax = "proto3"; ${protoOf(type.shape, 'M')}`)
    const other = root.lookupType('M')
    const codec = messageCodec(type)
    for (let i = 0; i < 5; i++) {
      const value = randomValue(type, random) as never
      const bytes = codec.encode(value)
      t.strictSame(codec.decode(bytes), value)
      t.equal(hex(bytes), hex(other.encode(JSON.parse(JSON.stringify(value)) as object).finish()))
    }
  }
})

t.test('the codec handles omitted fields, wrapped values and enum codes, and rejects invalid input', async (t) => {
  const type = message({
    word: [1, wordOf('on', 'off')],
    code: [2, codeOf({ red: 1, green: 2 })],
    maybeCode: [3, optional(codeOf({ red: 1 }))],
    ids: [4, nullable(boxedList(sint32))],
    port: [5, checked(uint32, (port) => (port < 65536 ? undefined : `port ${port}`))],
    body: optional(oneOf('kind', { ping: [10, message({})], say: [11, message({ words: [1, list(text)] })] })),
  })
  const codec = messageCodec(type)
  const plain = { word: 'on', code: 'green', maybeCode: undefined, ids: null, port: 0, body: undefined } as const
  t.strictSame(codec.decode(codec.encode(plain)), plain)
  const full = { ...plain, maybeCode: 'red', ids: [], port: 9092, body: { kind: 'say', words: ['a', ''] } } as const
  t.strictSame(codec.decode(codec.encode(full)), full)

  const refuses = (bytes: Uint8Array | string, why: RegExp): void =>
    void assertThrows(t, () => codec.decode(Buffer.from(bytes as string, 'hex')), {
      name: 'MalformedMessageError',
      message: why,
    })
  const sound = hex(codec.encode(plain))
  refuses('', /word is missing/)
  refuses(hex(codec.encode({ ...plain, port: 65536 })), /port 65536/)
  refuses(hex(codec.encode({ ...plain, word: 'or' as 'on' })), /one of on, off/)
  refuses(`${sound}1009`, /unknown code 9/)
  t.equal(
    codec.decode(Buffer.from(`${sound}1809`, 'hex')).maybeCode,
    undefined,
    'an unknown enum code in an optional field',
  )
  refuses(`${sound}5a050a`, /longer than its message/)
  refuses(`${sound}5a020a05`, /invalid protobuf/)
  refuses(`${sound}5a020a056161616161`, /longer than its message/)

  const later = Buffer.from(`${sound}a20600`, 'hex')
  t.strictSame(codec.decode(later), plain, 'a field of a later release is ignored')
  assertThrows(t, () => messageCodec(type, 'refuse').decode(later), { message: /unknown field 100/ })
})

t.test('decodes repeated numbers that are not packed', async (t) => {
  t.strictSame(messageCodec(message({ ids: [1, list(uint32)] })).decode(Buffer.from('080108020a020304', 'hex')), {
    ids: [1, 2, 3, 4],
  })
})

t.test('a lone surrogate is written as a replacement character, so that the message stays readable', (t) => {
  const codec = messageCodec(message({ name: [1, text], names: [2, list(text)] }), 'ignore')
  const decoded = codec.decode(codec.encode({ name: 'a\ud83d', names: ['\ude00b😀'] }))
  t.strictSame(decoded, { name: 'a\ufffd', names: ['\ufffdb😀'] })
  t.end()
})
