/** Tests `samsa topic copy` with unusual configs, wrong targets, interruptions, groups and ACLs. */
import t from 'tap'
import { createAcls, deleteAcls } from '../../../lib/client/admin/acls.ts'
import { setGroupPositions } from '../../../lib/client/admin/group-positions.ts'
import { Consumer } from '../../../lib/client/index.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { assertMatch, between, containing } from '../../support/assertions.ts'
import { withoutSignals } from '../../support/children.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import { openTransaction } from '../mirror/clusters.ts'
import { place, startCopies } from './copies.ts'

const copies = await startCopies(t, { 'log.retention.ms': -1, 'log.retention.check.interval.ms': 20 })
const { admin, client, copy, logs, ownConfigs, run, send, start } = copies
const apis = { produce: 0, fetch: 1, createTopics: 19, endTxn: 26, alterConfigs: 44 }
const signals = { skip: withoutSignals }

/** Returns records with the values from `from` to `to`, in the partitions of a topic with three. */
const numbered = (from: number, to: number, partitioner = 'murmur2') =>
  range(from, to).map((index) => {
    const key = Buffer.from(`key-${index % 40}`)
    return { key, value: Buffer.from(String(index)), timestamp: 1000 + index, partition: place[partitioner](key, 3) }
  })

async function source(name: string, records = numbered(0, 100), configs = {}): Promise<void> {
  await admin.createTopic(name, { partitions: 3, configs })
  await send(name, records)
}

const valuesOf = async (topic: string) =>
  (await logs(topic))
    .flat()
    .map(({ value }) => Number(String(value)))
    .sort((a, b) => a - b)
const refusal = (text: string, code = 6) => ({ code, stderr: containing(text) })

/** Starts a copy that stops itself before it commits its records. */
async function stoppedCopy(line: string) {
  const started = await start(line, { signal: 'SIGSTOP', api: apis.produce, count: 1 })
  await started.signalled()
  return started
}

for (const partitioner of ['murmur2', 'crc32'])
  t.test(`detects ${partitioner}, and merges the partitions by time`, async (t) => {
    await source(partitioner, numbered(0, 100, partitioner))
    assertMatch(t, await copy(`${partitioner} ${partitioner}-5 -p 5`), {
      code: 0,
      report: { partitioner, records: 100, verifiedRecords: 100, remainingRecords: 0, warnings: [] },
    })
    t.strictSame(
      (await logs(`${partitioner}-5`)).map((log) => log.map(({ timestamp }) => timestamp)),
      range(5).map((index) =>
        numbered(0, 100).flatMap(({ key, timestamp }) => (place[partitioner](key, 5) === index ? timestamp : [])),
      ),
    )
  })

t.test('needs --partitioner if the keys do not show it, and then creates nothing', async (t) => {
  await source(
    'custom',
    numbered(0, 100).map((record, index) => ({ ...record, partition: index % 3 })),
  )
  assertMatch(t, await copy('custom custom-2 -p 2'), { code: 2, stderr: /neither[^]*--partitioner murmur2/ })
  t.notOk((await admin.listTopics()).includes('custom-2'))
  assertMatch(t, await copy('custom custom-2 -p 2 --partitioner crc32'), {
    code: 0,
    report: { warnings: [/ordered by their timestamps/] },
  })
  assertMatch(t, await copy('custom custom-2 -p 2'), { code: 0, report: { partitioner: 'crc32', records: 0 } })
})

t.test('keeps the order of each key across many partitions, fetches and kills', signals, async (t) => {
  await admin.createTopic('wide', { partitions: 130 })
  const records = range(4000).map((index) => {
    // Half of the records have one key, so that its partition needs many fetches.
    const key = Buffer.from(`key-${index % 2 === 0 ? 0 : index % 1000}`)
    return { key, value: Buffer.from(String(index).padEnd(3000)), timestamp: 1 + ((index * 7919) % 1000) }
  })
  await send('wide', records)
  for (const count of [5, 4, 4]) {
    const { ended } = await start('wide wide-7 -p 7', { signal: 'SIGKILL', api: apis.endTxn, count, tickMs: 100 })
    t.equal((await ended).code, null)
  }
  assertMatch(t, await copy('wide wide-7 -p 7'), { code: 0, report: { records: between(1, 3999) } })
  const byKey = (list) =>
    list.map(({ key, value }) => [String(key), Number(String(value))]).sort(([a], [b]) => a.localeCompare(b))
  t.strictSame(byKey((await logs('wide-7')).flat()), byKey(records))
})

