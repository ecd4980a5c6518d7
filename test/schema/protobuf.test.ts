/** Protobuf: text and descriptors, message indexes, and random schemas compared with the library protobufjs. */
import protobufjs from 'protobufjs'
import t from 'tap'
import { parseSchema } from '../../lib/schema/parse.ts'
import { knownSources, wellKnownFiles } from '../../lib/schema/protobuf/known-files.ts'
import { ProtobufSchema } from '../../lib/schema/protobuf/schema.ts'
import { assertThrows, containing } from '../support/assertions.ts'
import { chooseSeed, rounds, type Seeded, seeded } from '../support/seed.ts'
import { decoded, encoded, randomInteger, randomText } from './values.ts'

const proto3 = (body: string) => new ProtobufSchema(`syntax = "proto3"; ${body}`, [])

/** Returns a random message declaration, and a function that generates its values in Protobuf's JSON form. */
function generate(random: Seeded, name: string, depth: number): { text: string; sample: () => object } {
  const integer = (bits, isSigned) => () => {
    const value = isSigned ? randomInteger(random, bits) : BigInt.asUintN(bits, randomInteger(random, bits))
    return bits === 64 ? String(value) : Number(value)
  }
  const scalars: [string, () => unknown][] = [
    ...['int', 'sint', 'sfixed', 'uint', 'fixed'].flatMap((type, index) =>
      [32, 64].map((bits): [string, () => unknown] => [type + bits, integer(bits, index < 3)]),
    ),
    ['bool', () => random.below(2) === 0],
    ['float', () => random.below(1000) / 8],
    ['double', () => random.below(1e9) / 977],
    ['string', () => randomText(random)],
    ['bytes', () => Buffer.from(randomText(random)).toString('base64')],
    ['Color', () => ['RED', 'GREEN'][random.below(2)]],
  ]
  const fields = Array.from({ length: 1 + random.below(5) }, (_, index) => {
    const nested = depth > 0 && random.below(4) === 0 ? generate(random, `${name}N${index}`, depth - 1) : undefined
    const [type, value] = nested ? [`${name}N${index}`, nested.sample] : scalars[random.below(scalars.length)]
    const declaration = `field_${index} = ${1 + index * 300 + random.below(300)};`
    const some = () => Array.from({ length: random.below(3) }, value)
    const shapes: [string, () => unknown][] = [
      [`${type} ${declaration}`, value],
      [`optional ${type} ${declaration}`, value],
      [`oneof choice_${index} { ${type} ${declaration} }`, value],
      [`repeated ${type} ${declaration}`, some],
      [`map<string, ${type}> ${declaration}`, () => Object.fromEntries(some().map((item, key) => [`k${key}`, item]))],
    ]
    const [text, sample] = shapes[random.below(shapes.length)]
    return { text: `${nested?.text ?? ''} ${text}`, sample }
  })
  return {
    text: `message ${name} { ${fields.map(({ text }) => text).join(' ')} }`,
    sample: () => Object.fromEntries(fields.map(({ sample }, index) => [`field_${index}`, sample()])),
  }
}

t.test(
  'is interoperable with protobufjs for random schemas and values, even after the schema is converted to a descriptor and back',
  async (t) => {
    const random = seeded(chooseSeed())
    const failures: object[] = []
    for (let round = 0; round < rounds(150); round++) {
      const { text, sample } = generate(random, 'M', 2)
      const source = `syntax = "proto3"; package p; ${text} enum Color { RED = 0; GREEN = 1; }`
      const fromText = new ProtobufSchema(source, [])
      const own = new ProtobufSchema(fromText.print('serialized'), [])
      const library = protobufjs.parse(source, { keepCase: true }).root.lookupType('p.M')
      const json = JSON.stringify(sample())
      const theirs = Buffer.from(library.encode(library.fromObject(JSON.parse(json))).finish())
      const again = library.toObject(library.decode(encoded(own, json).subarray(1)), {
        longs: String,
        enums: String,
        bytes: String,
        defaults: true,
      })
      const expected = library.toObject(library.decode(theirs), {
        longs: String,
        enums: String,
        bytes: String,
        defaults: true,
      })
      const isSame =
        decoded(own, Buffer.concat([Buffer.of(0), theirs])) === json &&
        JSON.stringify(again) === JSON.stringify(expected)
      if (!isSame || own.print('canonical') !== fromText.print('canonical')) failures.push({ source, json })
    }
    t.strictSame(failures.slice(0, 3), [])
  },
)

