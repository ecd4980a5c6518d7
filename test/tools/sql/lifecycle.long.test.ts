/** Tests persistent queries through resets, recreated topics, foreign offsets, future times and new schema versions. */
import t from 'tap'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { schemaCodec } from '../../../lib/client/api/schema-codec.ts'
import { openWorkbench, settled } from './workbench.ts'
import { assertMatch } from '../../support/assertions.ts'

const bench = await openWorkbench()
t.teardown(() => bench.close())
t.jobs = 6

const send = (topic: string, ...rows) =>
  bench.producer.send(
    topic,
    rows.map((row) => ({ key: String(row.id), value: JSON.stringify(row) })),
  )
const run = (...args: string[]) => bench.start('stream', 'run', ...args)

async function expectTable(t, topic: string, ...rows: object[]) {
  const expected = rows.map((row) => JSON.stringify(row))
  t.strictSame(await settled(() => bench.rows('table', topic), expected), expected)
}

t.test('a reset counts each record once, and removes old rows only if it can derive them again', async (t) => {
  await bench.topics(1, 'orders')
  await send('orders', { id: 1, shop: 'a' }, { id: 2, shop: 'b' }, { id: 3, shop: 'b' })
  const play = async (condition: string, ...rows: object[]) => {
    await bench.write(
      'sales.sql',
      `create stream accepted as select * from orders where ${condition};
      create table sales as select shop, count(*) as n, max(id) as last from accepted group by shop`,
    )
    const { stdout } = await bench.samsa('stream', 'reset', 'sales.sql', '--only', 'accepted', '--execute', '--json')
    const child = await run('sales.sql')
    await expectTable(t, 'sales', ...rows)
    await bench.stop(child)
    return Array.from(stdout.matchAll(/"action": ?"(\w+)"/g), ([, action]) => action)
  }
  await play('true', { shop: 'a', n: 1, last: 1 }, { shop: 'b', n: 2, last: 3 })
  await send('orders', { id: 4, shop: 'b' })
  t.strictSame(await play('id > 1', { shop: 'b', n: 3, last: 4 }), ['empty', 'tombstone'])
  await bench.samsa('topic', 'empty', 'orders')
  await send('orders', { id: 5, shop: 'c' })
  t.strictSame(await play('true', { shop: 'b', n: 3, last: 4 }, { shop: 'c', n: 1, last: 5 }), ['keep', 'keep'])
})

t.test('a deleted table is not created again, and its successor stops the query', async (t) => {
  await bench.topics(1, 'people')
  await send('people', { id: 1 }, { id: 2 })
  await bench.write('heads.sql', 'create table heads as select count(*) as n from table people')
  const child = await run('heads.sql')
  await expectTable(t, 'heads', { n: 2 })
  await bench.admin.deleteTopic('people')
  await bench.printed(child, /Topic "people" was deleted/)
  await bench.topics(1, 'people')
  t.equal((await child.ended).code, 1)
  assertMatch(t, child.stderr(), /table "people" was deleted and created again/)
  await send('people', { id: 1 }, { id: 2 }, { id: 3 })
  const accepted = await run('heads.sql', '--accept-inputs')
  await expectTable(t, 'heads', { n: 3 })
  await bench.stop(accepted)
  await bench.write('heads.sql', 'create table heads as select count(*) as n from table people where id > 1')
  assertMatch(t, await bench.attempt('stream', 'run', 'heads.sql'), { code: 1, stderr: /must be computed again/ })
})

t.test('a query continues in the cluster to which its topics and offsets have been copied', async (t) => {
  const [source, target] = [await openWorkbench(), await openWorkbench()]
  t.teardown(() => Promise.all([source.close(), target.close()]))
  await source.topics(1, 'stock')
  for (const [index, place] of [source, target].entries()) {
    if (place === target) await target.samsa('mirror', '--from', source.client.bootstrapServers, '--exit-at-end')
    await place.producer.send(
      'stock',
      ['a', `b${index}`].map((key) => ({ key, value: '{}' })),
    )
    await place.write('items.sql', 'create table items as select count(*) as n from table stock')
    const [child, expected] = [await place.start('stream', 'run', 'items.sql'), [`{"n":${2 + index}}`]]
    await place.printed(child, /Running/)
    t.strictSame(await settled(() => place.rows('table', 'items'), expected), expected)
    await place.stop(child)
  }
})

t.test("a query does not adopt another application's offsets", async (t) => {
  await bench.topics(1, 'invoices')
  await send('invoices', { id: 1 })
  const consumer = new Consumer({
    ...bench.client,
    groupId: 'billing',
    topics: ['invoices'],
    autoOffsetReset: 'earliest',
  })
  for await (const record of consumer) {
    await consumer.commit([{ topic: record.topic, partition: 0, nextOffset: 1 }])
    break
  }
  await consumer.close()
  await bench.write('billing.sql', 'create table billing as select count(*) as n from invoices')
  assertMatch(t, await bench.attempt('stream', 'run', 'billing.sql'), {
    code: 1,
    stderr: /offsets that this program did not commit/,
  })
})

t.test('a time far in the future costs only its own record', async (t) => {
  await bench.topics(1, 'clicks')
  const at = '2026-01-01T10:00:00Z'
  await send('clicks', { id: 1, at }, { id: 2, at: '2999-01-01T00:00:00Z' }, { id: 3, at })
  await bench.write(
    'views.sql',
    'create table views as select count(*) as n from clicks time by at group by tumble(1m)',
  )
  const child = await run('views.sql')
  await expectTable(t, 'views', { n: 2 })
  assertMatch(t, await bench.printed(child, /Warning: 1 record .*/), /too far in the future \(offset 1 of clicks\/0\)/)
  await bench.stop(child)
})

t.test('a query keeps its schema version through a rename and a restart, until it uses the new name', async (t) => {
  await bench.topics(1, 'payments')
  const versions = [{ name: 'amt' }, { name: 'amount', aliases: ['amt'] }]
  const rows = []
  for (const [id, [version, column]] of [
    [0, 'amt'],
    [1, 'amt'],
    [0, 'amount'],
  ].entries()) {
    const schema = { type: 'record', name: 'Payment', fields: [{ ...versions[version], type: 'int' }] }
    const codec = await schemaCodec({ ...bench.client, subject: 'payments-value', schema })
    await bench.producer.send('payments', { key: String(id), value: codec.encode({ [versions[version].name]: id }) })
    await bench.write('paid.sql', `create stream paid as select ${column} as cents from payments`)
    const child = await run('paid.sql')
    rows.push({ cents: id })
    await expectTable(t, 'paid', ...rows)
    await bench.stop(child)
  }
})
