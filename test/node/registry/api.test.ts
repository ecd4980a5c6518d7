/** The REST API of the schema registry, evaluated without a broker. */
import { createHash } from 'node:crypto'
import { create, fromBinary, toBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { seeded } from '../../support/seed.ts'
import { avro, foreignRecord, inTurn, MemoryRegistry, optional } from './support.ts'

const protobuf = { schemaType: 'PROTOBUF' }
const moneyText = 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }'
const orderText = 'syntax = "proto3"; package shop; import "a/money.proto"; message Order { Money total = 1; }'
const moneyReference = { references: [{ name: 'a/money.proto', subject: 'a/money.proto', version: 1 }] }
const orderDescriptor = Buffer.from(
  toBinary(
    FileDescriptorProtoSchema,
    create(FileDescriptorProtoSchema, {
      name: 'order.proto',
      syntax: 'proto3',
      package: 'shop',
      dependency: ['a/money.proto'],
      messageType: [
        { name: 'Order', field: [{ name: 'total', number: 1, label: 1, type: 11, typeName: '.shop.Money' }] },
      ],
    }),
  ),
).toString('base64')

async function withOrder(): Promise<MemoryRegistry> {
  const registry = new MemoryRegistry()
  await registry.register('a/money.proto', moneyText, protobuf)
  await registry.register('orders', orderDescriptor, { ...protobuf, ...moneyReference })
  return registry
}

t.test(
  'assigns the same id to a schema in all subjects, and responds with the same fields as Confluent Schema Registry',
  async (t) => {
    const registry = new MemoryRegistry()
    const schema = avro('a')
    const guid = createHash('md5')
      .update(schema)
      .digest('hex')
      .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
    t.strictSame(await registry.ask('POST /subjects/a/versions', { schema }), {
      id: 1,
      version: 1,
      guid,
      schemaType: 'AVRO',
      schema,
    })
    t.strictSame(
      [
        await registry.register('b', schema),
        await registry.register('a', avro('a', optional('b'))),
        await registry.register('a', schema),
      ],
      [1, 2, 1],
    )
    t.strictSame(await registry.ask('GET /subjects/a/versions/'), [1, 2])
    t.strictSame(await registry.ask('POST /subjects/b', { schema }), {
      subject: 'b',
      version: 1,
      id: 1,
      guid,
      schemaType: 'AVRO',
      schema,
    })
    t.strictSame(await registry.ask('GET /schemas/ids/1'), { schemaType: 'AVRO', schema })
    t.strictSame(await registry.ask(`GET /schemas/guids/${guid}`), { schemaType: 'AVRO', schema })
    t.strictSame(await registry.ask('GET /schemas/ids/1/versions'), [
      { subject: 'a', version: 1 },
      { subject: 'b', version: 1 },
    ])
    t.strictSame(
      (await registry.ask('GET /schemas?latestOnly=True')).map(({ id }) => id),
      [2, 1],
    )
    t.strictSame(
      [await registry.ask('GET /subjects?offset=1&limit=-1'), await registry.ask('GET /subjects?limit=1')],
      [['b'], ['a']],
    )
    t.equal(await registry.text('GET /subjects/a/versions/1/schema'), schema)
    t.strictSame(registry.log[0], {
      key: '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}',
      value: JSON.stringify({ subject: 'a', version: 1, id: 1, guid, schema, deleted: false }),
    })
  },
)

t.test('responds to an unknown route with the usual error body', async (t) => {
  t.strictSame(await new MemoryRegistry().ask('GET /associations/resources/-/orders'), {
    error_code: 404,
    message: 'There is no route GET /associations/resources/-/orders.',
  })
})

t.test(
  'accepts a Protobuf descriptor with references, stores it as text, and finds the same id for both forms',
  async (t) => {
    const registry = await withOrder()
    t.equal(
      await registry.text('GET /schemas/ids/2/schema'),
      'syntax = "proto3";\npackage shop;\n\nimport "a/money.proto";\n\nmessage Order {\n  Money total = 1;\n}\n',
    )
    t.equal(await registry.register('another', orderText, { ...protobuf, ...moneyReference }), 2)
  },
)

