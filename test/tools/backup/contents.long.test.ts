/** Tests what a backup contains, and what its increments copy. */
import kafkajs from 'kafkajs'
import t from 'tap'
import { alterShareOffsets, describeShareOffsets } from '../../../lib/client/admin/share-groups.ts'
import { Producer } from '../../../lib/client/index.ts'
import { openRegistry } from '../../../lib/client/schemas/open-registry.ts'
import { encodeManifest, manifestName, readManifest } from '../../../lib/tools/backup/manifest.ts'
import { FolderStore } from '../../../lib/tools/backup/stores/folder-store.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { backUp, compacted, frequentCleanup, newLocation, rangesOf, start } from './support.ts'

const register = (client, subject, schema) =>
  openRegistry(client, undefined, 30_000).request('POST', `/subjects/${subject}/versions`, { schema })

t.test('a cluster of another size gets the same records, offsets, groups and schemas', async (t) => {
  const topics = { orders: { partitions: 3, config: { 'retention.ms': -1, 'compression.type': 'zstd' } } }
  const [source, target, location] = await Promise.all([start(t, { nodes: 3, topics }), start(t), newLocation(t)])
  for (const partition of [0, 1])
    await source.producer.send(
      'orders',
      ['a', null, 'c'].map((value) => ({ key: 'k', value, partition, timestamp: 5, headers: [['h', 'v']] })),
    )
  // One log starts inside a batch, one is emptied, and one has never had a record.
  await source.admin.deleteRecords({ topic: 'orders', partition: 0, nextOffset: 1 })
  await source.admin.deleteRecords({ topic: 'orders', partition: 1, nextOffset: 3 })
  await source.admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, nextOffset: 2 }])
  await alterShareOffsets(source.client, 'workers', [{ topic: 'orders', partition: 0, offset: 2 }], 30_000)
  await register(source.client, 'orders-value', '"string"')

  assertMatch(t, await source.json(`backup ${location}`), {
    id: 1,
    topics: ['_schemas', 'orders'],
    groups: ['billing', 'workers'],
  })
  assertMatch(t, await target.run(`restore ${location} --dry-run`), {
    code: 0,
    out: containing('Would restore 2 topics, 2 groups'),
  })
  t.strictSame(await target.admin.listTopics(), [])
  assertMatch(t, await target.run(`restore ${location}`), {
    code: 0,
    out: /replication factor of 2 topics is lowered to 1/,
  })

  t.strictSame(await target.values('orders'), ['1=undefined', '2=c'])
  t.strictSame(await target.records('orders'), await source.records('orders'))
  t.strictSame(await rangesOf(target.client, 'orders'), await rangesOf(source.client, 'orders'))
  t.strictSame((await target.json('topic export')).topics.orders.config, {
    'compression.type': 'zstd',
    'retention.ms': '-1',
  })
  t.strictSame(await target.admin.listGroupOffsets('billing'), await source.admin.listGroupOffsets('billing'))
  assertMatch(t, await describeShareOffsets(target.client, 'workers', 30_000), [{ partition: 0, startOffset: 2 }])
  assertMatch(t, await register(target.client, 'orders-value', '"string"'), { id: 1 })
  assertMatch(t, await register(target.client, 'other', '"int"'), { id: 1002 })
  t.equal((await target.producer.send('orders', { value: 'new', partition: 1 })).offset, 3)

  assertMatch(t, await target.run(`restore ${location}`), { code: 6, out: containing('has already been written to') })
  assertMatch(t, await target.run(`backup ${location}`), {
    code: 6,
    out: containing('Use a separate location for each cluster.'),
  })
  assertMatch(t, await target.run(`restore ${location} --topic order`), {
    code: 5,
    out: containing('Did you mean "orders"?'),
  })
  assertMatch(t, await target.run(`restore ${location} --topic orders --rename orders=old -c retention.ms=1h`), {
    code: 0,
    out: containing('retention will delete'),
  })
})

