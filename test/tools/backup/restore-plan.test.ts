/** Tests that a restore lists its changes, and makes no others. */
import t from 'tap'
import { exportMetadata } from '../../../lib/tools/backup/cut.ts'
import { assertExcludes, assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { compacted, frequentCleanup, newLocation, start, withAuthorizer } from './support.ts'

const location = await newLocation(t)
const source = await start(t, { topics: { orders: { partitions: 1 } }, set: withAuthorizer })
const setCluster = ({ admin }, configs) => admin.alterConfigs({ type: 'broker', name: '' }, configs)
const settingsOf = async ({ client }) => (await exportMetadata(client, 30_000)).settings

for (const ageHours of [3, 2, 0, 3])
  await source.producer.send('orders', { value: 'x', timestamp: Date.now() - ageHours * 3_600_000 })
await source.admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, nextOffset: 1 }])
for (const words of [
  'user create contractor --generate',
  'acl allow contractor to read orders',
  'quota set user contractor read 1MB',
])
  await source.json(words)
await setCluster(source, { 'log.retention.ms': '3600000', 'plugin.token': 'top-secret' })
await source.json(`backup ${location}`)

t.test('the dry run and the summary list every change to a new cluster', async (t) => {
  const target = await start(t, { set: { ...withAuthorizer, 'min.insync.replicas': 2 } })
  const before = await exportMetadata(target.client, 30_000)
  const preview = await target.json(`restore ${location} --dry-run`)
  t.strictSame(
    preview.changes.map(({ action, description }) => `${action} ${description}`),
    [
      'create topic "orders" with 1 partition, 1 replica',
      'set the offsets of group "billing" in 1 partition',
      'set the cluster config log.retention.ms=3600000',
      'set the cluster config plugin.token=[hidden]',
      'create user "contractor"',
      'set the quota: user contractor read 1MB',
      'add the ACL: allow contractor to read topic orders',
    ],
  )
  t.strictSame(preview.expiredRecords, { orders: 2 }, 'retention stops at the first recent record')
  assertMatch(t, preview.warnings, [
    /keeps min.insync.replicas=2/,
    /"orders" \(1 instead of 2\)/,
    /delete up to 2 old records/,
  ])
  t.strictSame([await settingsOf(target), await target.admin.listTopics()], [before.settings, []])

  const { code, out } = await target.run(`restore ${location}`)
  t.equal(code, 0)
  t.strictSame(
    [...preview.warnings, ...preview.changes.map(({ description }) => description)].filter(
      (text) => !out.includes(text),
    ),
    [],
  )
  assertExcludes(t, out, 'top-secret')
  const saved = await settingsOf(source)
  t.strictSame(await settingsOf(target), {
    ...saved,
    clusterConfigs: { ...saved.clusterConfigs, 'min.insync.replicas': '2' },
  })

  const bySize = `restore ${location} --rename orders=small -c retention.ms=-1 -c retention.bytes=69 --dry-run`
  t.strictSame((await target.json(bySize)).expiredRecords, { small: 3 })
})

t.test('settings do not return to a cluster that is in use, unless a flag asks for them', async (t) => {
  for (const words of ['user delete contractor', 'acl remove contractor to read orders']) await source.json(words)
  await setCluster(source, { 'log.retention.ms': '-1' })
  await source.admin.deleteTopic('orders')
  const other = await start(t, { topics: { other: { partitions: 1 } }, set: withAuthorizer })
  for (const [target, flags, reason] of [
    [source, '', 'the backup was taken from this cluster'],
    [source, ' --rename *=copy-*', 'topics are renamed'],
    [other, '', 'this cluster is in use: it has the topic "other"'],
  ] as const) {
    const before = await settingsOf(target)
    assertMatch(t, await target.run(`restore ${location}${flags}`), {
      code: 0,
      out: new RegExp(`leaves out 1 user, 1 ACL.*, because ${reason}`),
    })
    t.strictSame(await settingsOf(target), before)
  }
  assertMatch(t, await source.run(`restore ${location} --settings only`), {
    code: 0,
    out: containing(
      'Set the cluster config log.retention.ms=3600000 (instead of -1).\nCreated user "contractor".\nAdded the ACL',
    ),
  })
  await other.json(`restore ${location} --rename orders=again --settings include`)
  t.strictSame(await settingsOf(other), await settingsOf(source))
  t.equal((await other.run(`restore ${location} --settings only --topic orders`)).code, 2)
})

t.test('group configs are validated against the restored topics and cluster configs', async (t) => {
  const optIn = { 'errors.deadletterqueue.group.enable': true }
  const topics = { 'failed.jobs': { partitions: 1, config: optIn } }
  const set = { 'group.consumer.max.session.timeout.ms': 90_000 }
  const [node, same, stricter, folder] = await Promise.all([
    start(t, { topics, set }),
    start(t, { set }),
    start(t),
    newLocation(t),
  ])
  await setCluster(node, { 'errors.deadletterqueue.topic.name.prefix': 'failed.' })
  const accepted = { 'errors.deadletterqueue.topic.name': 'failed.jobs', 'share.auto.offset.reset': 'earliest' }
  await node.admin.alterConfigs(
    { type: 'group', name: 'workers' },
    { ...accepted, 'consumer.session.timeout.ms': '90000' },
  )
  await node.json(`backup ${folder}`)

  const preview = await same.json(`restore ${folder} --dry-run`)
  t.strictSame(
    [preview.warnings, preview.notChecked.at(-1)],
    [[], 'whether the restored cluster accepts the configs of groups'],
  )
  await same.json(`restore ${folder}`)
  t.strictSame(await settingsOf(same), await settingsOf(node))

  for (const flags of ['', ' --settings only --dry-run']) {
    const { code, json } = await stricter.run(`restore ${folder}${flags} --json`)
    t.equal(code, 1)
    assertMatch(t, json().omittedSettings, [
      /^the config consumer.session.timeout.ms of group "workers" is not restored/,
    ])
  }
  t.strictSame((await settingsOf(stricter)).groupConfigs, [{ groupId: 'workers', configs: accepted }])
  t.equal((await stricter.producer.send('failed.jobs', { value: 'x' })).offset, 0, 'the restore has finished')
})

t.test('a restored tombstone gets a new delete horizon', async (t) => {
  const config = { ...compacted, 'delete.retention.ms': '1h' }
  const [node, folder] = await Promise.all([
    start(t, { topics: { table: { partitions: 1, config } }, set: frequentCleanup }),
    newLocation(t),
  ])
  const compact = (topic: string, key: string) =>
    until(`the first value of ${key} is removed`, async () => {
      await node.producer.send(topic, { key: 'filler', value: 'x' })
      return (await node.records(topic)).filter((record) => record.key === key).length === 1
    })
  for (const value of ['x', null]) await node.producer.send('table', { key: 'deleted', value })
  await compact('table', 'deleted')
  await node.json(`backup ${folder}`)
  const tombstone = (await node.records('table')).filter(({ key }) => key === 'deleted')
  await node.cluster.advance('2h')
  await node.json(`restore ${folder} --rename table=copy`)
  for (const value of ['1', '2']) await node.producer.send('copy', { key: 'new', value })
  await compact('copy', 'new')
  t.strictSame(
    (await node.records('copy')).filter(({ key }) => key === 'deleted'),
    tombstone,
  )
})
