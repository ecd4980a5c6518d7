/** `samsa schema`, and schemas in `produce`, `consume`, `sql`, `exec`, `mirror` and topics files. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { avro } from '../../node/registry/support.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { runCommand } from '../../support/commands.ts'
import { samsa as samsaProcess } from '../../support/node-process.ts'

const cwd = mkdtempSync(join(tmpdir(), 'samsa-schema-'))
const cluster = await createCluster({ topics: { avro: {}, proto: {}, json: {}, unknown: {}, remote: {} } })
const other = await createCluster()
t.teardown(async () => {
  await Promise.all([cluster.stop(), other.stop()])
  rmSync(cwd, { recursive: true })
})
const samsa = (command: string | string[], input = '', bootstrap = cluster.bootstrap) =>
  runCommand([...(typeof command === 'string' ? command.split(' ') : command), '-b', bootstrap], { input, cwd })

const id = { name: 'id', type: 'long' }
const price = (scale) => ({ name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale } })
for (const [name, text] of Object.entries({
  'order.avsc': `\uFEFF${avro(id, price(2))}\r\n`,
  'breaking.avsc': avro(id, price(2), 'count'),
  'rescaled.avsc': avro(id, price(3)),
  'key.avsc': '"string"',
  'money.proto': 'syntax = "proto3"; message Money { int64 cents = 1; }',
  'order.proto': 'syntax = "proto3"; import "money.proto"; message Other {} message Order { Money total = 1; }',
  'order.json': '{"type":"object","required":["id"]}',
  'topics.yaml': 'topics:\n  declared:\n    schema: order.avsc\n    keySchema: key.avsc\n',
  'breaking.yaml': 'topics:\n  declared:\n    partitions: 3\n    schema: breaking.avsc\n',
}))
  writeFileSync(join(cwd, name), text)
const order = '{"id":9007199254740993,"price":"12.30"}'

t.test('produces JSON as Avro, and decodes it only on request when the output is not a terminal', async (t) => {
  await samsa('schema register avro-key key.avsc')
  assertMatch(
    t,
    await samsa(
      'produce avro --schema order.avsc --key-subject avro-key -k |',
      `a|${order}\n\nb|{"id":2,"price":0.7}\n`,
    ),
    { code: 0 },
  )
  t.equal((await samsa('consume avro -e -n 1 --decode -k |')).stdout, `"a"|${order}\n`)
  t.equal((await samsa('consume avro -e -n 1 --decode -g group')).stdout, `${order}\n`)
  const stored = { base64: 'AAAAAAKCgICAgICAIAQEzg==' }
  const plain = JSON.parse((await samsa('consume avro -e -n 1 --json')).stdout)
  t.strictSame([plain.value, Object.keys(plain).length], [stored, 7])
  assertMatch(t, JSON.parse((await samsa('consume avro -e -n 1 --json --decode')).stdout), {
    value: stored,
    decodedValue: { schemaId: 2, schemaType: 'AVRO', text: order },
  })
  t.equal(
    (await samsa(['sql', "select id, price from avro where _key = 'a'", '--json'])).stdout,
    '{"id":"9007199254740993","price":"12.30"}\n',
  )
  assertMatch(t, await samsa('produce avro --encode', `${order}\n{"id":3}\n`), {
    code: 2,
    stderr: containing('line 2 does not match schema 2. Field "price" is missing'),
  })
})

t.test('produces and decodes Protobuf with imports, and JSON Schema', async (t) => {
  await samsa('schema register money.proto money.proto')
  await samsa('produce proto --schema order.proto --message Order', '{"total":{"cents":5}}')
  t.equal((await samsa('consume proto -e --decode')).stdout, '{"total":{"cents":"5"}}\n')
  assertMatch(t, await samsa('produce json --schema order.json', '{"id":1}\n{}'), {
    code: 2,
    stderr: containing('required property "id"'),
  })
  t.equal((await samsa('consume json -e --decode')).stdout, '{"id":1}\n')
})

t.test('reports an unknown schema id once, and prints the raw bytes', async (t) => {
  await samsa(
    'produce unknown --json',
    '{"value":{"base64":"AAAAAGN4"}}\n{"value":"plain"}\n{"value":{"base64":"AAAAAGN5"}}',
  )
  t.strictSame(await samsa('consume unknown -e --decode'), {
    code: 0,
    stdout: '\0\0\0\0cx\nplain\n\0\0\0\0cy\n',
    stderr: 'samsa: the value at unknown/0, offset 0, is left as raw bytes. Schema 99 is not in the schema registry.\n',
  })
})

t.test('checks, registers, shows and deletes schemas', async (t) => {
  t.equal((await samsa('schema register s order.avsc')).stdout, 'Registered version 1 of subject "s", with id 2.\n')
  assertMatch(t, await samsa('schema check s breaking.avsc'), {
    code: 6,
    stderr: containing('Field "count" has no default'),
  })
  assertMatch(t, await samsa('schema register s rescaled.avsc --dry-run'), {
    code: 0,
    stderr: containing('Warning: Field "price" is a decimal with scale 2'),
  })
  t.equal((await samsa('schema set s --compatibility none')).code, 0)
  assertMatch(t, JSON.parse((await samsa('schema register s breaking.avsc --json')).stdout), {
    version: 2,
    isNew: true,
  })
  t.equal((await samsa('schema show s 1')).stdout, `${JSON.stringify(JSON.parse(avro(id, price(2))), null, 2)}\n`)
  assertMatch(t, (await samsa('schema list')).stdout, /^s +AVRO +2 +\d+$/m)
  t.equal((await samsa('schema delete s --dry-run')).stdout, 'Would soft-delete 2 versions of subject "s": 1, 2.\n')
  t.equal((await samsa('schema delete s')).stdout, 'Soft-deleted 2 versions of subject "s": 1, 2.\n')
  assertMatch(t, await samsa('schema show s'), { code: 5, stderr: "samsa: subject 's' not found.\n" })
})

t.test('registers the schemas of a topics file, and rejects a topic with an incompatible schema', async (t) => {
  assertMatch(t, await samsa('topic apply topics.yaml --dry-run'), {
    code: 6,
    stdout: containing('register order.avsc in subject "declared-value"'),
  })
  t.equal((await samsa('schema show declared-value')).code, 5)
  t.equal((await samsa('topic apply topics.yaml')).code, 0)
  assertMatch(t, await samsa('topic apply topics.yaml --dry-run'), { code: 0, stdout: '' })
  assertMatch(t, await samsa('topic apply breaking.yaml --dry-run'), {
    code: 1,
    stdout: '',
    stderr: containing('Field "count" has no default'),
  })
})

t.test('uses another registry with --registry, and moves a registry with mirror', async (t) => {
  const mirror = (...more) =>
    runCommand([
      'mirror',
      '--from',
      cluster.bootstrap,
      '--to',
      other.bootstrap,
      '--topics',
      '_schemas',
      '--exit-at-end',
      ...more,
    ])
  assertMatch(t, await mirror(), { code: 0 })
  assertMatch(t, await mirror(), { code: 0 }, 'the same mirror can resume')
  assertMatch(t, await mirror('--group', 'another'), { code: 6, stderr: containing('schema ids would collide') })
  t.equal((await samsa('schema list', '', other.bootstrap)).stdout, (await samsa('schema list')).stdout)
  assertMatch(t, await samsa('schema register new key.avsc', '', other.bootstrap), {
    code: 1,
    stderr: containing('samsa schema takeover'),
  })
  t.equal((await samsa('schema takeover', '', other.bootstrap)).code, 0)
  const registry = `--registry ${other.schemaRegistryUrl}`
  assertMatch(t, await samsa(`produce remote --schema rescaled.avsc ${registry}`, '{"id":1,"price":1}'), { code: 0 })
  t.equal((await samsa(`consume remote -e ${registry}`)).stdout, '{"id":1,"price":"1.000"}\n')
  t.equal((await samsa('schema show remote-value')).code, 5)
})

t.test('a dump or a mirror of all topics includes the registry, and its copy assigns no id again', async (t) => {
  const [source, restored, mirrored] = await Promise.all([createCluster(), createCluster(), createCluster()])
  t.teardown(() => Promise.all([source.stop(), restored.stop(), mirrored.stop()]))
  const mirror = () => runCommand(['mirror', '--from', source.bootstrap, '--to', mirrored.bootstrap, '--exit-at-end'])
  assertMatch(t, await mirror(), { code: 0 }, 'a mirror ends even if there is no topic yet')
  await samsa('schema register old key.avsc', '', source.bootstrap)
  t.strictSame(JSON.parse((await samsa('topic export --json', '', source.bootstrap)).stdout).topics, {})
  await samsa('dump --all --to all.dump', '', source.bootstrap)
  await samsa('restore all.dump', '', restored.bootstrap)
  await mirror()
  for (const { bootstrap } of [restored, mirrored]) {
    const register = () => samsa('schema register new order.avsc', '', bootstrap)
    assertMatch(t, await register(), { code: 1, stderr: containing('samsa schema takeover') })
    await samsa('schema takeover', '', bootstrap)
    assertMatch(t, await register(), { stdout: containing('with id 1002.') })
  }
})

t.test('exec provides the URL of a registry that has the schemas of the topics file', async (t) => {
  const script =
    'fetch(`${process.env.SCHEMA_REGISTRY_URL}/subjects`).then((response) => response.text()).then(console.log)'
  writeFileSync(join(cwd, 'subjects.cjs'), script)
  assertMatch(
    t,
    await samsaProcess(['exec', '--topics', 'topics.yaml', '--', process.execPath, 'subjects.cjs'], { cwd }),
    { code: 0, stdout: '["declared-key","declared-value"]\n' },
  )
})

t.test('hides the topic _schemas from lists and patterns, and deletes it only after a confirmation', async (t) => {
  const inOther = (command: string) => samsa(command, '', other.bootstrap)
  t.equal((await inOther('topic list -q')).stdout, '')
  assertMatch(t, await inOther('topic list -q --internal'), { stdout: containing('_schemas') })
  assertMatch(t, await inOther('topic delete * --yes'), { code: 5 })
  const warning = containing('holds the schema registry')
  for (const verb of ['delete', 'empty'])
    assertMatch(t, await inOther(`topic ${verb} _schemas --yes`), { code: 2, stderr: warning })
  writeFileSync(join(cwd, 'absent.yaml'), 'topics:\n  _schemas:\n    state: absent\n')
  assertMatch(t, await inOther('topic apply absent.yaml'), { code: 2, stderr: warning })
  assertMatch(t, await inOther('topic delete _schemas --lose-schemas'), {
    code: 0,
    stdout: 'Deleted topic "_schemas".\n',
  })
})