t.test('only transactions that were committed before the cut are included', async (t) => {
  const [{ address, json, values, producer, cluster }, location] = await Promise.all([
    start(t, { nodes: 3, topics: { a: { partitions: 1 } } }),
    newLocation(t),
  ])
  await using slow = new Producer({ ...address, transactionalId: 'slow' })
  await using fast = new Producer({ ...address, transactionalId: 'fast' })
  await slow.transaction((transaction) => transaction.send('a', { value: 'first' }))
  const [open, aborted] = [await slow.beginTransaction(), await fast.beginTransaction()]
  await open.send('a', { value: 'open' })
  await aborted.send('a', { value: 'aborted' })
  await aborted.abort()
  await fast.transaction((transaction) => transaction.send('a', { value: 'committed' }))
  await json(`backup ${location}`)
  await open.commit()
  await json(`backup ${location}`)
  await json(`restore ${location} --backup 1 --rename a=one`)
  await json(`restore ${location} --rename a=two --offset-gap 10000000000`)
  t.strictSame(await values('one'), ['0=first', '5=committed'])
  t.strictSame(await values('two'), ['0=first', '2=open', '5=committed'])

  await cluster.chaos('kill', 'leader:two/0')
  await producer.send('two', { value: 'new' })
  const consumer = new kafkajs.Kafka({ brokers: cluster.brokers, logLevel: 0 }).consumer({
    groupId: 'g',
    maxWaitTimeInMs: 50,
  })
  const offsets: string[] = []
  await consumer.subscribe({ topic: 'two', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void offsets.push(message.offset) })
  await until('kafkajs has read the topic', () => offsets.length >= 4).finally(() => consumer.disconnect())
  t.strictSame(offsets, ['0', '2', '5', '10000000008'], 'another client reads across the gaps of another replica')
})

t.test('an increment copies the new records, unless a tombstone has disappeared in between', async (t) => {
  const topics = { table: { partitions: 1, config: compacted } }
  const [{ client, producer, json, records }, location] = await Promise.all([
    start(t, { topics, set: frequentCleanup }),
    newLocation(t),
  ])
  await producer.send('table', [
    { key: 'deleted', value: 'x' },
    { key: 'kept', value: 'x'.repeat(10_000) },
  ])
  await backUp(client, location)
  t.equal((await backUp(client, location)).copiedBytes, 0)
  await producer.send('table', { key: 'n', value: 'x' })
  t.equal((await backUp(client, location)).copiedBytes, 70)

  await producer.send('table', { key: 'deleted', value: null })
  const keysOf = async (topic) => [...new Set((await records(topic)).map(({ key }) => key))]
  await until('the tombstone is removed', async () => {
    await producer.send('table', { key: 'n', value: 'x' })
    return !(await keysOf('table')).includes('deleted')
  })
  await backUp(client, location)
  await json(`restore ${location} --rename table=copy`)
  t.strictSame(await keysOf('copy'), ['kept', 'n'])
})

t.test('an increment does not continue records of another history, or of an earlier topic', async (t) => {
  const [original, location] = await Promise.all([start(t, { topics: { a: { partitions: 1 } } }), newLocation(t)])
  await original.producer.send('a', { value: 'shared' })
  const from = await original.cluster.save()
  for (const value of ['one', 'two']) {
    const { producer, client, json, values, admin } = await start(t, { from })
    await producer.send('a', { value })
    if (value === 'two') {
      // A copy of a saved cluster gets a new id, but a cluster whose disks were restored does not.
      // Without a lineage, as in version 0.4.0, only the partition's own history reveals the difference.
      const [store, { clusterId }] = [new FolderStore(location), await admin.describeCluster()]
      await store.put(
        manifestName(1),
        encodeManifest({ ...(await readManifest(store, 1)), clusterId, lineage: undefined }),
      )
    }
    await backUp(client, location)
    await json(`restore ${location} --topic a --rename a=copy`)
    t.strictSame(await values('copy'), ['0=shared', `1=${value}`])
    if (value === 'one') continue
    await admin.deleteTopic('a')
    await admin.createTopic('a', { partitions: 1 })
    t.equal((await json(`backup ${location}`)).records, 2, 'only the copy has records')
  }
})

t.test('a manifest does not grow with the number of backups', async (t) => {
  const [{ client, producer }, location] = await Promise.all([
    start(t, { topics: { a: { partitions: 1 } } }),
    newLocation(t),
  ])
  const counts = []
  for (let i = 0; i < 35; i++) {
    await producer.send('a', { value: 'x' })
    counts.push((await backUp(client, location)).manifest.topics[0].partitions[0].extents.length)
  }
  t.strictSame(counts.slice(-4), [32, 33, 1, 2])
})
