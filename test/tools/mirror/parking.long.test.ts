/** Parked topics and their remedies, lookups by time, and the stored state of earlier versions. */
import t from 'tap'
import { setGroupPositions } from '../../../lib/client/admin/group-positions.ts'
import { listOffsets } from '../../../lib/client/admin/offsets.ts'
import { Consumer } from '../../../lib/client/index.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { reservationFor } from '../../../lib/tools/mirror/route.ts'
import { compareLookups } from '../../../lib/tools/mirror/time-lookups.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { program } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { followAdvice } from './advice.ts'
import { logOf, openTransaction, plant, startSide } from './clusters.ts'

const source = await startSide(t)
const target = await startSide(t, { set: { 'log.retention.check.interval.ms': 200 } })
const route = `--from ${source.bootstrapServers} --to ${target.bootstrapServers}`
const back = `--from ${target.bootstrapServers} --to ${source.bootstrapServers}`
const samsa = (line: string, input = '') => runCommand(line.split(' '), { input })
const start = (line: string) => startChild(process.execPath, [program, ...line.split(' ')])
const mirror = (topics: string) => `mirror ${route} --topics ${topics} --keep-offsets -e`
const cutover = (topics: string) => `mirror cutover ${route} --topics ${topics} --quiet-period 0.01`
const failure = (code: number, text: string) => ({ code, stderr: containing(text) })
const at = (baseOffset: number, value: string, timestamp = 1000) =>
  buildBatch([{ value: Buffer.from(value), timestamp }], { baseOffset })
async function status(topics: string) {
  const { code, stdout } = await samsa(`mirror status ${route} --topics ${topics} --json`)
  return { code, ...JSON.parse(stdout) }
}

t.test('a running mirror outlives deleted and recreated topics, and resumes one after its reset', async (t) => {
  for (const topic of ['orders', 'scratch', 'gone']) await source.send(topic, 'a')
  const running = await start(`mirror ${route} --topics orders,scratch,gone --keep-offsets`)
  const arrives = (topic: string, value: string) =>
    until(`${value} is copied`, async () => (await target.values(topic).catch(() => [])).includes(value))
  await arrives('scratch', 'a')
  for (const topic of ['gone', 'scratch']) await source.admin.deleteTopic(topic)
  await source.send('scratch', 'new')
  await until('both are parked', () =>
    ['gone', 'scratch'].every((name) => running.stderr().includes(`"${name}" is parked`)),
  )
  await source.send('orders', 'b')
  await arrives('orders', 'b')
  assertMatch(t, await status('orders,scratch'), {
    code: 6,
    topics: [{ parked: false }, { state: 'foreign', phase: 'recreated', parked: true }],
  })
  assertMatch(t, await status('orders,scratch --exclude scratch'), { code: 0, topics: [{ topic: 'orders' }] })
  await followAdvice(samsa, `mirror status ${route} --topics scratch`)
  await arrives('scratch', 'new')
  running.process.kill('SIGTERM')
  t.equal((await running.ended).code, 5, 'the deleted topic is still reported')
})

t.test('rejected records and conflicting configs park their topics until the cause is fixed', async (t) => {
  await samsa(`topic create table -c cleanup.policy=compact -b ${source.bootstrapServers}`)
  await target.admin.createTopic('table')
  const line = `mirror ${route} --topics large,small,table -e`
  for (const topic of ['large', 'small']) await source.send(topic, 'a')
  assertMatch(t, await samsa(`${line} --exclude table`), { code: 0 })
  await Promise.all([source.send('large', 'x'.repeat(5000)), source.send('small', 'b')])
  assertMatch(t, await samsa(`${line} -c max.message.bytes=1000`), { stderr: containing('the copy is incomplete') })
  await target.settled('small')
  t.strictSame(await target.values('small'), ['a', 'b'])
  assertMatch(t, await status('large,small,table'), {
    code: 3,
    topics: [
      { reason: containing('cannot copy large/0 from offset 1 on') },
      { reason: null },
      { reason: containing('cleanup.policy=delete in the target') },
    ],
  })
  assertMatch(t, await samsa(`${line} -c cleanup.policy=delete`), { code: 0 })
  assertMatch(t, await status('large,small,table'), { code: 0, lag: 0 })
})