t.test('returns the descriptor, the type and the references on every route', async (t) => {
  const registry = await withOrder()
  const body = { schema: orderText, ...protobuf, ...moneyReference }
  const { guid } = await registry.ask('POST /subjects/orders', body)
  const reads = ['/schemas/ids/2', `/schemas/guids/${guid}`, '/subjects/orders/versions/latest'].map(
    (path) => `GET ${path}`,
  )
  for (const request of [...reads, 'POST /subjects/orders', 'POST /subjects/orders/versions']) {
    const response = await registry.ask(`${request}?format=serialized`, body)
    assertMatch(t, response, { ...protobuf, ...moneyReference }, request)
    const { messageType } = fromBinary(FileDescriptorProtoSchema, Buffer.from(response.schema, 'base64'))
    t.equal(messageType[0]?.field[0]?.typeName, '.shop.Money')
    for (const path of ['/schemas/ids/2/schema', '/subjects/orders/versions/1/schema'])
      t.equal(await registry.text(`GET ${path}?format=serialized`), response.schema)
  }
})

t.test('finds an equivalent Avro schema with different text, even if another registry wrote it', async (t) => {
  const spelled =
    '{ "name": "x.R", "type": "record", "fields": [{"type": {"type": "enum", "name": "E", "namespace": "x", "symbols": ["A"]}, "name": "e"}] }'
  const canonical =
    '{"type":"record","name":"R","namespace":"x","fields":[{"name":"e","type":{"type":"enum","name":"E","symbols":["A"]}}]}'
  const registry = new MemoryRegistry([foreignRecord('copied', 1, 7, spelled)])
  t.equal((await registry.ask('POST /subjects/copied', { schema: canonical })).id, 7)
  t.equal(await registry.register('copied', canonical), 7)
  t.equal((await registry.ask('POST /subjects/own/versions', { schema: spelled })).schema, canonical)
})

t.test('stores {"type":"string"} as "string"', async (t) => {
  const registry = new MemoryRegistry()
  t.strictSame([await registry.register('a', '{"type":"string"}'), await registry.register('b', '"string"')], [1, 1])
  t.equal((await registry.ask('GET /schemas/ids/1')).schema, '"string"')
})

t.test('normalizes on request or by config, and keeps a default of 2^63-1 exact', async (t) => {
  const registry = new MemoryRegistry()
  const json = { schemaType: 'JSON' }
  t.equal(
    (
      await registry.ask('POST /subjects/a/versions?normalize=True', {
        schema: '{"type":"object","title":"x"}',
        ...json,
      })
    ).schema,
    '{"title":"x","type":"object"}',
  )
  t.equal(await registry.code('POST /subjects/a', { schema: '{"type":"object","title":"x"}', ...json }), 40403)
  t.strictSame(await registry.ask('PUT /config', { normalize: true }), { normalize: true })
  t.equal(await registry.register('b', '{"type":"object","title":"x"}', json), 1)
  const long = '{"type":"record","name":"R","fields":[{"name":"a","type":"long","default":9223372036854775807}]}'
  t.equal((await registry.ask('POST /subjects/c/versions', { schema: long })).schema, long)
})

t.test('rejects a new nullable field without a default, and accepts it with one', async (t) => {
  const registry = new MemoryRegistry()
  const field = { name: 'b', type: ['null', 'string'] }
  await registry.register('s', avro('a'))
  assertMatch(t, await registry.ask('POST /subjects/s/versions', { schema: avro('a', field) }), {
    error_code: 409,
    message: containing(
      'Field "b" has no default in the new schema, and records of version 1 do not contain it. Add "default": null',
    ),
  })
  t.equal(await registry.register('s', avro('a', { ...field, default: null })), 2)
})

t.test('rejects an enum that is defined twice', async (t) => {
  const type = { type: 'enum', name: 'E', symbols: ['A'] }
  t.equal(await new MemoryRegistry().register('s', avro({ name: 'a', type }, { name: 'b', type })), 42201)
})

