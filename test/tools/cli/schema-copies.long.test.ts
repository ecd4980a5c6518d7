/** Tests that a schema keeps its meaning in imports, contexts, caches and copies between registries. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { RegistryClient } from '../../../lib/client/schemas/registry-client.ts'
import { SchemaLookups } from '../../../lib/client/schemas/schema-lookups.ts'
import { urlTransport } from '../../../lib/client/schemas/transport.ts'
import { withPrefix } from '../../../lib/client/schemas/wire-format.ts'
import { bytes, Producer } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertExcludes, assertMatch } from '../../support/assertions.ts'
import { commandsWith, untilCauseIsNamed } from '../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const cwd = await temporaryFolder()
const [source, target] = [await createCluster(), await createCluster()]
t.teardown(() => Promise.all([source.stop(), target.stop(), removeFolder(cwd)]))
const [from, to] = [source, target].map(({ bootstrap, schemaRegistryUrl }) => ({
  ...commandsWith(() => ({ cwd, env: { SAMSA_BOOTSTRAP: bootstrap } })),
  registry: new RegistryClient(urlTransport(schemaRegistryUrl, 60_000)),
}))
function write(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), name.endsWith('.proto') ? `syntax = "proto3"; ${text}` : text)
  }
}
const record = (name: string, field: string, type = 'long') => ({
  schema: JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] }),
})

t.test('every kind of copy warns about ids that mean something else, or translates them', async (t) => {
  const { registry } = from
  const total = { ...record('Total', 'total', 'Money'), references: [{ name: 'Money', subject: 'money', version: 1 }] }
  await registry.register('money', record('Money', 'cents'))
  await registry.register(':.eu:money', record('Money', 'euros'))
  const [own, key, named, eu] = [
    await registry.register('pay-value', total),
    await registry.register('pay-key', { schema: '"long"' }),
    await registry.register('com.shop.Refund', record('Refund', 'refund')),
    await registry.register(':.eu:abroad-value', total),
  ]
  for (const name of ['a', 'b', 'c', 'd']) await to.registry.register(name, record(name, 'userId'))
  const seven = Buffer.of(14)
  const guid = Buffer.from(`01${(await registry.version('pay-value')).guid.replaceAll('-', '')}`, 'hex')
  const producer = new Producer({
    bootstrapServers: source.bootstrap,
    allowAutoTopicCreation: true,
    key: bytes,
    value: bytes,
    headers: bytes,
  })
  await producer.send('pay', [
    { key: withPrefix(key, seven), value: withPrefix(own, seven) },
    ...[withPrefix(own, Buffer.alloc(0)), guid].map((id) => ({ value: seven, headers: { __value_schema_id: id } })),
    { value: withPrefix(named, seven) },
    { value: Buffer.from('plain') },
  ])
  // This key is a 64-bit integer that resembles the id 1.
  const binaryKey = withPrefix(1, Buffer.alloc(3))
  await producer.send('abroad', [{ key: binaryKey, value: withPrefix(eu, seven) }])
  await producer.close()
  const read = async ({ output }, prefix = '') => {
    const abroad = JSON.parse(await output(`consume ${prefix}abroad -e --json --decode`))
    return [await output(`consume ${prefix}pay -e --decode -k |`), abroad.key, abroad.decodedValue.text]
  }
  const expected = await read(from)
  assertMatch(t, expected, [
    /^7(\|{"total":{"cents":7}}\n){3}\|{"refund":7}\n\|plain\n$/,
    binaryKey.toString(),
    '{"total":{"euros":7}}',
  ])

  for (const format of ['json', 'batches']) await from.output(`dump pay abroad --format ${format} --to ${format}.dump`)
  await from.output('backup saved')
  const copies = {
    mirror: `mirror --from ${source.bootstrap} --topics pay,abroad --exit-at-end`,
    json: 'restore json.dump',
    batches: 'restore batches.dump',
    backup: 'restore saved --topic pay',
  }
  for (const [name, command] of Object.entries(copies)) {
    const warning = /values of "pay" use schema 2 \("pay-value"\), which is another schema in the target/
    assertMatch(t, await to.run(`${command} --rename *=raw-${name}-*`), { code: 0, stderr: warning }, name)
    assertExcludes(t, (await from.run(`${command} --rename *=same-${name}-*`)).stderr, 'of "pay"', 'equal ids')
    const copied = await to.run(`${command} --rename *=${name}-* --copy-schemas`)
    t.equal(copied.code, name === 'backup' ? 2 : 0, copied.stderr)
    if (name !== 'backup') t.strictSame(await read(to, `${name}-`), expected, name)
  }
  await to.registry.register('taken-pay-value', { schema: '"string"' })
  for (const command of [copies.mirror, copies.json]) {
    assertMatch(t, await to.run(`${command} --rename pay=taken-pay --rename abroad=${command.length} --copy-schemas`), {
      code: 6,
      stderr: /cannot copy the schemas of "pay"/,
    })
    t.equal(await to.output('consume taken-pay -e'), '')
  }
})

t.test('produce warns about plain text in a topic with a schema', async (t) => {
  const warning = /values are stored without a schema id.*--encode/
  t.equal((await untilCauseIsNamed(warning, () => from.run('produce pay', 'text'))).code, 0)
  assertExcludes(t, (await from.run('produce pay --encode', '{"total":{"cents":1}}')).stderr, 'warning')
  assertExcludes(t, (await from.run('produce same-json-pay', 'text')).stderr, 'warning')
})

t.test('imports are read from disk, checked, and registered in order', async (t) => {
  const money = (fields: string) =>
    write({ 'common/money.proto': `import "common/unit.proto"; message Money { Unit unit = 1; ${fields} }` })
  const order = 'import "common/money.proto"; // import "shop/order.proto";\n message Order { Money total = 1; }'
  write({
    'common/unit.proto': 'message Unit { string code = 1; }',
    'shop/order.proto': order,
    'topics.yaml': 'topics: { orders: { schema: shop/order.proto }, carts: { schema: shop/order.proto } }',
  })
  const changed = async (flags = '') =>
    JSON.parse((await from.run(`topic apply topics.yaml --json${flags}`)).stdout).changes.flatMap(
      ({ subject }) => subject ?? [],
    )
  money('int64 cents = 2;')
  t.strictSame(await changed(), ['common/unit.proto', 'common/money.proto', 'orders-value', 'carts-value'])
  t.strictSame(await changed(), [])

  money('string cents = 2;')
  for (const command of ['schema check orders-value', 'schema register orders-value', 'produce orders --schema'])
    assertMatch(t, await from.run(`${command} shop/order.proto`), { code: 6, stderr: /money\.proto: .*cents/ }, command)
  assertMatch(t, (await from.run('topic apply topics.yaml --dry-run')).stderr, /money\.proto: .*cents/)

  money('int64 cents = 2; string note = 3;')
  write({ 'shop/broken.proto': order.replace('Money total', 'int32 total') })
  t.equal((await from.run('schema register orders-value shop/broken.proto')).code, 6)
  t.strictSame(
    await changed(' --dry-run'),
    ['common/money.proto', 'orders-value', 'carts-value'],
    'nothing was registered',
  )
  await from.output('schema register orders-value shop/order.proto')
  assertMatch(t, await from.registry.version('orders-value'), { version: 2, references: [{ version: 2 }] })

  money('int64 cents = 2;')
  assertMatch(t, await from.run('topic apply topics.yaml --dry-run'), {
    code: 0,
    stderr: /is version 1 of subject "orders-value", but .* version 2/,
  })
  write({ 'common/unit.proto': 'import "common/money.proto";' })
  assertMatch(t, await from.run('schema check orders-value shop/order.proto'), { code: 2, stderr: /import each other/ })

  write({
    'user.json': '{"properties":{"home":{"$ref":"parts/address.json"}}}',
    'parts/address.json': '{"properties":{"zip":{"$ref":"zip.json#"}}}',
    'parts/zip.json': '{"type":"string"}',
  })
  await from.output('produce carts --subject users --schema user.json', '{"home":{"zip":"1"}}')
  t.equal((await from.run('produce carts --subject users', '{"home":{"zip":1}}')).code, 2)
})

t.test('a cached schema survives an outage and its deletion, but not the reuse of its id', async (t) => {
  let [now, status, schema] = [0, 200, '"long"']
  const registry = new RegistryClient(async () => ({
    status,
    body: JSON.stringify({ schema, error_code: status * 100 + 3 }),
  }))
  const lookups = new SchemaLookups(
    registry,
    { monotonic: () => now, after: () => ({ cancel() {} }) },
    ({ text }) => text,
  )
  const seen = [(await lookups.get(1, 's')).schema]
  schema = '"string"'
  for (status of [500, 404, 200]) {
    now += 10_000
    seen.push((await lookups.get(1, 's')).schema)
  }
  t.strictSame(seen, ['"long"', '"long"', '"long"', '"string"'])
})
