/** Tests backups of clusters with corrupt or offline partitions, and backups that exclude topics. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { checkpointName, gapsOf, manifestName } from '../../../lib/tools/backup/manifest.ts'
import { zeroBlock } from '../../integration/damage-segment.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { startNodeProcess } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startOn, startPair } from './model/node.ts'
import { backUp, compacted, json, newLocation, recordsOf, run, start } from './support.ts'
import { range } from '../../support/range.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'

const formatOf = async (location: string, id: number) =>
  JSON.parse(gunzipSync(await readFile(join(location, manifestName(id)))).toString()).format
const unreadable = (from: number, to: number) => ({ topic: 'a', partition: 0, from, to, reason: 'unreadable' })

const sound = await start(t)

/** Starts a node with the topic "a", whose record at each offset is a batch with the value `<<OFFSET>>`. */
async function nodeWithRecords(t, count: number) {
  const [node, location] = await Promise.all([startOn(), newLocation(t)])
  t.teardown(() => node.stop())
  await node.admin.createTopic('a', { partitions: 1 })
  for (let offset = 0; offset < count; offset++) await node.producer.send('a', { value: `<<${offset}>>` })
  const backUpNow = () => backUp(node.client, location, undefined, Infinity, 0)
  const restored = async () => {
    await sound.run(`restore ${location}`)
    const records = await sound.records('a')
    await sound.admin.deleteTopic('a')
    return records.map(({ offset }) => offset)
  }
  return { ...node, location, backUpNow, restored }
}