t.test('a dry run changes nothing', async (t) => {
  await source('dry', undefined, { 'segment.ms': '7200000' })
  const before = [await admin.listTopics(), await admin.listGroups()]
  assertMatch(t, await copy('dry dry-2 -p 2 --dry-run'), {
    code: 0,
    report: { dryRun: true, offsets: 100, create: { replicationFactor: 1, configs: { 'segment.ms': '7200000' } } },
  })
  assertMatch(t, await copy('dry dry-2 -p 2 -r 3 --dry-run'), refusal('--replication-factor', 1))
  t.strictSame([await admin.listTopics(), await admin.listGroups()], before)
})

t.test('copies records that the configs of the source would now reject or change', async (t) => {
  const unusual = [{ value: Buffer.alloc(5000, '0'), timestamp: 5, partition: 0 }]
  await source('strict', [...numbered(1, 100), ...unusual])
  const configs = {
    'cleanup.policy': 'compact',
    'max.message.bytes': '1000',
    'message.timestamp.before.max.ms': '1000',
    'samsa.deletion.protection': 'true',
  }
  await admin.alterConfigs({ type: 'topic', name: 'strict' }, configs)
  t.equal((await copy('strict strict-2 -p 2')).code, 0)
  t.strictSame(await valuesOf('strict-2'), range(100))
  t.strictSame(await ownConfigs('strict-2'), configs)
})

t.test('keeps append times in every run, and the configs that the user has changed between them', async (t) => {
  await source('stamped', undefined, { 'message.timestamp.type': 'LogAppendTime' })
  await copy('stamped stamped-2 -p 2')
  await admin.alterConfigs({ type: 'topic', name: 'stamped-2' }, { 'retention.ms': '86400000' })
  await send('stamped', numbered(100, 120))
  assertMatch(t, await copy('stamped stamped-2 -p 2'), { code: 0, report: { records: 20, verifiedRecords: 120 } })
  const times = async (topic) =>
    (await logs(topic))
      .flat()
      .map(({ value, timestamp }) => `${value} ${timestamp}`)
      .sort()
  t.strictSame(await times('stamped-2'), await times('stamped'))
  t.strictSame(await ownConfigs('stamped-2'), { 'message.timestamp.type': 'LogAppendTime', 'retention.ms': '86400000' })
})

t.test('writes only to its own target', async (t) => {
  await Promise.all([source('own'), source('other'), admin.createTopic('unrelated', { partitions: 2 })])
  assertMatch(t, await copy('own unrelated -p 2'), refusal('already exists'))
  t.equal((await copy('own own-2 -p 2')).code, 0)
  assertMatch(t, await copy('other own-2 -p 2'), refusal('is a copy of "own"'))
  assertMatch(t, await copy('own own-2 -p 4'), refusal('with 2 partitions, not 4'))
  assertMatch(t, await copy('own own-2 -p 2 --partitioner crc32'), refusal('with the partitioner murmur2'))
  await send(
    'own-2',
    numbered(0, 1).map((record) => ({ ...record, partition: 1 })),
  )
  t.equal((await copy('own own-2 -p 2')).code, 0, 'other producers are harmless while nothing remains')
  await send('own', numbered(100, 101))
  assertMatch(t, await copy('own own-2 -p 2'), refusal('another producer has written to own-2/1'))
  t.strictSame(await valuesOf('unrelated'), [])
})