const canonical = `syntax = "proto2";
package shop.orders;

import "confluent/meta.proto";
import public "google/protobuf/descriptor.proto";

option java_package = "com.shop";
option (unknown.setting).level = { a: -1 };

message Order {
  option deprecated = true;
  reserved 4, 8 to 10;
  reserved "old";
  required int64 id = 1 [default = -5, json_name = "ID", (confluent.field_meta) = { doc: "The id." tags: "PII" }];
  message Line {
    optional string sku = 1 [default = "é\\"\\n"];
    optional bytes raw = 2 [default = "\\000\\377"];
  }
  message Last {}
  map<string, Line> lines = 2;
  oneof payment {
    Kind kind = 3 [default = CARD];
    double cash = 5 [(shop.orders.unit) = "EUR"];
  }
  repeated int32 counts = 6 [packed = true];
  repeated group Note = 7 {
    optional string text = 1;
  }
  enum Kind {
    CARD = 1;
    BILL = -2 [deprecated = true];
  }
  extensions 100 to max;
}

extend google.protobuf.FieldOptions {
  optional string unit = 50000;
}

service Orders {
  rpc Watch (Order.Line) returns (stream Order);
}
`

t.test('prints every kind of declaration unchanged, from text and from a descriptor', async (t) => {
  const spelled = canonical
    .replace('map<string, Line>', '/* comment */ map < string , .shop.orders.Order.Line >')
    .replace('(shop.orders.unit)', '(unit)')
    .replaceAll('\n', ' // comment\r\n')
  const schema = new ProtobufSchema(`\uFEFF${spelled}`, [])
  t.equal(schema.print('canonical'), canonical)
  t.equal(new ProtobufSchema(schema.print('serialized'), []).print('canonical'), canonical)
})

t.test('normalizes the order of fields and writes type names in full', async (t) => {
  t.equal(
    proto3('message M { M b = 2; int32 a = 1; }').print('normalized'),
    'syntax = "proto3";\n\nmessage M {\n  int32 a = 1;\n  .M b = 2;\n}\n',
  )
})

t.test('writes and reads message indexes, which count the declared messages', async (t) => {
  const schema = proto3(
    'message A { int32 a = 1; } message B { message C { int32 c = 1; } map<int32, int32> m = 1; message D { int32 d = 1; } }',
  )
  const cases = [
    ['A', '{"a":1}', '000801'],
    ['B', '{"m":{}}', '0202'],
    ['C', '{"c":1}', '0402000801'],
    ['B.D', '{"d":1}', '0402020801'],
  ]
  for (const [message, json, hex] of cases)
    t.strictSame(
      [encoded(schema, json, message).toString('hex'), decoded(schema, Buffer.from(hex, 'hex'))],
      [hex, json],
    )
  t.equal(decoded(schema, Buffer.from('0807', 'hex')), '{"a":7}', 'a record without indexes has the first message')
  assertThrows(t, () => decoded(schema, Buffer.from('0208', 'hex')), {
    name: 'ValueError',
    message: containing('message indexes'),
  })
})

t.test('imports the well-known types without references, and preserves their values exactly', async (t) => {
  const imports = [...wellKnownFiles.keys(), ...knownSources.keys()].map((path) => `import "${path}";`).join('')
  const schema = proto3(
    `${imports} message M { google.protobuf.Timestamp at = 1; confluent.type.Decimal price = 2; int64 id = 3; }`,
  )
  t.equal(
    decoded(
      schema,
      encoded(schema, '{"at":"2026-01-31T12:00:00.123456789Z","price":12345678901234567.89,"id":9007199254740993}'),
    ),
    '{"at":"2026-01-31T12:00:00.123456789Z","price":"12345678901234567.89","id":"9007199254740993"}',
  )
})

t.test('explains why a schema is invalid', async (t) => {
  for (const [text, message] of [
    ['message M {\n int32 a = 1\n}', 'Line 3: expected ";", but found "}".'],
    ['message M { int32 a = 1; int32 b = 1; }', 'Line 1: the field number 1 is used twice in "M".'],
    ['message M { Money a = 1; }', '"M.a" has the unknown type "Money". Define the type, or import its file.'],
    ['import "money.proto";', containing('The import "money.proto" cannot be resolved.')],
    ['bm90IGEgZGVzY3JpcHRvcg==', containing('The schema is not valid Protobuf')],
  ] as const)
    assertThrows(t, () => parseSchema('PROTOBUF', text), { name: 'SchemaError', message })
})

