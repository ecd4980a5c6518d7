/** Tests which broker coordinates a group, and what happens to requests when the coordinator changes. */
import t from 'tap'
import { partitionOfKey } from '../../../../lib/common/partition-of-key.ts'
import { encodeRecord } from '../../../../lib/node/broker/groups/record-codec.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { Caller } from '../../../../lib/node/coordinator/groups/requests.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { batchWith } from '../batches.ts'
import { watched } from '../fixture.ts'
import { request, commit, committed, groupsWorld, join, joining, advance, settled } from './groups-world.ts'

t.test('a group id maps to the same offsets partition as in Kafka', (t) => {
  t.equal(partitionOfKey('', 50), 0)
  t.equal(partitionOfKey('hello', 50), 99_162_322 % 50)
  t.equal(partitionOfKey('Hello World', 50), 862_545_276 % 50, 'the sign of the hash is ignored')
  t.equal(partitionOfKey('polygenelubricants', 50), 0, 'the smallest int32 has no absolute value')
  t.equal(partitionOfKey('grüße', 7), partitionOfKey('grüße', 7))
  t.end()
})

t.test('a new coordinator serves the committed offsets, and other brokers reject requests', async (t) => {
  const { w, log } = await groupsWorld()
  t.strictSame(w.brokers.get(2)?.groups.coordinatorOf('g'), { error: 'NONE', nodeId: 1 })
  t.equal(await commit(w, 1, 'g', 7), 'NONE')
  t.equal(await commit(w, 2, 'g', 8), 'NOT_COORDINATOR')
  t.equal(await committed(w, 1, 'g'), 7)
  w.kill(1)
  w.logs.get(2)!.cached = false
  w.fence(1)
  t.strictSame(w.brokers.get(3)?.groups.coordinatorOf('g'), { error: 'NONE', nodeId: 2 })
  t.equal(await committed(w, 2, 'g'), 'COORDINATOR_LOAD_IN_PROGRESS', 'requests fail while the groups are loaded')
  assertMatch(t, await w.brokers.get(2)?.groups.list(), { error: 'COORDINATOR_LOAD_IN_PROGRESS' })
  await settled()
  w.logs.get(2)!.cached = true
  t.equal(await committed(w, 2, 'g'), 7)
  assertMatch(t, await w.brokers.get(2)?.groups.list(), { error: 'NONE', groups: [{ groupId: 'g', state: 'Empty' }] })
  t.equal(await committed(w, 3, 'g'), 'NOT_COORDINATOR')
  t.equal(await commit(w, 2, 'g', 9), 'NONE')
  await w.start(1)
  await settled()
  w.lead(log, 3)
  await settled()
  t.equal(await committed(w, 3, 'g'), 9)
  w.lead(log, 3)
  await settled()
  t.equal(await commit(w, 3, 'g', 10), 'NONE', 'it continues when it is elected again')
  t.equal(await committed(w, 2, 'g'), 'NOT_COORDINATOR', 'the old coordinator has resigned')
})

t.test('a coordinator that has lost contact with the controller rejects requests until it reconnects', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  t.equal(await join(w, 1, 'm'), 'NONE')
  const waiting = watched(request(w, 1, 'joinGroup', { groupId: 'm', ...joining }))
  await settled()
  t.equal(waiting.result(), undefined)
  w.brokers.get(1)?.leadership.contactChanged(true)
  t.equal(await committed(w, 1, 'g'), 'NOT_COORDINATOR')
  await settled()
  t.equal(waiting.result(), 'NOT_COORDINATOR')
  w.brokers.get(1)?.leadership.contactChanged(false)
  await settled()
  t.equal(await committed(w, 1, 'g'), 1)
})

