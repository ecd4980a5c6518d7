/** Tests share groups in `samsa consume`, `samsa group` and `samsa explain`. */
import t from 'tap'
import { numbers, startQueues } from '../../../client/share/queue-fixture.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'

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
    'TOPIC    PARTITION  START  END  LAG  IN PROGRESS  DEAD LETTERS  DISCARDED  EXPIRED\n' +
      'counted          0      5    5    0            0             1          2        2\n',
  )
  assertMatch(t, await run('explain group counted'), {
    stdout:
      /^counted has lost 2 records in counted\/0[^]*has given up on 3 records in the last 5 min[^]*Status: Unhealthy\.\n$/,
  })
})

/** Rejects the given number of records. */
async function reject(name: string, count: number): Promise<void> {
  const stop = new AbortController()
  let rejected = 0
  await consumer(name, { signal: stop.signal }).forEach(
    (record) => {
      if (++rejected === count) stop.abort()
      return record.reject('No such customer')
    },
    { concurrency: count },
  )
}

const topicOf = async (name: string) => (await json(`group describe ${name}`)).groups[0].topics[0]

t.test('a dead-letter topic that cannot be used is rejected when it is set', async (t) => {
  await admin.createTopic('dlq.foreign', { partitions: 1 })
  await admin.createTopic('dlq.compacted', {
    partitions: 1,
    configs: { 'errors.deadletterqueue.group.enable': 'true', 'cleanup.policy': 'compact' },
  })
  const set = (name: string) => run(`config set group picky errors.deadletterqueue.topic.name=${name}`)
  assertMatch(t, await set('jobs'), { code: 1, stderr: /must start with "dlq\."/ })
  assertMatch(t, await set('dlq.a/b'), { code: 1, stderr: /Topic name is invalid/ })
  assertMatch(t, await set('dlq.foreign'), {
    code: 1,
    stderr: /samsa config set topic dlq.foreign errors.deadletterqueue.group.enable=true/,
  })
  assertMatch(t, await set('dlq.compacted'), { code: 1, stderr: /compaction removes dead letters/ })
})

t.test('failed records are kept while their dead letters cannot be written, and the reason is shown', async (t) => {
  await create('kept', numbers(2))
  await admin.createTopic('dlq.kept', { partitions: 1 })
  await reject('kept', 2)
  assertMatch(t, await topicOf('kept'), {
    lag: 2,
    awaitingDeadLetter: 2,
    discarded: 0,
    deadLetterProblem: /does not accept dead letters/,
  })
  assertMatch(t, await run('group describe kept'), {
    stderr: /dead letters cannot be written, so the group is keeping 2 failed records/,
  })
  assertMatch(t, await json('explain group kept'), {
    status: 'unhealthy',
    findings: [{ cause: 'dead letters blocked' }],
  })
  await admin.alterConfigs({ type: 'topic', name: 'dlq.kept' }, { 'errors.deadletterqueue.group.enable': 'true' })
  assertMatch(t, await read('dlq.kept', 2), [{ value: '0' }, { value: '1' }], 'no worker is needed')
})

t.test('a rejected dead letter does not affect the others, and is discarded only on request', async (t) => {
  await create('mixed', [])
  await admin.createTopic('dlq.mixed', {
    partitions: 1,
    configs: { 'errors.deadletterqueue.group.enable': 'true', 'cleanup.policy': 'compact' },
  })
  await producer.send(
    'mixed',
    ['a', 'b', null, 'd'].map((key) => ({ key, value: 'job' })),
  )
  await reject('mixed', 4)
  const stateWhen = (isMet: (topic: Record<string, unknown>) => boolean) =>
    until('the counts', async () => {
      const topic = await topicOf('mixed')
      return isMet(topic) && topic
    })
  assertMatch(t, await stateWhen(({ lag, deadLetterProblem }) => lag === 1 && deadLetterProblem !== null), {
    deadLettered: 3,
    discarded: 0,
    deadLetterProblem: /rejects the dead letter of offset 2/,
  })
  assertMatch(t, await run('config set group mixed errors.deadletterqueue.topic.name='), { code: 0 })
  assertMatch(t, await stateWhen(({ lag }) => lag === 0), { deadLettered: 3, discarded: 1, deadLetterProblem: null })
})

t.test('records that are deleted while no worker runs are reported, even in a new partition', async (t) => {
  await create('idle', ['first'])
  await run('consume idle --share-group idle --max 1')
  await admin.createPartitions('idle', 2)
  for (const partition of [0, 1])
    await runCommand(['produce', 'idle', '-p', String(partition), '--bootstrap', bootstrapServers], { input: 'a\nb\n' })
  assertMatch(t, await topicOf('idle'), { lag: 4, expired: 0 })
  await admin.deleteRecords({ topic: 'idle', partition: 0, nextOffset: 3 })
  await admin.deleteRecords({ topic: 'idle', partition: 1, nextOffset: 1 })
  assertMatch(t, await topicOf('idle'), { lag: 1, expired: 3 })
  assertMatch(t, await json('explain group idle'), {
    status: 'unhealthy',
    findings: [{ cause: 'records removed' }, { cause: 'no members' }],
  })
})

t.test('explain names the worker and the record of a stuck handler', async (t) => {
  await create('stuck', numbers(101), {
    'share.record.lock.duration.ms': '2000',
    'share.partition.max.record.locks': '100',
  })
  const worker = consumer('stuck', { clientId: 'resizer', onRetry: () => undefined })
  const running = worker.forEach(({ value }) => value === '0' && new Promise(() => undefined), { concurrency: 20 })
  const { findings } = await until('the diagnosis', async () => {
    const result = await json('explain group stuck').catch(() => undefined)
    return result?.status === 'stuck' && result
  })
  assertMatch(t, findings[0], {
    cause: 'handler stuck',
    sentences: [/resizer \(127.0.0.1\) has held record 0 of stuck\/0 for/],
  })
  await Promise.all([worker.close(), running])
})

t.test('deleting a topic reports the records that share groups had not finished', async (t) => {
  await create('dropped', numbers(3))
  await run('consume dropped --share-group dropped --max 1')
  const stderr = /^Share group "dropped" has lost 2 unfinished records of topic "dropped"\.\nUsed the cluster .*\n$/
  assertMatch(t, await run('topic delete dropped'), { code: 0, stderr })
})

t.test('an ACL denial names the permission that is missing', async (t) => {
  const secured = await startQueues(t, 1, {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  })
  const errorOf = async (words: string) =>
    (await runCommand([...words.split(' '), '--bootstrap', secured.bootstrapServers])).stderr
  await secured.create('guarded', ['job'])
  await errorOf('acl allow ANONYMOUS to describe guarded')
  await assertRejects(
    t,
    secured.consumer('guarded').forEach(() => undefined),
    /may not read topic "guarded"/,
  )
  await errorOf('acl allow other to read group guarded')
  assertMatch(t, await errorOf('group describe guarded'), /may not describe group "guarded"/)
})