t.test('notices a recreated topic and lost progress', async (t) => {
  await source('again')
  for (const target of ['again-a', 'again-b', 'again-c']) await copy(`again ${target} -p 2`)
  await admin.deleteTopic('again-a')
  await admin.createTopic('again-a', { partitions: 2 })
  assertMatch(t, await copy('again again-a -p 2'), refusal('"again-a" was deleted and recreated'))
  await admin.deleteTopic('again-a')
  assertMatch(t, await copy('again again-a -p 2'), { code: 0, report: { records: 100, warnings: [/copy restarts/] } })
  await admin.alterGroupOffsets('samsa-copy-again-b', [{ topic: 'again', partition: 1, nextOffset: 0 }])
  assertMatch(t, await copy('again again-b -p 2'), refusal('has lost its progress'))
  await admin.deleteTopic('again')
  await source('again', numbered(0, 200))
  assertMatch(t, await copy('again again-c -p 2'), refusal('an earlier topic "again"'))
})

t.test('commits nothing to a target that is recreated during the copy', signals, async (t) => {
  await source('swapped')
  const stopped = await stoppedCopy('swapped swapped-2 -p 2')
  await admin.deleteTopic('swapped-2')
  await admin.createTopic('swapped-2', { partitions: 2 })
  assertMatch(t, await stopped.resume(), refusal('"swapped-2" was deleted during the copy'))
  t.strictSame(await valuesOf('swapped-2'), [])
})

t.test('does not take over an empty topic that appeared after it was killed', signals, async (t) => {
  await source('late')
  // The first request only validates the topic.
  await (
    await start('late late-2 -p 2', { signal: 'SIGKILL', api: apis.createTopics, count: 2 })
  ).ended
  await admin.createTopic('late-2', { partitions: 2 })
  assertMatch(t, await copy('late late-2 -p 2'), refusal('already exists'))
})

t.test('continues after a kill before each of its commits and config changes', signals, async (t) => {
  const configs = { 'cleanup.policy': 'compact' }
  await source('killed', undefined, configs)
  for (const [api, count] of [...range(1, 6).map((index) => [apis.endTxn, index]), [apis.alterConfigs, 1]]) {
    const target = `killed-${api}-${count}`
    t.equal((await (await start(`killed ${target} -p 2`, { signal: 'SIGKILL', api, count })).ended).code, null)
    const { code, report } = await copy(`killed ${target} -p 2`)
    t.strictSame([code, await valuesOf(target), await ownConfigs(target)], [0, range(100), configs])
    t.equal(
      report.warnings.some((text) => text.includes('read_uncommitted')),
      api === apis.endTxn && count === 3,
    )
  }
})

t.test('Ctrl-C leaves no aborted records', signals, async (t) => {
  await source('stopped')
  const { ended } = await start('stopped stopped-2 -p 2', { signal: 'SIGINT', api: apis.produce, count: 1 })
  assertMatch(t, await ended, refusal('same command again', 130))
  assertMatch(t, await copy('stopped stopped-2 -p 2'), { code: 0, report: { verifiedRecords: 100, abortedRecords: 0 } })
})

t.test('a second copy takes over from the first', signals, async (t) => {
  await source('twice')
  const stopped = await stoppedCopy('twice twice-2 -p 2')
  t.equal((await copy('twice twice-2 -p 2')).code, 0)
  assertMatch(t, await stopped.resume(), refusal('has taken over'))
  t.strictSame(await valuesOf('twice-2'), range(100))
})

t.test('the verification finds a record of another producer, and deleted records', signals, async (t) => {
  await source('checked')
  const stopped = await stoppedCopy('checked checked-a -p 2')
  await send('checked-a', [{ value: null, partition: 0 }])
  assertMatch(t, await stopped.resume(), refusal('verification failed: checked-a/0', 1))
  await (
    await start('checked checked-b -p 1', { signal: 'SIGKILL', api: apis.endTxn, count: 4 })
  ).ended
  await admin.deleteRecords({ topic: 'checked-b', partition: 0, nextOffset: 10 })
  assertMatch(t, await copy('checked checked-b -p 1'), refusal('has 90 records instead of 100', 1))
})

t.test('reports new records and open transactions, which the next run copies', signals, async (t) => {
  await source('live')
  const stopped = await stoppedCopy('live live-2 -p 2')
  await send('live', numbered(100, 107))
  const transaction = await openTransaction(client, 'live', '107')
  assertMatch(t, await stopped.resume(), {
    code: 6,
    report: { records: 100, remainingRecords: 7, openTransactions: [{ partition: 0 }], failures: [Object, Object] },
  })
  await transaction.commit()
  await until('the rest to be copied', async () => (await copy('live live-2 -p 2')).code === 0)
  t.strictSame(await valuesOf('live-2'), range(108))
})

