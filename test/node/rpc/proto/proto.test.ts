/** Tests that the files in docs/proto are current, and that protobufjs needs nothing else to speak the protocol. */
import { deepStrictEqual } from 'node:assert'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import protobuf from 'protobufjs'
import t from 'tap'
import { messageCodec } from '../../../../lib/node/rpc/message-codec.ts'
import { chooseSeed, rounds, seeded } from '../../../support/seed.ts'
import { protoFiles } from './files.ts'
import { fieldsOf, protoText } from './text.ts'

const seed = chooseSeed()
const random = seeded(seed)

/** The first value of each type is its default. */
const scalars = {
  string: ['', 'orders', 'größe ✓'],
  bool: [false, true],
  uint32: [0, 1, 300, 2 ** 32 - 1],
  sint32: [0, -1, 300, -(2 ** 31)],
  uint64: [0, 1, 2 ** 32, 2 ** 53 - 1],
  sint64: [0, -1, 2 ** 31, 1 - 2 ** 53],
  double: [0, -1.5, 1e300],
}

/** Returns a random value twice: as Samsa represents it, and as protobufjs does. */
function sample(shape) {
  if (shape.kind === 'codes') return random.pick(Object.entries(shape.codes))
  if (shape.kind === 'list') {
    const items = Array.from({ length: random.below(3) }, () => sample(shape.of.shape))
    return [0, 1].map((side) => items.map((item) => item[side]))
  }
  if (shape.kind === 'oneOf') {
    const [member, [, type]] = random.pick(Object.entries(shape.members))
    const [own, theirs] = sample(type.shape)
    return [{ [shape.tag]: member, ...own }, { [member]: theirs }]
  }
  return shape.kind === 'message'
    ? sampleMessage(shape)
    : Array(2).fill(random.pick(shape.words ?? scalars[shape.kind]))
}

function sampleMessage(shape) {
  const [own, theirs] = [{}, {}]
  for (const [name, field] of fieldsOf(shape)) {
    const type = 'shape' in field ? field : field[1]
    const [value, other] = type.isOptional && random.below(3) === 0 ? [type.absent] : sample(type.shape)
    const isDefault = !type.isOptional && (other.length === 0 || other === scalars[type.shape.kind]?.[0])
    own[name] = value
    if (other !== undefined && !isDefault) Object.assign(theirs, 'shape' in field ? other : { [name]: other })
  }
  return [own, theirs]
}

/** Lists the number and type of every field and enum value. */
function numbersIn({ fullName, fieldsArray = [], values = {}, nestedArray = [] }) {
  return [
    ...fieldsArray.map((field) => `${field.fullName}: ${field.type}${field.repeated ? '[]' : ''} = ${field.id}`),
    ...Object.entries(values).map(([name, number]) => `${fullName}.${name} = ${number}`),
    ...nestedArray.flatMap(numbersIn),
  ]
}

for (const file of protoFiles) {
  const path = `docs/proto/${file.name}.proto`

  t.test(`${path} is up to date, and no field has changed`, async (t) => {
    const [stored, current] = [existsSync(path) ? readFileSync(path, 'utf8') : '', protoText(file)]
    const [before, now] = [stored, current].map((text) => numbersIn(protobuf.parse(text).root))
    const changed = before.filter((line) => !now.includes(line))
    t.strictSame(changed, [], 'earlier releases need these fields; if you have only renamed them, delete the file')
    if (process.env['UPDATE'] === '1' && changed.length === 0) writeFileSync(path, current)
    else t.equal(stored, current, 'rewrite it with: npm run generate')
  })

  t.test(`protobufjs reads and writes the same bytes with ${path}`, async (t) => {
    const { root } = protobuf.parse(readFileSync(path, 'utf8'))
    for (const [name, type] of file.roots) {
      const [codec, parsed] = [messageCodec(type), root.lookupType(`samsa.${file.name}.${name}`)]
      const compare = () => {
        for (let round = 0; round < rounds(500); round++) {
          const [own, theirs] = sample(type.shape)
          const bytes = Buffer.from(codec.encode(own))
          deepStrictEqual(Buffer.from(parsed.encode(theirs).finish()), bytes)
          deepStrictEqual(parsed.toObject(parsed.decode(bytes), { longs: Number }), theirs)
          deepStrictEqual(codec.decode(bytes), own)
        }
      }
      t.doesNotThrow(compare, name, { repeat: `SEED=${seed}` })
    }
  })
}