t.test('applies each compatibility level to the right versions, in the right direction', async (t) => {
  // Version 1 has "a" without a default, and version 2 gives it one.
  const candidates = {
    dropsA: avro(),
    needsB: avro(optional('a'), 'b'),
    retypesC: avro(optional('a'), { name: 'c', type: 'string', default: '' }),
  }
  const accepted = async (level) =>
    (
      await inTurn(Object.entries(candidates), async ([name, schema]) => {
        const registry = new MemoryRegistry()
        await registry.register('s', avro('a', optional('c')))
        await registry.register('s', avro(optional('a')))
        await registry.ask('PUT /config/s', { compatibility: level })
        const { is_compatible } = await registry.ask('POST /compatibility/subjects/s/versions', { schema })
        t.equal(await registry.register('s', schema), is_compatible ? 3 : 409)
        return is_compatible ? name : []
      })
    ).flat()
  t.strictSame(
    await inTurn(
      ['NONE', 'BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE'],
      accepted,
    ),
    [
      ['dropsA', 'needsB', 'retypesC'],
      ['dropsA', 'retypesC'],
      ['dropsA'],
      ['dropsA', 'needsB', 'retypesC'],
      ['needsB'],
      ['dropsA', 'retypesC'],
      [],
    ],
  )
})

t.test('uses the error codes of Confluent Schema Registry for resources that do not exist', async (t) => {
  const registry = new MemoryRegistry()
  await registry.register('s', avro('a'))
  const expected = {
    'POST /subjects/s': 40403,
    'POST /subjects/other': 40401,
    'GET /config/s': 40408,
    'GET /mode/s': 40409,
    'GET /subjects/other/versions/1/referencedby': 40401,
    'GET /subjects/s/versions/2/referencedby': 40402,
    'GET /subjects/s/versions/0': 42202,
    'GET /schemas/ids/2': 40403,
    'PUT /config': 42203,
    'PUT /mode': 42204,
    'PATCH /config': 405,
    'GET /subjects/%00/versions': 42208,
    'GET /subjects/%zz/versions': 400,
  }
  t.strictSame(
    Object.fromEntries(
      await inTurn(Object.keys(expected), async (request) => [
        request,
        await registry.code(request, { schema: avro('b') }),
      ]),
    ),
    expected,
  )
  t.strictSame(await registry.ask('GET /config/s?defaultToGlobal=true'), { compatibilityLevel: 'BACKWARD' })
  t.strictSame(await registry.ask('POST /compatibility/subjects/other/versions/latest', { schema: avro() }), {
    is_compatible: true,
  })
})

t.test(
  'hides a soft-deleted version but still serves its id, and allows a permanent delete only after a soft delete',
  async (t) => {
    const registry = new MemoryRegistry()
    await registry.register('s', avro('a'))
    t.strictSame(
      [
        await registry.code('DELETE /subjects/s?permanent=true'),
        await registry.code('DELETE /subjects/s/versions/1?permanent=true'),
      ],
      [40405, 40407],
    )
    t.strictSame(await registry.ask('DELETE /subjects/s'), [1])
    t.strictSame(
      [await registry.code('DELETE /subjects/s'), await registry.code('DELETE /subjects/s/versions/1')],
      [40404, 40406],
    )
    t.strictSame([await registry.ask('GET /subjects'), await registry.ask('GET /subjects?deleted=true')], [[], ['s']])
    t.equal((await registry.ask('GET /schemas/ids/1')).schema, avro('a'))
    assertMatch(t, await registry.ask('POST /subjects/s/versions', { schema: avro('a') }), { id: 1, version: 2 })
    t.equal(await registry.ask('DELETE /subjects/s/versions/latest'), 2)
    t.strictSame(await registry.ask('DELETE /subjects/s?permanent=true'), [1, 2])
    t.equal(await registry.code('GET /schemas/ids/1'), 40403)
  },
)

t.test('does not delete a version that another schema refers to', async (t) => {
  const registry = await withOrder()
  t.strictSame(await registry.ask('GET /subjects/a%2Fmoney.proto/versions/1/referencedby'), [2])
  t.equal(await registry.code('DELETE /subjects/a%2Fmoney.proto'), 42206)
  await registry.ask('DELETE /subjects/orders')
  t.strictSame(await registry.ask('DELETE /subjects/a%2Fmoney.proto'), [1])
  t.equal(
    await registry.code('DELETE /subjects/a%2Fmoney.proto?permanent=true'),
    42206,
    'the id of the order can still be read',
  )
})