t.test(
  'a truncated topic stays parked, and its reset rewinds a moved group only to the first difference',
  async (t) => {
    await source.send('cut', 'a', 'b', 'c')
    await source.commit('slow', 'cut', 1)
    await samsa(mirror('cut'))
    await plant(target.client, 'cut', [at(3, 'lost')])
    await Promise.all([target.commit('slow', 'cut', 2), target.commit('fast', 'cut', 3)])
    assertMatch(t, await samsa(mirror('cut')), failure(6, 'was truncated'))
    await source.send('cut', 'd', 'e')
    assertMatch(t, await samsa(mirror('cut')), failure(6, 'was truncated'), 'although the source has grown again')
    assertMatch(t, await status('cut'), { code: 6, topics: [{ parked: true }] })

    const reset = `mirror reset ${route} --topics cut`
    const member = new Consumer({ bootstrapServers: target.bootstrapServers, groupId: 'fast', topics: ['cut'] })
    await new Promise((resolve) => void member.forEach(resolve))
    assertMatch(t, await samsa(`${reset} --yes`), failure(6, 'group "fast" has members'))
    await member.close()
    await target.commit('fast', 'cut', 4)
    assertMatch(t, await samsa(reset), failure(2, 'discard offsets 3 to 3 of cut/0'))
    assertMatch(t, await samsa(`${reset} --dry-run`), { code: 0, stdout: containing('group "slow" to offset 2') })
    t.strictSame([await source.offsets('slow'), await target.values('cut')], [[1], ['a', 'b', 'c', 'lost']])
    assertMatch(t, await followAdvice(samsa, mirror('cut')), { code: 0 })
    t.strictSame(await logOf(target.client, 'cut'), await logOf(source.client, 'cut'))
    t.strictSame([await target.offsets('slow'), await target.offsets('fast')], [[2], [3]])
  },
)

t.test('a reset never deletes the original, or an unrelated topic', async (t) => {
  await Promise.all([source.send('precious', 'a'), source.send('unrelated', 'a'), target.send('unrelated', 'b')])
  for (const line of [mirror('precious'), `${cutover('precious')} --yes`]) {
    await samsa(line)
    assertMatch(t, await samsa(`mirror reset ${back} --topics precious --yes`), { code: 6 })
  }
  assertMatch(t, await followAdvice(samsa, mirror('unrelated')), failure(6, 'were not copied to the source'))
  t.strictSame([await source.values('precious'), await target.values('unrelated')], [['a'], ['b']])
})

t.test('after writes to both clusters, the advice merges them, and a group skips neither', async (t) => {
  await source.send('split', 'a')
  await samsa(`${cutover('split')} --yes`)
  await Promise.all([source.send('split', 'stray'), target.send('split', 'b')])
  await target.commit('splitters', 'split', 2)
  assertMatch(t, await followAdvice(samsa, mirror('split')), { code: 0 })
  t.strictSame([await target.values('split'), await target.offsets('splitters')], [['a', 'stray', 'b'], [1]])
})

t.test('a rollback uses the marks of 0.6.0, and only the positions of the current attempt', async (t) => {
  const store = (side, groupId: string, topic: string, offset: number, metadata: string) =>
    setGroupPositions(side.client, { groupId, isShare: false }, [{ topic, partition: 0, offset, metadata }], 60_000)
  const { clusterId } = await source.client.metadata([])
  for (const [topic, returned, offset, copyId] of [
    ['current', ['c'], 3, undefined],
    ['earlier', [], 1, (await target.client.topic('orders')).id],
    ['earlier-without-id', [], 1, zeroUuid],
  ] as const) {
    await Promise.all([source.send(topic, 'a', 'b', ...returned), target.send(topic, 'a', 'b', 'c', 'd')])
    const [original, copy] = await Promise.all([source, target].map(({ client }) => client.topic(topic)))
    await store(target, 'samsa-mirror-cutover', topic, 2, `samsaRetain mirror:${clusterId}:${original.id}`)
    await store(source, 'samsa-mirror', topic, offset, `0,${offset},0@${copyId ?? copy.id}@${offset}@samsaRetain`)
    assertMatch(t, await status(topic), { topics: [{ phase: copyId === undefined ? 'rolled-back' : 'cut-over' }] })
    assertMatch(t, await samsa(`mirror ${back} --topics ${topic} -e`), { code: 0 })
    await source.settled(topic)
    t.strictSame(await source.values(topic), ['a', 'b', 'c', 'd'], topic)
  }
})