t.test('warns about records and tombstones that the source has removed since the last run', async (t) => {
  await source('expiring', undefined, { 'cleanup.policy': 'compact,delete', 'delete.retention.ms': '0' })
  await copy('expiring expiring-2 -p 2')
  const [first] = await send(
    'expiring',
    range(5).map(() => ({ ...numbered(0, 1)[0] })),
  )
  await admin.deleteRecords({ ...first, nextOffset: first.offset + 3 })
  assertMatch(t, await copy('expiring expiring-2 -p 2'), {
    code: 0,
    report: { records: 2, deletedOffsets: 3, warnings: [/deleted 3 offsets/, /tombstone/] },
  })
})

t.test('warns about the subjects of the source', async (t) => {
  await source('typed')
  await run('schema register typed-value - --type avro', '"string"')
  assertMatch(t, await copy('typed typed-2 -p 2'), { code: 0, report: { warnings: [/"typed-value"/] } })
})

/** Returns the offsets of a group that has read the records of `numbered` below a value. */
const readBelow = (topic: string, value: number) =>
  range(3).map((partition) => ({
    topic,
    partition,
    offset: numbered(0, value).filter((record) => record.partition === partition).length,
  }))
const commit = (groupId: string, offsets, isShare = false) =>
  setGroupPositions(client, { groupId, isShare }, offsets, 60_000)

t.test('positions groups, except those that are active or have moved', async (t) => {
  await source('read')
  await commit('a-done', readBelow('read', 100))
  await commit('b-behind', readBelow('read', 90))
  await commit('c-uneven', [...readBelow('read', 100).slice(1), readBelow('read', 50)[0]])
  await commit('d-active', readBelow('read', 100))
  const consumer = new Consumer({ bootstrapServers: copies.bootstrapServers, groupId: 'd-active', topics: ['read'] })
  const reading = consumer.forEach(() => undefined)
  await until('a member', async () => (await admin.describeGroup('d-active')).members.length > 0)
  const uneven = numbered(0, 100).findIndex(({ partition }, index) => index >= 50 && partition === 0)
  const unread = numbered(50, 100).filter(({ partition }) => partition === 0).length
  assertMatch(t, await copy('read read-1 -p 1 --groups'), {
    ...refusal('"d-active": it has members'),
    report: {
      groups: [
        { group: 'a-done', offsets: [between(100, 101)], unread: 0, repeated: 0 },
        { group: 'b-behind', offsets: [90], unread: 10, repeated: 0 },
        { group: 'c-uneven', offsets: [uneven], unread, repeated: 100 - uneven - unread },
        { group: 'd-active', state: 'failed' },
      ],
    },
  })
  await consumer.close()
  await reading
  await commit('b-behind', readBelow('read', 80))
  await commit('c-uneven', [{ topic: 'read-1', partition: 0, offset: 99 }])
  await admin.deleteRecords({ topic: 'read', partition: 0, nextOffset: 1 })
  await commit('d-active', readBelow('read', 0).slice(0, 1))
  assertMatch(t, await copy('read read-1 -p 1 --groups'), {
    code: 0,
    report: { groups: [{ unread: 0 }, { offsets: [80] }, { state: 'kept' }, { offsets: [0] }] },
  })
})

t.test('completes the offsets of a group that has moved, and fails for one whose records are gone', async (t) => {
  await source('moved')
  const commit = (groupId: string, topic: string, offset: number) =>
    setGroupPositions(client, { groupId, isShare: false }, [{ topic, partition: 0, offset }], 3_600_000)
  for (const group of ['early', 'late']) await commit(group, 'moved', 0)
  await copy('moved moved-2 -p 2')
  await commit('early', 'moved-2', 7)
  assertMatch(t, await copy('moved moved-2 -p 2 --group early'), { code: 0, report: { groups: [{ offsets: [7, 0] }] } })
  await run('topic empty moved-2')
  assertMatch(t, await copy('moved moved-2 -p 2 --group late'), refusal('no longer has 100 records'))
})

