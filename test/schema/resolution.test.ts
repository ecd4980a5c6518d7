/** Compares the resolution of generated compatible schema changes with avsc and protobufjs. */
import avsc from 'avsc'
import protobuf from 'protobufjs'
import t from 'tap'
import { JsonOutput } from '../../lib/schema/json-output.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../support/seed.ts'
import { encoded, randomText } from './values.ts'

function resolved(writer, reader, bytes: Buffer, keepsWritten = false) {
  const output = new JsonOutput()
  writer.decode(bytes, 0, output, { schema: reader, keepsWritten })
  return JSON.parse(output.take().toString())
}

/** Returns a writer's type, a reader's type and a value. */
function avroChange(random: Seeded, name: string, depth: number) {
  const choices = [
    () => ['int', random.pick(['int', 'long', 'float', 'double', ['null', 'long']]), random.below(2000) - 1000],
    () => ['float', 'double', random.below(1000) / 10],
    () => [['null', 'string'], ['string', 'int', 'null'], random.pick([null, randomText(random)])],
    () => ['string', 'bytes', randomText(random)],
    () => ['bytes', 'string', Buffer.from(randomText(random))],
    () => [
      { type: 'enum', name, symbols: ['A', 'B', 'C'] },
      { type: 'enum', name, symbols: ['C', 'D', 'A'], default: 'D' },
      random.pick(['A', 'B', 'C']),
    ],
    () => avroRecord(random, name, depth + 1),
    () => {
      const [writer, reader, value] = avroChange(random, name, depth + 1)
      return random.below(2) === 0
        ? [{ type: 'array', items: writer }, { type: 'array', items: reader }, [value, value]]
        : [{ type: 'map', values: writer }, { type: 'map', values: reader }, { key: value }]
    },
  ]
  return random.pick(depth > 2 ? choices.slice(0, -2) : choices)()
}

const avroDefaults = [
  ['string', 'EUR'],
  [['null', 'int'], null],
  ['bytes', '\u00ff\u0000'],
  [{ type: 'array', items: 'double' }, [1.5]],
]

function avroRecord(random: Seeded, name: string, depth: number) {
  const [written, read, value] = [[], [], {}]
  for (let index = random.below(5); index >= 0; index--) {
    const [field, change] = [`f${index}`, random.pick(['keep', 'keep', 'rename', 'remove', 'add'])]
    const [[writer, reader, own], [type, standard]] = [
      avroChange(random, name + index, depth),
      random.pick(avroDefaults),
    ]
    if (change !== 'add') written.push({ name: field, type: writer })
    value[field] = own
    const after = { keep: {}, rename: { name: `g${index}`, aliases: [field] }, add: { type, default: standard } }[
      change
    ]
    if (after !== undefined) read.splice(random.below(read.length + 1), 0, { name: field, type: reader, ...after })
  }
  const renamed = random.pick([{}, { name: `New${name}`, aliases: [name] }])
  return [{ type: 'record', name, fields: written }, { type: 'record', name, fields: read, ...renamed }, value]
}

function avroRound(random: Seeded) {
  const [writer, reader, value] = avroRecord(random, 'R', 0)
  const [from, to] = [avsc.Type.forSchema(writer), avsc.Type.forSchema(reader)]
  const bytes = from.toBuffer(value)
  const expected = JSON.stringify(to.fromBuffer(bytes, to.createResolver(from)), (_, part) =>
    part?.type === 'Buffer' ? Buffer.from(part.data).toString('base64') : part,
  )
  return [
    resolved(parseSchema('AVRO', JSON.stringify(writer)), parseSchema('AVRO', JSON.stringify(reader)), bytes),
    JSON.parse(expected),
  ]
}

function protobufRound(random: Seeded) {
  const texts = ['enum E { A = 0; B = 1; C = 2; }', 'enum E { A = 0; RENAMED = 1; }']
  let value
  for (const name of ['Inner', 'Outer']) {
    const [written, read, own] = [[], [], {}]
    for (let number = 1; number < 7; number++) {
      const [writer, reader, content] = random.pick([
        ['int32', random.pick(['int32', 'int64', 'bool']), random.below(3) * 500],
        ['sint64', 'sint32', -random.below(100)],
        ['string', random.pick(['string', 'bytes']), randomText(random)],
        ['string', 'repeated string', 'one'],
        ['repeated int32', 'repeated int64', [1, -2]],
        ['E', 'E', random.below(3)],
        ...(value === undefined
          ? []
          : [
              ['repeated Inner', 'repeated Inner', [value]],
              ['map<string, Inner>', 'map<string, Inner>', { key: value }],
            ]),
      ])
      const change = random.pick(['keep', 'keep', 'rename', 'remove', 'add'])
      if (change !== 'add') written.push(`${writer as string} f${number} = ${number};`)
      if (change !== 'remove')
        read.unshift(`${reader as string} ${change === 'rename' ? 'g' : 'f'}${number} = ${number};`)
      own[`f${number}`] = content
    }
    for (const [index, fields] of [written, read].entries())
      texts[index] = `message ${name} { ${fields.join(' ')} } ${texts[index]}`
    value = own
  }
  const files = texts.map((text) => `syntax = "proto3"; ${text}`)
  const [from, to] = files.map((text) => protobuf.parse(text).root.lookupType('Outer'))
  const bytes = from.encode(value).finish()
  const expected = to.toObject(to.decode(bytes), { defaults: true, longs: String, enums: String, bytes: String })
  const [writer, reader] = files.map((text) => parseSchema('PROTOBUF', text))
  return [resolved(writer, reader, Buffer.from([0, ...bytes])), JSON.parse(JSON.stringify(expected))]
}

for (const round of [avroRound, protobufRound])
  t.test(`resolves values as the reference library does (${round.name})`, async (t) => {
    for (let seed = chooseSeed(), last = seed + rounds(60); seed < last; seed++)
      t.strictSame(...round(seeded(seed)), repeatRoundCommand(seed))
  })

t.test('a query also sees the fields, symbols and digits that its reader lacks', async (t) => {
  const record = (...fields) => JSON.stringify({ type: 'record', name: 'R', fields })
  const kind = (...symbols) => ({ name: 'kind', type: { type: 'enum', name: 'E', symbols, default: 'A' } })
  for (const [type, written, read, n] of [
    [
      'AVRO',
      record({ name: 'old', type: 'int' }, { name: 'n', type: 'long' }, kind('A', 'B')),
      record({ name: 'n', type: 'float' }, kind('A')),
      5_000_000_001,
    ],
    [
      'PROTOBUF',
      'syntax = "proto3"; message M { int32 old = 1; int64 n = 2; E kind = 3; } enum E { A = 0; B = 1; }',
      'syntax = "proto3"; message M { int32 n = 2; E kind = 3; } enum E { A = 0; }',
      '5000000001',
    ],
  ]) {
    const [writer, value] = [parseSchema(type, written), { old: 1, n, kind: 'B' }]
    t.strictSame(resolved(writer, parseSchema(type, read), encoded(writer, JSON.stringify(value)), true), value)
  }
})
