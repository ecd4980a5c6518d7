/** Records with schemas in the HTTP API. */
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { avro } from '../../node/registry/support.ts'
import { nodeWithHttp } from './node-http.ts'

const { ask } = await nodeWithHttp(t)
const schema = avro({ name: 'id', type: 'long' }, { name: 'city', type: 'string' })
const order = '{"id":9007199254740993,"city":"Oslo"}'
await ask('POST', '/api/topics', { name: 'orders', partitions: 1 })
const { guid } = (await ask('POST', '/subjects/orders-value/versions', { schema })).json as { guid: string }
const decodedValue = { schemaId: 1, schemaType: 'AVRO', text: order }

t.test('encodes a record with the schema of a subject, and decodes it on request', async (t) => {
  t.equal((await ask('POST', '/topics/orders/records?subject=orders-value', order)).status, 201)
  t.equal(
    (await ask('POST', '/api/topics/orders/records', { value: '{"id":2,"city":"Rome"}', subject: 'orders-value' }))
      .status,
    201,
  )
  const stored = (await ask('GET', '/api/topics/orders/partitions/0/records/0')).json as object
  t.notOk('decodedValue' in stored)
  t.strictSame((await ask('GET', '/api/topics/orders/partitions/0/records/0?decode=true')).json, {
    ...stored,
    decodedValue,
  })
  assertMatch(t, (await ask('GET', '/api/topics/orders/records?decode=true&cut=25')).json, {
    records: [
      { decodedValue: { text: '{"id":2,"city":"Rome"}' }, cut: undefined },
      { decodedValue: { text: order.slice(0, 25) }, cut: { value: order.length } },
    ],
  })
  const found = await ask(
    'GET',
    `/topics/orders/records?until=end&decode=true&where=${encodeURIComponent("city = 'Oslo'")}`,
  )
  t.strictSame(JSON.parse(found.text), { ...stored, decodedValue })
})

t.test('rejects a value that does not match, and an unknown subject', async (t) => {
  assertMatch(t, await ask('POST', '/topics/orders/records?subject=orders-value', '{"id":1}'), {
    status: 422,
    json: { message: containing('"city" is missing') },
  })
  assertMatch(t, await ask('POST', '/topics/orders/records?subject=other', order), {
    status: 404,
    json: { error: 'SCHEMA_NOT_FOUND' },
  })
})

t.test('reads a GUID from a header, and names the id of an unknown schema or of corrupt data', async (t) => {
  const bytes = (hex) => ({ base64: Buffer.from(hex.replaceAll('-', ''), 'hex').toString('base64') })
  const shown = async (record) => {
    const { offset } = (await ask('POST', '/api/topics/orders/records', record)).json as { offset: number }
    return (await ask('GET', `/api/topics/orders/partitions/0/records/${offset}?decode=true`)).json.decodedValue
  }
  t.strictSame(
    await shown({ value: bytes('020278'), headers: [{ key: '__value_schema_id', value: bytes(`01${guid}`) }] }),
    { schemaId: guid, schemaType: 'AVRO', text: '{"id":1,"city":"x"}' },
  )
  t.strictSame(await shown({ value: bytes('000000002a02') }), {
    schemaId: 42,
    error: 'Schema 42 is not in the schema registry.',
  })
  t.strictSame(await shown({ value: bytes('000000000102') }), {
    schemaId: 1,
    error: 'The data does not match schema 1. The data ends in the middle of a value.',
  })
})

t.test('a .proto file decodes the values without a schema id, next to values that have one', async (t) => {
  await ask('POST', '/api/topics', { name: 'mixed', partitions: 1 })
  await ask('POST', '/topics/mixed/records?subject=orders-value', order)
  await ask('POST', '/api/topics/mixed/records', { value: { base64: Buffer.from([8, 7]).toString('base64') } })
  const files = [{ name: 'a.proto', text: 'syntax = "proto3"; message A { int32 amount = 1; }' }]
  const { id } = (await ask('POST', '/api/protos', { files })).json
  const { records } = (await ask('GET', `/api/topics/mixed/records?decode=true&proto=${id}`)).json
  t.strictSame(
    records.map((record) => record.decodedValue?.text),
    ['{"amount":7}', order],
  )
})

t.test('lists subjects, and describes one with its versions and rules', async (t) => {
  t.strictSame((await ask('GET', '/api/schemas')).json, {
    subjects: [{ subject: 'orders-value', schemaType: 'AVRO', version: 1, id: 1, deleted: false }],
  })
  assertMatch(t, (await ask('GET', '/api/schemas/orders-value')).json, {
    compatibility: 'BACKWARD',
    mode: 'READWRITE',
    versionNumbers: [1],
    versions: [{ id: 1, schema }],
  })
})

t.test('lists _schemas as internal, and deletes it only after a confirmation', async (t) => {
  assertMatch(t, (await ask('GET', '/api/topics/_schemas')).json, { internal: true })
  for (const path of ['/api/topics/_schemas', '/api/topics/_schemas/records'])
    assertMatch(t, await ask('DELETE', path), {
      status: 409,
      json: { message: containing('holds the schema registry') },
    })
  t.equal((await ask('DELETE', '/api/topics/_schemas?loseSchemas=true')).status, 204)
})