t.test('the batches that fill gaps change neither lookups by time nor retention', async (t) => {
  await samsa(`topic create gaps -c samsa.restoring=test -b ${target.bootstrapServers}`)
  await plant(target.client, 'gaps', [at(0, 'a', 1000)], 2)
  await plant(target.client, 'gaps', [at(2, 'b', 2000), at(3, 'c', 3000)], 5)
  const maxTimestamp = -3
  for (const [timestamp, offset] of [
    [1500, 2],
    [3000, 3],
    [3001, -1],
    [maxTimestamp, 3],
  ])
    assertMatch(t, await listOffsets(target.client, [{ topic: 'gaps', partition: 0, timestamp }], 60_000), [{ offset }])
  await samsa(`config unset topic gaps samsa.restoring -b ${target.bootstrapServers}`)
  await until(
    'the records of 1970 expire',
    async () => (await logOf(target.client, 'gaps').catch(() => undefined))?.start === 5,
  )
})

t.test('the comparison of lookups finds a marker that makes only the copy start too early', async (t) => {
  const oldest = Date.now() - 60_000
  await samsa(`topic create times -c samsa.restoring=test -b ${source.bootstrapServers}`)
  await plant(source.client, 'times', [at(2, 'a', oldest), at(3, 'b', oldest + 10)])
  await target.admin.createTopic('times')
  await (await openTransaction(target.client, 'times', 'aborted')).abort()
  await target.settled('times')
  await target.producer.send('times', [
    { value: 'a', timestamp: oldest },
    { value: 'b', timestamp: oldest + 10 },
  ])
  const compare = (from, to) =>
    compareLookups(
      { source: from.client, target: to.client, groupId: '', rename: (topic) => topic, translates: () => false },
      [{ topic: 'times', partition: 0, end: 4, oldest, newest: oldest + 10 }],
      60_000,
    )
  assertMatch(t, await compare(source, target), [
    { message: containing('finds offset 3 in the source, but 0 in the target') },
  ])
  t.strictSame(await compare(target, source), [])

  const reservation = reservationFor(
    (await source.client.metadata([])).clusterId,
    (await source.client.topic('times')).id,
  )
  await samsa(`config set topic times samsa.restoring=${reservation} -b ${target.bootstrapServers}`)
  const { code, stdout, stderr } = await samsa(`${cutover('times')} --yes --json`)
  assertMatch(t, { code, stderr }, failure(0, 'samsa mirror reset'), 'the cutover only warns')
  assertMatch(t, JSON.parse(stdout), { topics: ['times'], warnings: [containing('a lookup of timestamp')] })
})

t.test('without a terminal, the cutover reads a piped answer, but does not wait for it forever', async (t) => {
  await source.send('scripted', 'a')
  const child = await start(`${cutover('scripted')} --answer-timeout 0.1`)
  t.equal((await child.ended).code, 2)
  assertMatch(t, await samsa(cutover('scripted'), 'no\n'), failure(1, 'no topic was opened'))
  assertMatch(t, await samsa(cutover('scripted'), 'yes\n'), { code: 0, stdout: containing('Opened scripted') })
})

t.test('the status fails after a rollback only once the source has records that the copy lacks', async (t) => {
  await source.send('idle', 'a')
  await samsa(`${cutover('idle')} --yes`)
  await samsa(`mirror ${back} --topics idle -e`)
  const topics = [{ state: 'cut-over', phase: 'rolled-back' }]
  assertMatch(t, await status('idle'), { code: 0, topics, problems: [] })
  await source.send('idle', 'b')
  assertMatch(t, await status('idle'), { code: 6, topics, problems: [containing('was rolled back')] })
})

t.test('a rejected mirror in the opposite direction does not keep a mirror from sharing its target', async (t) => {
  const line = `mirror ${route} --topics shared -e`
  await source.send('shared', 'a')
  await samsa(line)
  assertMatch(t, await samsa(`mirror ${back} --topics shared -e`), { code: 6 })
  await Promise.all([target.send('shared', 'other'), source.send('shared', 'b')])
  assertMatch(t, await samsa(line), { code: 0 })
  await target.settled('shared')
  t.strictSame(await target.values('shared'), ['a', 'other', 'b'])
})

t.test('opens a copy without its source', async (t) => {
  await source.send('orphan', 'a')
  await samsa(mirror('orphan'))
  await source.server.stop()
  const line = `${cutover('orphan')} --without-source`
  assertMatch(t, await samsa(line), failure(2, '--yes'))
  assertMatch(t, await samsa(`${line} --yes`), { code: 0, stdout: containing('from offset 1 on') })
  await target.send('orphan', 'b')
  t.strictSame(await target.values('orphan'), ['a', 'b'])
})