t.test('all commands name the gap of a corrupt file, and the last complete backup stays', async (t) => {
  const [node, target, location] = await Promise.all([
    startNodeProcess({ set: { 'samsa.tail.cache.bytes': 0 } }),
    start(t),
    newLocation(t),
  ])
  const address = { bootstrapServers: node.address }
  const [admin, producer, client] = [new Admin(address), new Producer(address), openCluster(address)]
  t.teardown(async () => (client.close(), await admin.close(), await producer.close(), node.kill()))
  await admin.createTopic('a', { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  await admin.createTopic('b', { partitions: 1 })
  await json(`backup ${location} -b ${node.address}`)
  for (const batch of [0, 1, 2])
    await producer.send(
      'a',
      [0, 1].map((i) => ({ key: `${batch}${i}`, value: `<${batch}-${i}>`.padEnd(5000, '.') })),
    )
  await producer.send('b', { value: 'intact' })
  const expected = (await recordsOf(client, 'a')).filter(({ offset }) => offset < 2 || offset >= 4)
  await until('the batch is in a file', () => zeroBlock(node.dataDir, '<1-0>'))

  const [gaps, text] = [[unreadable(2, 4)], containing('a/0 lacks offsets 2 to 3, which its leader could not read.')]
  const created = await run(`backup ${location} -b ${node.address} --timeout 3 --json`)
  t.strictSame([created.code, created.json().complete, created.json().gaps], [1, false, gaps])
  assertMatch(t, created.out, containing('keys may have old or deleted values'))
  t.strictSame([await formatOf(location, 1), await formatOf(location, 2)], [1, 2], 'only the first is for 0.8.0')
  t.strictSame(
    (await json(`backup list ${location}`)).map((backup) => backup.gaps),
    [[], gaps],
  )
  assertMatch(t, await run(`backup list ${location}`), { code: 0, out: text })
  const verified = await run(`backup verify ${location} --json`)
  t.strictSame([verified.code, verified.json().intact, verified.json().partial[0].gaps], [1, [1], gaps])
  assertMatch(t, verified.out, text)
  t.strictSame((await json(`backup prune ${location} --keep 1`)).kept, [1, 2])

  await target.json(`restore ${location} --topic b --rename b=only`)
  for (const flags of [' --dry-run', ''])
    assertMatch(t, await target.run(`restore ${location}${flags}`), { code: 1, out: text })
  t.strictSame([await target.records('a'), await target.values('b')], [expected, ['0=intact']])
  t.equal((await target.producer.send('a', { key: 'k', value: 'new' })).offset, 6)

  const excluded = await json(`backup ${location} -b ${node.address} --exclude a`)
  t.strictSame([excluded.topics, excluded.excludedTopics, await formatOf(location, 3)], [['b'], ['a'], 2])
  assertMatch(t, await target.run(`restore ${location} --rename b=again`), {
    code: 0,
    out: containing('backup 3 excludes the topic "a".'),
  })
  assertMatch(t, await target.run(`restore ${location} --topic a`), {
    code: 5,
    out: containing('excludes the topic "a"'),
  })
  await run(`backup ${location} -b ${node.address} --timeout 3`)
  t.strictSame((await json(`backup prune ${location} --keep 1`)).kept, [1, 3, 4])
})

t.test('later backups copy only new records and repaired gaps', async (t) => {
  const { faults, producer, backUpNow, restored } = await nodeWithRecords(t, 6)
  for (const offset of [1, 2, 4]) faults.set(`<<${offset}>>`, 'flippedBit')
  const first = await backUpNow()
  t.strictSame(
    [gapsOf(first.manifest), await restored()],
    [
      [unreadable(1, 3), unreadable(4, 5)],
      [0, 3, 5],
    ],
  )
  const batchBytes = first.copiedBytes / 3
  await producer.send('a', { value: '<<6>>' })
  t.equal((await backUpNow()).copiedBytes, batchBytes)

  // The records that only the backup still has must survive the filling of a gap.
  faults.set('<<0>>', 'flippedBit').delete('<<2>>')
  t.strictSame(
    [gapsOf((await backUpNow()).manifest), await restored()],
    [
      [unreadable(1, 2), unreadable(4, 5)],
      [0, 2, 3, 5, 6],
    ],
  )
  for (const offset of [1, 4]) faults.delete(`<<${offset}>>`)
  t.strictSame([gapsOf((await backUpNow()).manifest), await restored()], [[], [0, 1, 2, 3, 4, 5, 6]])
})

t.test('a tombstone that was in a gap and has expired does not bring its value back', async (t) => {
  const { faults, admin, producer, compact, client, backUpNow, restored } = await nodeWithRecords(t, 0)
  await producer.send('a', { key: 'deleted', value: 'x' })
  await producer.send('a', [
    { key: 'deleted', value: null },
    { key: 'neighbour', value: '<<2>>' },
  ])
  await producer.send('a', { key: 'last', value: 'x' })
  faults.set('<<2>>', 'flippedBit')
  await backUpNow()
  t.strictSame(await restored(), [0, 3])
  faults.clear()
  await admin.alterConfigs({ type: 'topic', name: 'a' }, compacted)
  await until('the tombstone has expired', async () => {
    await producer.send('a', { key: 'last', value: 'x' })
    await compact()
    return (await recordsOf(client, 'a'))[0].offset === 2
  })
  t.strictSame([gapsOf((await backUpNow()).manifest), (await restored())[0]], [[], 2])
})

t.test('a fragmented copy is continued if the log has become corrupt', async (t) => {
  const { faults, producer, backUpNow, restored } = await nodeWithRecords(t, 0)
  for (let offset = 0; offset < 33; offset++) {
    await producer.send('a', { value: `<<${offset}>>` })
    await backUpNow()
  }
  faults.set('<<5>>', 'flippedBit')
  t.strictSame([gapsOf((await backUpNow()).manifest), (await restored()).length], [[], 33])
})

t.test('pruning keeps an incomplete backup that has the last copy of a record', async (t) => {
  const { faults, location, bootstrap, backUpNow } = await nodeWithRecords(t, 4)
  faults.set('<<0>>', 'flippedBit')
  await backUpNow()
  await backUpNow()
  faults.set('<<2>>', 'flippedBit')
  await run(`backup ${location} --full --timeout 3 -b ${bootstrap}`)
  t.strictSame((await json(`backup prune ${location} --keep 1`)).kept, [2, 3])
})

t.test('a bad sector costs only the batches that are on it', async (t) => {
  const { faults, producer, backUpNow, restored } = await nodeWithRecords(t, 0)
  for (const batch of range(40))
    await producer.send(
      'a',
      range(7).map((index) => ({ value: `<<${7 * batch + index}>>`.padEnd(3000, '.') })),
    )
  for (const offset of [73, 220]) faults.set(`<<${offset}>>`, 'badSector')
  t.strictSame(
    [gapsOf((await backUpNow()).manifest), (await restored()).length],
    [[unreadable(70, 77), unreadable(217, 224)], 266],
  )
})

t.test('pruning keeps the last copy of an excluded topic, and the backups that fill its gaps', async (t) => {
  const { faults, location, bootstrap, backUpNow } = await nodeWithRecords(t, 4)
  faults.set('<<0>>', 'flippedBit')
  await backUpNow()
  await backUpNow()
  faults.set('<<2>>', 'flippedBit')
  await run(`backup ${location} --full --timeout 3 -b ${bootstrap}`)
  for (const _ of range(2)) await json(`backup ${location} --exclude a -b ${bootstrap}`)
  t.strictSame((await json(`backup prune ${location} --keep 1`)).kept, [2, 3, 5])
})

for (const newRecords of [0, 3])
  t.test(`a backup of lost records is not pruned after ${newRecords} new records`, async (t) => {
    const [pair, target, location] = await Promise.all([startPair(false), start(t), newLocation(t)])
    const node = pair.first
    await node.admin.createTopic('a', { assignments: [[2]] })
    // The log start of the new replica will be lower, so the next backup does not continue this one.
    await node.producer.send('a', [{ value: 'deleted' }, { value: 'only copy' }])
    await node.admin.deleteRecords({ topic: 'a', partition: 0, nextOffset: 1 })
    await backUp(node.client, location)
    await pair.second.stop()
    const wiped = await pair.startSecond(new MemoryDisk())
    t.teardown(() => wiped.stop().then(() => node.stop()))
    await until(
      'the partition is offline',
      async () => gapsOf((await backUp(node.client, await newLocation(t), undefined, Infinity, 0)).manifest).length > 0,
    )
    await backUp(node.client, location, undefined, Infinity, 0)
    assertMatch(t, await target.run(`restore ${location}`), {
      code: 1,
      out: containing('a/0 lacks all offsets from 2 on'),
    })
    await until('the empty replica leads', async () => {
      await run(`leader elect --unclean -b ${node.bootstrap}`)
      return (await node.admin.describeTopic('a')).partitions[0].leader === 2
    })
    await using producer = new Producer({ bootstrapServers: node.bootstrap })
    for (const _ of range(newRecords)) await producer.send('a', { value: 'new' })
    assertMatch(t, (await backUp(node.client, location)).warnings, [/records of a\/0 do not continue backup 2,/])
    t.strictSame((await backUp(node.client, location)).warnings, [])
    t.strictSame((await json(`backup prune ${location} --keep 1`)).kept, [2, 4])
  })

t.test('a temporary read error does not become a gap', async (t) => {
  const { faults, client, location, restored } = await nodeWithRecords(t, 3)
  faults.set('<<1>>', 'badSector')
  const { manifest, warnings } = await backUp(client, location, (name) => name === checkpointName && faults.clear())
  t.strictSame([gapsOf(manifest), await restored()], [[], [0, 1, 2]])
  assertMatch(t, warnings, [/^cannot read a\/0 at offset 1\. The backup retries/])
})

t.test('offline partitions keep their earlier records, and split transactions are reported', async (t) => {
  const set = { 'offsets.topic.replication.factor': 1, 'offsets.topic.num.partitions': 3 }
  const [node, target, location] = await Promise.all([start(t, { nodes: 3, set }), start(t), newLocation(t)])
  await node.admin.createTopic('a', { assignments: [[1], [3]] })
  await node.admin.alterGroupOffsets('billing', [{ topic: 'a', partition: 0, nextOffset: 0 }])
  await using writer = new Producer({ ...node.address, transactionalId: 'writer' })
  const send = async (value: string) => {
    await writer.transaction((transaction) =>
      transaction.send(
        'a',
        [0, 1].map((partition) => ({ value, partition })),
      ),
    )
    // A cut waits until the markers of the transaction are written.
    await backUp(node.client, await newLocation(t))
  }
  await send('first')
  await node.json(`backup ${location}`)
  await send('second')
  await node.cluster.chaos('stop', '3')
  const atOnce = async (folder: string) => (await backUp(node.client, folder, undefined, Infinity, 0)).manifest
  await until(
    'the other partitions have new leaders',
    async () => gapsOf(await atOnce(await newLocation(t))).length === 2,
  )
  const manifest = await atOnce(location)
  assertMatch(t, gapsOf(manifest), [
    { topic: 'a', partition: 1, from: 2, to: null, reason: 'offline' },
    { topic: '__consumer_offsets', to: null, reason: 'offline' },
  ])
  const { code, out } = await target.run(`restore ${location}`)
  t.strictSame([code, await target.values('a')], [1, ['0=first', '2=second', '0=first']])
  for (const text of [
    'a/1 lacks all offsets from 2 on',
    'offsets of its groups are missing',
    'Transactions may be split',
  ])
    assertMatch(t, out, containing(text))
  assertMatch(t, await node.run(`backup ${location} --timeout 3`), {
    code: 3,
    out: containing('Created incomplete backup 3'),
  })

  // The backup waits for a node that returns within the timeout.
  let starting: Promise<void> | undefined
  const waited = await backUp(node.client, location, () => void (starting ??= node.cluster.chaos('start', '3')))
  await starting
  t.strictSame(gapsOf(waited.manifest), [])
  await target.json(`restore ${location} --rename a=filled --skip-groups`)
  t.strictSame(await target.records('filled'), await node.records('a'))
})