t.test('fewer partitions get a higher retention.bytes', async (t) => {
  await source('limited', numbered(0, 100), { 'retention.bytes': '1000000' })
  assertMatch(t, await copy('limited limited-2 -p 2'), { code: 0, report: { warnings: [/retention.bytes=1500000/] } })
  await copy('limited limited-4 -p 4')
  const limits = [await ownConfigs('limited-2'), await ownConfigs('limited-4')]
  t.strictSame(limits, [{ 'retention.bytes': '1500000' }, { 'retention.bytes': '1000000' }])
})

t.test('retention.bytes is raised to the size of the largest partition', async (t) => {
  const records = numbered(0, 300).map((record) => ({ ...record, key: null, value: Buffer.alloc(10_000) }))
  await source('uneven', records, { 'retention.bytes': '1100000' })
  const raised = /retention.bytes=(\d{7}), because a lower limit/
  const { code, report } = await copy('uneven uneven-2 -p 2 --partitioner crc32')
  t.equal(code, 0)
  t.strictSame(await ownConfigs('uneven-2'), { 'retention.bytes': raised.exec(report.warnings.join())?.[1] })
})

t.test('warns if the order of an increase contradicts the timestamps', async (t) => {
  const timestamp = Date.now()
  const late = numbered(0, 60).map((record) => ({ ...record, partition: 0, timestamp: timestamp + 1000 }))
  await source('late-keys', [...numbered(0, 60).map((record) => ({ ...record, timestamp })), ...late])
  assertMatch(t, await copy('late-keys late-keys-2 -p 2 --partitioner murmur2'), {
    code: 0,
    report: { warnings: [/records after a record of the same key with a later timestamp/] },
  })
})

t.test('positions a share group', async (t) => {
  await source('queue')
  await commit('workers', readBelow('queue', 70), true)
  assertMatch(t, await copy('queue queue-1 -p 1 --group workers'), {
    code: 0,
    report: { groups: [{ offsets: [70], unread: 30 }] },
  })
})

t.test('needs exactly the permissions that the manual lists', async (t) => {
  const secured = await startCopies(t, {
    'authorizer.class.name': standardAuthorizer,
    'allow.everyone.if.no.acl.found': true,
  })
  await secured.admin.createTopic('orders', { partitions: 3 })
  await secured.send('orders', numbered(0, 100))
  await secured.admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, nextOffset: 0 }])
  const acl = (resourceType, resourceName, operation, principal = 'User:ANONYMOUS') =>
    ({
      resourceType,
      resourceName,
      operation,
      principal,
      patternType: 'literal',
      host: '*',
      permission: 'allow',
    }) as const
  // A resource that has any ACL is closed to other users. ALTER on the cluster lets this test change the ACLs.
  const closed = ['topic', 'group', 'transactionalId'].map((type) => acl(type, '*', 'all', 'User:admin'))
  const cluster = [acl('cluster', 'kafka-cluster', 'all', 'User:admin'), acl('cluster', 'kafka-cluster', 'alter')]
  await createAcls(secured.client, [...closed, ...cluster], 60_000)
  const needed = (target: string) => [
    ...['read', 'describeConfigs'].map((operation) => acl('topic', 'orders', operation)),
    ...['create', 'read', 'write', 'alterConfigs'].map((operation) => acl('topic', target, operation)),
    acl('group', `samsa-copy-${target}`, 'read'),
    acl('transactionalId', `samsa-copy-${target}`, 'write'),
    acl('group', 'billing', 'read'),
  ]
  const codes = []
  for (const missing of range(needed('').length + 1)) {
    const granted = needed(`copy-${missing}`).filter((_, index) => index !== missing)
    await createAcls(secured.client, granted, 60_000)
    // The last round lacks nothing, and gives up the permission on the cluster.
    const isLast = missing === needed('').length
    if (isLast) await deleteAcls(secured.client, [acl('cluster', 'kafka-cluster', 'alter')], 60_000)
    codes.push((await secured.copy(`orders copy-${missing} -p 2 --group billing`)).code)
    if (!isLast) for (const entry of granted) await deleteAcls(secured.client, [entry], 60_000)
  }
  t.strictSame(codes, [4, 4, 4, 4, 4, 4, 4, 4, 4, 0])
})