t.test('a coordinator whose broker session has expired rejects requests, even before its timers run', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.sessionsOver.add(1)
  t.equal(await committed(w, 1, 'g'), 'NOT_COORDINATOR')
  t.equal(await commit(w, 1, 'g', 2), 'NOT_COORDINATOR')
  t.equal(w.log(1, log).batches.length, 1, 'requests that cannot be acknowledged are not appended')
  w.sessionsOver.delete(1)
  t.equal(await committed(w, 1, 'g'), 'COORDINATOR_LOAD_IN_PROGRESS')
  await settled()
  t.equal(await committed(w, 1, 'g'), 1)
})

t.test('pending group requests complete when the coordinator resigns or stops, or on a disconnect', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await join(w, 1, 'm'), 'NONE')
  const gone = new AbortController()
  const abandoned = watched(request(w, 1, 'joinGroup', { groupId: 'm', ...joining }, gone.signal))
  const waiting = watched(request(w, 1, 'joinGroup', { groupId: 'm', ...joining }))
  await settled()
  gone.abort()
  await settled()
  t.equal(
    await request(w, 1, 'joinGroup', { groupId: 'm', ...joining }, gone.signal),
    'COORDINATOR_NOT_AVAILABLE',
    'a client that has disconnected before gets no response',
  )
  t.equal(abandoned.result(), 'COORDINATOR_NOT_AVAILABLE')
  t.equal(waiting.result(), undefined)
  w.lead(log, 2)
  await settled()
  t.equal(waiting.result(), 'NOT_COORDINATOR')
  t.equal(await join(w, 2, 'n'), 'NONE')
  const last = watched(request(w, 2, 'joinGroup', { groupId: 'n', ...joining }))
  await settled()
  w.brokers.get(2)?.stopCoordinating()
  await settled()
  t.equal(last.result(), 'NOT_COORDINATOR')
  t.equal(await commit(w, 2, 'g', 1), 'NOT_COORDINATOR')
})

t.test('a failed coordinator load is retried, and records from another writer cause a reload', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.log(2, log).broken = true
  w.lead(log, 2)
  await settled()
  t.equal(await committed(w, 2, 'g'), 'COORDINATOR_NOT_AVAILABLE')
  w.log(2, log).broken = false
  await advance(w, 600)
  t.equal(await committed(w, 2, 'g'), 1)
  const value = {
    offset: 44,
    leaderEpoch: -1,
    metadata: '',
    commitTimestamp: 1_700_000_000_000,
    expireTimestamp: -1,
    topicId: zeroUuid,
  }
  const record = encodeRecord({ kind: 'offsetCommit', groupId: 'g', topic: 'read', partition: 0, value })
  assertMatch(t, await w.produce(2, log, batchWith([record])), { error: 'NONE' })
  t.equal(await committed(w, 2, 'g'), 'COORDINATOR_LOAD_IN_PROGRESS')
  await settled()
  t.equal(await committed(w, 2, 'g'), 44)
  assertMatch(t, await w.produce(2, log, batchWith([{ key: Buffer.from([0, 1, 9]), value: null }])), { error: 'NONE' })
  t.equal(await committed(w, 2, 'g'), 'COORDINATOR_LOAD_IN_PROGRESS')
  await settled()
  t.equal(await committed(w, 2, 'g'), 'COORDINATOR_NOT_AVAILABLE', 'an invalid record makes the load fail')
})

t.test('a coordinator shard is reloaded after a request handler throws', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 7), 'NONE')
  const impossible: Caller = {
    clientId: 'client',
    clientHost: '/127.0.0.1',
    get randomId(): never {
      throw new TypeError('oops')
    },
  }
  const { groups } = w.brokers.get(1)!
  const { signal } = new AbortController()
  await assertRejects(
    t,
    groups.handle('joinGroup', { kind: 'joinGroup', groupId: 'm', ...joining }, impossible, signal),
    {
      message: 'oops',
    },
  )
  await settled()
  t.equal(await committed(w, 1, 'g'), 7)
  t.equal(await join(w, 1, 'm'), 'NONE')
})