t.test('keeps its contents and never reuses an id, across random changes and compactions', async (t) => {
  const random = seeded(1)
  const schemasById = new Map()
  let registry = new MemoryRegistry()
  let withoutHighestId = 0
  for (let step = 0; step < 1500; step++) {
    const subject = `s${random.below(3)}`
    const schema = avro(optional(`f${random.below(12)}`))
    const permanent = random.below(2) === 0
    const action = random.below(6)
    if (action < 2) {
      const id = await registry.register(subject, schema)
      if ((schemasById.get(id) ?? schema) !== schema) t.fail(`id ${id} was reused at step ${step}`)
      schemasById.set(id, schema)
    } else if (action < 5) {
      const version = action === 2 ? '' : `/versions/${1 + random.below(3)}`
      await registry.ask(`DELETE /subjects/${subject}${version}`)
      if (permanent) await registry.ask(`DELETE /subjects/${subject}${version}?permanent=true`)
    } else {
      const before = await registry.text('GET /schemas?deleted=true')
      registry = registry.compacted()
      if ((await registry.code(`GET /schemas/ids/${Math.max(...schemasById.keys())}`)) === 40403) withoutHighestId++
      if ((await registry.text('GET /schemas?deleted=true')) !== before)
        t.fail(`compaction changed the contents at step ${step}`)
    }
  }
  t.ok(withoutHighestId > 10, `the highest id was gone after ${withoutHighestId} compactions`)
})

t.test('writes a tombstone with exactly the key of the stored record, and skips unknown key types', async (t) => {
  const record = foreignRecord('s', 1, 5, '"int"', { seq: 3, node: 0 })
  const registry = new MemoryRegistry([record, { key: '{"keytype":"FUTURE","magic":0}', value: '{}' }])
  await registry.ask('DELETE /subjects/s')
  await registry.ask('DELETE /subjects/s?permanent=true')
  const restarted = registry.compacted()
  t.strictSame(await restarted.ask('GET /subjects?deleted=true'), [])
  t.equal(await restarted.register('s', '"long"'), 6)
})

t.test('imports ids and versions, accepts a repeated import, and never overwrites an id', async (t) => {
  const registry = new MemoryRegistry()
  t.equal(await registry.register('s', avro('a'), { id: 50, version: 3 }), 42205)
  t.strictSame(await registry.ask('PUT /mode', { mode: 'IMPORT' }), { mode: 'IMPORT' })
  t.strictSame(await inTurn([1, 2], () => registry.register('s', avro('a'), { id: 50, version: 3 })), [50, 50])
  t.equal(await registry.register('s', avro('b'), { id: 40, version: 1 }), 40, 'compatibility is not checked')
  t.equal(await registry.register('other', avro('c'), { id: 50 }), 42205)
  t.equal(await registry.register('s', avro('a'), { id: 51, version: 3 }), 42207)
  await registry.ask('PUT /mode', { mode: 'READWRITE' })
  t.equal(await registry.code('PUT /mode', { mode: 'IMPORT' }), 42205)
  assertMatch(t, await registry.ask('POST /subjects/s/versions', { schema: avro() }), { id: 51, version: 4 })
  await registry.ask('PUT /mode/s', { mode: 'READONLY' })
  t.strictSame(
    [
      await registry.register('s', avro(optional('z'))),
      await registry.code('DELETE /subjects/s'),
      await registry.register('s', avro()),
    ],
    [42205, 42205, 51],
  )
})