t.test('gives a message after a map the index that it has in the registered schema', async (t) => {
  const events = 'message Created { string name = 1; } message Deleted { string reason = 1; }'
  const entry = 'message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }'
  const second = Buffer.from('0400020a0178', 'hex')
  const stored = (schema) => new ProtobufSchema(schema.print('canonical'), [])
  const declared = stored(proto3(`message Event { repeated LabelsEntry labels = 1; ${entry} ${events} }`))
  t.equal(decoded(declared, second), '{"name":"x"}')
  t.equal(decoded(stored(new ProtobufSchema(declared.print('serialized'), [])), second), '{"name":"x"}')
  const short = proto3(`message Event { map<string, string> labels = 1; ${events} }`)
  t.strictSame([decoded(short, second), decoded(stored(short), second)], ['{"reason":"x"}', '{"reason":"x"}'])
  const ofVersion02 = new ProtobufSchema(
    'syntax = "proto3";\n\nmessage Event {\n  map<string, string> labels = 1;\n  message Created {\n    string name = 1;\n  }\n  message Deleted {\n    string reason = 1;\n  }\n}\n',
    [],
  )
  t.equal(decoded(ofVersion02, second), '{"name":"x"}', 'a text that version 0.2 stored keeps its indexes')
  t.equal(ofVersion02.print('canonical'), declared.print('canonical'), 'generated code still finds that text')
})

t.test('shows every field of a record, even one that has no standard JSON form', async (t) => {
  const schema = parseSchema(
    'PROTOBUF',
    `import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto";
    message M {
      optional google.protobuf.Any any = 1; optional google.protobuf.Timestamp at = 2; optional float price = 3;
      optional group G = 4 { optional int32 a = 1; } optional M merged = 5; oneof o { int32 x = 6; int32 y = 7; }
      map<int32, M> map = 8; extensions 100 to 199;
    }
    extend M { optional string note = 100; }`,
  )
  for (const [hex, json] of [
    ['0a090a03782f5912020805', '{"any":{"@type":"x/Y","@bytes":"CAU="}}'],
    ['0a090a03782f4d12023005', '{"any":{"@type":"x/M","x":5}}'],
    ['12070880d095ffbc31', '{"at":{"seconds":"1700000000000","nanos":0}}'],
    ['1d85eb9f41', '{"price":19.99}'],
    ['23080124', '{"g":{"a":1}}'],
    ['2a0230012a051d0000803f', '{"merged":{"price":1,"x":1}}'],
    ['30013802', '{"y":2}'],
    ['420608011202300142020801', '{"map":{"1":{}}}'],
    ['a2060467696674', '{"[note]":"gift"}'],
    ['30017805', '{"x":1,"@unknown":"eAU="}'],
  ])
    t.equal(decoded(schema, Buffer.from(`00${hex}`, 'hex')).replaceAll(/,"map":\{\}|"map":\{\},?/g, ''), json)
  assertThrows(t, () => decoded(schema, Buffer.from('000a09', 'hex')), { name: 'ValueError' })
})

t.test('rejects changes that lose data, and accepts changes that do not', async (t) => {
  const sides = { reader: 'new', writer: 'old', isReaderNew: true, isLenient: false }
  const file = (syntax, fields) => new ProtobufSchema(`${syntax}; message M { ${fields} } message P {}`, [])
  const [proto, edition] = ['syntax = "proto3"', 'edition = "2023"']
  for (const [syntax, old, next, errors] of [
    [proto, 'oneof a { int32 x = 1; } oneof b { int32 y = 2; }', 'oneof a { int32 x = 1; int32 y = 2; }', 1],
    [proto, 'oneof a { int32 x = 1; int32 y = 2; }', 'oneof b { int32 x = 1; }', 1],
    [proto, 'oneof a { int32 x = 1; int32 y = 2; }', 'oneof a { int32 x = 1; } int32 y = 2;', 0],
    [proto, 'oneof _x { optional int32 x = 1; }', 'optional int32 x = 1;', 0],
    [edition, 'P p = 1;', 'P p = 1 [features.message_encoding = DELIMITED];', 1],
    [edition, '', 'int32 x = 1 [features.field_presence = LEGACY_REQUIRED];', 1],
  ] as const)
    t.equal(file(syntax, next).compareWithWriter(file(syntax, old), sides).length, errors, `${old} -> ${next}`)
})
