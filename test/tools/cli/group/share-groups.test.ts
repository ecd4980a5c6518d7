/** Tests share groups in `samsa consume`, `samsa group` and `samsa explain`. */
import t from 'tap'
import { numbers, startQueues } from '../../../client/share/queue-fixture.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'

t.setTimeout(240_000)
const { admin, producer, create, consumer, read, bootstrapServers } = await startQueues(t)
const run = (words: string) => runCommand([...words.split(' '), '--bootstrap', bootstrapServers])
const json = async (words: string) => JSON.parse((await run(`${words} --json`)).stdout)

t.test('consume accepts exactly the records that it prints, and group reset delivers them again', async (t) => {
  await admin.createTopic('jobs', { partitions: 1 })
  await producer.send(
    'jobs',
    numbers(6).map((value) => ({ value })),
  )
  assertMatch(t, await run('consume jobs --share-group cli --max 2'), { code: 0, stdout: '0\n1\n', stderr: '' })
  assertMatch(t, await json('group list --type share'), { groups: [{ group: 'cli', type: 'share', state: 'Empty' }] })
  assertMatch(t, await json('group lag cli'), {
    groups: [{ lag: 4, partitions: [{ committed: 2, end: 6, discarded: 0 }] }],
  })
  assertMatch(t, await json('group lag'), { groups: [{ group: 'cli', topic: 'jobs', lag: 4 }] })
  assertMatch(t, await run('explain group cli'), { stdout: /cli has no members, and 4 records that are not finished/ })
  assertMatch(t, await run('consume jobs --share-group cli --exit-at-end'), { code: 0, stdout: '2\n3\n4\n5\n' })
  assertMatch(t, await json('group reset cli --all-topics --shift-by -1'), {
    executed: false,
    offsets: [{ before: 6, after: 5 }],
  })
  assertMatch(t, await run('group reset cli --topic jobs --to-offset 4 --execute'), { code: 0 })
  assertMatch(t, await run('consume jobs --share-group cli --exit-at-end'), { code: 0, stdout: '4\n5\n' })
  assertMatch(t, await run('group delete-offsets cli --topic jobs:0'), { code: 2, stderr: /only for whole topics/ })
  assertMatch(t, await json('group delete-offsets cli --topic jobs'), { deleted: [{ topic: 'jobs', partition: 0 }] })
  assertMatch(t, await json('group lag cli'), { groups: [{ partitions: [] }] })
  assertMatch(t, await json('group delete cli'), { deleted: ['cli'] })
  assertMatch(t, await run('group describe cli'), { stderr: /group "cli" does not exist/ })
})

t.test('group reset creates a share group only with --share', async (t) => {
  assertMatch(t, await run('group reset new --share --topic jobs --to-earliest --execute'), { code: 0 })
  assertMatch(t, await json('group describe new'), { groups: [{ type: 'share', lag: 6 }] })
  assertMatch(t, await run('group reset plain --topic jobs --to-earliest --execute'), { code: 0 })
  assertMatch(t, await run('group reset plain --share --topic jobs --to-earliest'), { stderr: /not a share group/ })
  assertMatch(t, await run('consume jobs --share-group plain'), { stderr: /not a share group/ })
  assertMatch(t, await run('consume jobs --group new'), { stderr: /not a consumer group/ })
})

t.test('every record that a group gives up on is counted and shown', async (t) => {
  await create('counted', numbers(5))
  const rejectOne = async () => {
    const stop = new AbortController()
    await consumer('counted', { signal: stop.signal }).forEach((record) => (stop.abort(), record.reject()))
  }
  await rejectOne()
  await read('dlq.counted', 1)
  await admin.alterConfigs({ type: 'group', name: 'counted' }, { 'errors.deadletterqueue.topic.name': null })
  await rejectOne()
  await admin.deleteRecords({ topic: 'counted', partition: 0, nextOffset: 4 })
  await rejectOne()
  const counts = { lag: 0, deadLettered: 1, discarded: 2, expired: 2 }
  const topics = await until('the counts', async () => {
    const [group] = (await json('group describe counted')).groups
    return group.lag === 0 && group.topics
  })
  assertMatch(t, topics, [counts])
  t.equal(
    (await run('group lag counted')).stdout.split('\n').slice(1).join('\n'),
    'TOPIC    PARTITION  START  END  LAG  DEAD LETTERS  DISCARDED  EXPIRED\n' +
      'counted          0      5    5    0             1          2        2\n',
  )
  assertMatch(t, await run('explain group counted'), { stdout: /moved past 5 records without accepting them/ })
})
