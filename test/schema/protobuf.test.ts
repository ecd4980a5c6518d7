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
      const own = new ProtobufSchema(fromText.serialized(), [])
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
      if (!isSame || own.canonicalText() !== fromText.canonicalText()) failures.push({ source, json })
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
  map<string, Line> lines = 2;
  oneof payment {
    Kind kind = 3 [default = CARD];
    double cash = 5 [(shop.orders.unit) = "EUR"];
  }
  repeated int32 counts = 6 [packed = true];
  message Last {}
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
  t.equal(schema.canonicalText(), canonical)
  t.equal(new ProtobufSchema(schema.serialized(), []).canonicalText(), canonical)
})

t.test('normalizes the order of fields and writes type names in full', async (t) => {
  t.equal(
    proto3('message M { M b = 2; int32 a = 1; }').normalizedText(),
    'syntax = "proto3";\n\nmessage M {\n  int32 a = 1;\n  .M b = 2;\n}\n',
  )
})

t.test('writes and reads message indexes, which include the implicit entry messages of map fields', async (t) => {
  const schema = proto3(
    'message A { int32 a = 1; } message B { message C { int32 c = 1; } map<int32, int32> m = 1; message D { int32 d = 1; } }',
  )
  const cases = [
    ['A', '{"a":1}', '000801'],
    ['B', '{"m":{}}', '0202'],
    ['C', '{"c":1}', '0402000801'],
    ['B.D', '{"d":1}', '0402040801'],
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