t.test('counts ids separately in each context', async (t) => {
  const registry = new MemoryRegistry()
  await registry.register('s', '"int"')
  t.equal(await registry.register(':.test:orders', '"long"'), 1)
  t.equal((await registry.ask('POST /contexts/.test/subjects/other/versions', { schema: '"string"' })).id, 2)
  t.strictSame(
    await inTurn(
      ['', '?subject=:.test:', '?subject=orders'],
      async (query) => (await registry.ask(`GET /schemas/ids/1${query}`)).schema,
    ),
    ['"int"', '"long"', '"long"'],
  )
  t.strictSame(await registry.ask('GET /contexts'), ['.', '.test'])
  t.strictSame(await registry.ask('GET /contexts/.test/subjects'), [':.test:orders', ':.test:other'])
})

t.test("treats metadata and rules as part of a schema's identity, and the next version inherits them", async (t) => {
  const registry = new MemoryRegistry()
  const contract = {
    metadata: { properties: { owner: 'shop' } },
    ruleSet: { domainRules: [{ name: 'positive', type: 'CEL' }] },
  }
  t.strictSame(
    [
      await registry.register('s', avro('a')),
      await registry.register('s', avro('a'), contract),
      await registry.register('s', avro()),
    ],
    [1, 2, 3],
  )
  t.strictSame(await registry.ask('GET /schemas/ids/3'), { schemaType: 'AVRO', ...contract, schema: avro() })
  t.equal((await registry.ask('GET /subjects/s/metadata?key=owner&value=shop')).version, 3)
})

t.test('applies the ACLs of a topic to its subjects', async (t) => {
  const registry = new MemoryRegistry()
  await registry.register('orders-value', avro('a'))
  await registry.register('secret-value', avro('b'))
  registry.permits = (operation, topic) => topic === 'orders' && ['describe', 'write'].includes(operation)
  t.strictSame(await registry.ask('GET /subjects'), ['orders-value'])
  t.strictSame(
    (await registry.ask('GET /schemas')).map(({ id }) => id),
    [1],
  )
  t.equal(await registry.register('orders-key', '"string"'), 3)
  const forbidden = [
    'GET /schemas/ids/2',
    'GET /subjects/secret-value/versions/1',
    'POST /subjects/secret-value/versions',
    'DELETE /subjects/orders-value',
    'PUT /config/orders-value',
    'PUT /config',
    'PUT /mode/orders-value',
    'POST /v1/takeover',
  ]
  t.strictSame(
    await inTurn(forbidden, (request) => registry.code(request)),
    forbidden.map(() => 40301),
  )
  t.equal(
    await registry.register('orders-value', '"R"', {
      references: [{ name: 'R', subject: 'secret-value', version: 1 }],
    }),
    40301,
  )
})

t.test('rejects schemas that exceed the limits on size, nesting and references', async (t) => {
  const registry = new MemoryRegistry()
  const message = async (schema, more = {}) =>
    (await registry.ask('POST /subjects/s/versions', { schema, ...more })).message
  t.equal(await registry.register('s', JSON.stringify({ type: 'int', doc: 'x'.repeat(1_000_000) })), 42209)
  t.equal(
    await message('['.repeat(100_000)),
    'Invalid schema. The schema is not valid JSON: it is nested more than 200 levels deep.',
  )
  assertMatch(t, await message('message M {'.repeat(50_000), protobuf), containing('nested more than 32 levels deep'))
  assertMatch(
    t,
    await message('{"$ref":"http://127.0.0.1:1/schema.json"}', { schemaType: 'JSON' }),
    containing('Schemas are never fetched'),
  )
  const long = 'x'.repeat(100_000)
  assertMatch(
    t,
    await message(JSON.stringify({ type: 'fixed', size: 1, name: 'F', namespace: long })),
    containing('longer than 1000 characters'),
  )
  assertMatch(t, await message(`enum ${long} { A = 0; }`, protobuf), containing('longer than 1000 characters'))
  assertMatch(
    t,
    await message(JSON.stringify({ [long]: { anyOf: Array(10_000).fill({}) } }), { schemaType: 'JSON' }),
    containing('too many subschemas'),
  )
  const link = (index) => ({
    references: index === 0 ? [] : [{ name: 'previous', subject: `link${index - 1}`, version: 1 }],
  })
  const results = await inTurn([...Array(34).keys()], (index) =>
    registry.register(`link${index}`, '"int"', link(index)),
  )
  t.strictSame(results.slice(-2), [33, 42201])
})
