/** The registry's behaviour for clients and schemas that come from Confluent's registry, or from a backup. */
import t from 'tap'
import { avro, foreignRecord, inTurn, MemoryRegistry, optional } from './support.ts'

t.test('finds an Avro schema whose references are inline, and returns that form', async (t) => {
  const registry = new MemoryRegistry()
  const address = { type: 'record', name: 'Address', fields: [{ name: 'city', type: 'string' }] }
  const [referring, inline] = ['Address', address].map((type) => avro({ name: 'to', type }))
  await registry.register('address', `/* A licence. */ ${JSON.stringify(address)} // The end.`)
  await registry.register('s', referring, { references: [{ name: 'Address', subject: 'address', version: 1 }] })
  t.equal((await registry.ask('GET /schemas/ids/2?format=resolved')).schema, inline)
  t.strictSame(
    [(await registry.ask('POST /subjects/s', { schema: inline })).id, await registry.register('s', inline)],
    [2, 2],
  )
})

t.test('keeps "confluent:version" in step with the version, and ignores empty metadata', async (t) => {
  const registry = new MemoryRegistry()
  const [first, second] = [avro('a'), avro('a', optional('b'))]
  const versionOf = async (body, path = '/versions') => {
    const { version, metadata } = await registry.ask(`POST /subjects/s${path}`, body)
    return [version, metadata.properties]
  }
  const of = (owner, version) => [version, { owner, 'confluent:version': String(version) }]
  t.strictSame(await versionOf({ schema: first, metadata: { properties: of('a', 1)[1] } }), of('a', 1))
  t.strictSame(await versionOf({ schema: first, metadata: { properties: { owner: 'a' }, tags: {} } }, ''), of('a', 1))
  t.strictSame(await versionOf({ schema: second }), of('a', 2))
  t.strictSame(await versionOf({ schema: first, version: -1 }), of('a', 3), 'version -1 rolls back')
  t.strictSame(await versionOf({ schema: first, version: -1 }), of('a', 3))
  t.strictSame(await versionOf({ metadata: { properties: { owner: 'b' } } }), [4, { owner: 'b' }])
  t.equal((await registry.ask('GET /subjects/s/versions/4')).schema, first)
})

t.test('imports, finds and evolves schemas that only another registry has accepted', async (t) => {
  const registry = new MemoryRegistry([foreignRecord('broken', 1, 7, '{')])
  const legacy = { name: 'content-type', type: 'string', default: null }
  t.equal((await registry.ask('POST /subjects/broken', { schema: '{' })).id, 7)
  t.equal(await registry.register('s', avro('a-b')), 42201)
  await registry.ask('PUT /mode/s', { mode: 'IMPORT' })
  t.equal(await registry.register('s', avro(legacy), { id: 20 }), 20)
  await registry.ask('DELETE /mode/s')
  t.equal(await registry.register('s', avro(legacy, optional('b'))), 42201)
  await registry.ask('PUT /config/s', { validateNewSchemas: false })
  t.equal(await registry.register('s', avro(legacy, optional('b'))), 21)
  t.equal((await registry.ask('POST /subjects/s/versions?force=true', { schema: '"int"' })).id, 22)
})

t.test('applies the settings of the global context, and serves the routes for contexts and GUIDs', async (t) => {
  const registry = new MemoryRegistry()
  const { guid } = await registry.ask('POST /subjects/a/versions', { schema: '"int"' })
  await registry.register(':.eu:b', '"long"')
  await registry.register(':.eu:c', '"int"')
  t.strictSame(await registry.ask(`GET /schemas/guids/${guid}/ids`), [
    { context: '.', id: 1 },
    { context: '.eu', id: 2 },
  ])
  t.strictSame(await registry.ask('GET /contexts?contextPrefix=.e'), ['.eu'])
  t.strictSame([await registry.code('DELETE /contexts/.eu'), await registry.text('DELETE /contexts/.us')], [42211, ''])
  await registry.ask('PUT /mode/:.__GLOBAL:', { mode: 'READONLY' })
  await registry.ask('PUT /mode/:.us:', { mode: 'READWRITE' })
  t.strictSame(
    await inTurn(['d', ':.eu:d', ':.us:d'], (subject) => registry.register(subject, '"int"')),
    [42205, 42205, 1],
  )
})

t.test('does not assign an id that records may have from before a restore', async (t) => {
  const registry = new MemoryRegistry()
  await registry.register('a', '"int"')
  t.strictSame(await inTurn([3, 2, 50_000], (id) => registry.code(`GET /schemas/ids/${id}`)), [40403, 40403, 40403])
  t.equal(await registry.register('b', '"long"'), 4, 'a consumer has asked for the ids 2 and 3')
  t.strictSame(await registry.ask('POST /v1/takeover?skipIds=100'), { changed: false, skippedIds: 100 })
  t.equal(await registry.compacted().register('c', '"string"'), 105)
})
