/** Tests when group records are appended, and what happens if the append fails. */
import t from 'tap'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import { recordCount } from '../../../../lib/common/record-batch.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { plainCommit, plainSync } from '../../coordinator/plain-requests.ts'
import { watched } from '../fixture.ts'
import { request, commit, committed, groupsWorld, join, joining, advance, settled } from './groups-world.ts'

t.test('the group coordinator responds only once the state in its response is replicated', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.cut(1, 2)
  w.cut(1, 3)
  const written = watched(commit(w, 1, 'g', 2))
  await settled()
  const read = watched(committed(w, 1, 'g'))
  await settled()
  t.strictSame(
    [written.result(), read.result()],
    [undefined, undefined],
    'neither the commit nor the fetch that sees it',
  )
  // The other replicas elect a new leader.
  w.lead(log, 2, { isr: [2, 3] })
  await settled()
  t.strictSame([written.result(), read.result()], ['NOT_COORDINATOR', 'NOT_COORDINATOR'])
  t.equal(await committed(w, 2, 'g'), 1)
})

t.test('an offset commit that is not replicated in time fails, but may still take effect', async (t) => {
  const { w } = await groupsWorld()
  w.cut(1, 2)
  w.cut(1, 3)
  const written = watched(commit(w, 1, 'g', 5))
  await advance(w, 4800)
  t.equal(written.result(), undefined)
  await advance(w, 400)
  t.equal(written.result(), 'COORDINATOR_NOT_AVAILABLE')
  w.heal()
  await advance(w, 1000)
  t.equal(await committed(w, 1, 'g'), 5)
})

t.test('with too few in-sync replicas or a full disk, only reads are served and no session expires', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 3), 'NONE')
  t.equal(await join(w, 1, 'm'), 'NONE')
  w.cut(1, 2)
  w.cut(1, 3)
  w.change(log, { isr: [1] })
  await settled()
  t.equal(await commit(w, 1, 'g', 4), 'COORDINATOR_NOT_AVAILABLE')
  t.equal(await committed(w, 1, 'g'), 3)
  await advance(w, 15_000)
  assertMatch(
    t,
    await request(w, 1, 'describeGroup', { groupId: 'm' }),
    { members: { length: 1 } },
    'no session expires while heartbeats are rejected',
  )
  w.heal()
  await advance(w, 2000)
  t.equal(await commit(w, 1, 'g', 4), 'NONE')
  assertMatch(t, await request(w, 1, 'describeGroup', { groupId: 'm' }), {
    groupState: 'Stable',
    members: { length: 1 },
  })
  await advance(w, 12_000)
  assertMatch(
    t,
    await request(w, 1, 'describeGroup', { groupId: 'm' }),
    { members: { length: 0 } },
    'silent members expire later',
  )
  w.logs.get(1)!.state = 'full'
  t.equal(await commit(w, 1, 'g', 5), 'COORDINATOR_NOT_AVAILABLE')
  t.equal(await committed(w, 1, 'g'), 4)
  w.logs.get(1)!.reopen()
  t.equal(await commit(w, 1, 'g', 5), 'NONE')
})

t.test('an offset commit that is still queued when the disk fills up fails and has no effect', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  const written = watched(commit(w, 1, 'g', 2))
  w.logs.get(1)!.state = 'full' // in the same event loop turn
  await settled()
  t.equal(written.result(), 'COORDINATOR_NOT_AVAILABLE')
  t.equal(await committed(w, 1, 'g'), 1)
  w.logs.get(1)!.reopen()
  t.equal(await commit(w, 1, 'g', 3), 'NONE')
})

t.test('a failed coordinator write rolls back the state changes of its batch and all later batches', async (t) => {
  const { w, log } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  const logs = w.logs.get(1)!
  logs.held = true
  const written = watched(commit(w, 1, 'g', 2))
  const member = watched(request(w, 1, 'joinGroup', { groupId: 'm', ...joining }))
  await settled()
  t.equal(w.log(1, log).batches.length, 2, 'both requests share one batch')
  logs.fail('io')
  logs.held = false
  await settled()
  t.strictSame([written.result(), member.result()], ['NOT_COORDINATOR', 'NOT_COORDINATOR'])
  t.equal(await committed(w, 1, 'g'), 1)
  t.equal(await commit(w, 1, 'g', 3), 'NONE')
})

t.test('coordinator writes in one event loop turn share a record batch, up to max.message.bytes', async (t) => {
  const { w, log } = await groupsWorld({ maxMessageBytes: 2000 })
  const answers = await Promise.all(Array.from({ length: 5 }, (_, i) => commit(w, 1, `g${i}`, i)))
  t.strictSame(answers, Array<ErrorName>(5).fill('NONE'))
  t.strictSame(w.log(1, log).batches.map(recordCount), [5])
  const larger = await Promise.all(Array.from({ length: 5 }, (_, i) => commit(w, 1, `g${i}`, i + 10, 'm'.repeat(600))))
  t.strictSame(larger, Array<ErrorName>(5).fill('NONE'))
  t.strictSame(w.log(1, log).batches.map(recordCount), [5, 2, 2, 1])
  t.ok(w.log(1, log).batches.every((batch) => batch.length <= 2000))
})

t.test('requests that arrive while a batch is replicating share the next batch, and wait at most 10 ms', async (t) => {
  const { w, log } = await groupsWorld()
  w.logs.get(2)!.held = true
  const first = watched(commit(w, 1, 'g', 1))
  await settled()
  const others = Array.from({ length: 4 }, (_, i) => watched(commit(w, 1, `g${i}`, i)))
  await settled()
  t.equal(w.log(1, log).batches.length, 1)
  w.logs.get(2)!.held = false
  w.logs.get(2)!.release()
  await settled()
  t.strictSame(
    [first, ...others].map(({ result }) => result()),
    Array<ErrorName>(5).fill('NONE'),
  )
  t.strictSame(w.log(1, log).batches.map(recordCount), [1, 4])
  w.logs.get(2)!.held = true
  void commit(w, 1, 'g', 2)
  await settled()
  void commit(w, 1, 'h', 2)
  await settled()
  t.equal(w.log(1, log).batches.length, 3)
  w.clock.advance(10)
  await settled()
  t.equal(w.log(1, log).batches.length, 4, 'the next batch waits 10 ms at most')
})

t.test('an offset commit that exceeds the batch size limit fails without affecting other requests', async (t) => {
  const { w, log } = await groupsWorld({ maxMessageBytes: 2000 })
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  const before = commit(w, 1, 'h', 2)
  t.equal(await commit(w, 1, 'g', 3, 'm'.repeat(3000)), 'UNKNOWN_SERVER_ERROR')
  t.equal(await before, 'NONE', 'an earlier request of the same turn is stored')
  await settled()
  t.strictSame([await committed(w, 1, 'g'), await committed(w, 1, 'h')], [1, 2])
  t.equal(await commit(w, 1, 'x'.repeat(40_000), 1), 'UNKNOWN_SERVER_ERROR', 'a group id too long for a key')
  await settled()
  t.equal(await commit(w, 1, 'g', 4), 'NONE')
  t.equal(w.log(1, log).batches.length, 3, 'only the three commits were written')
  w.logs.get(2)!.held = true
  const onItsWay = watched(commit(w, 1, 'g', 5))
  await settled()
  t.equal(await commit(w, 1, 'x'.repeat(40_000), 1), 'UNKNOWN_SERVER_ERROR')
  await settled()
  t.equal(onItsWay.result(), undefined)
  w.logs.get(2)!.held = false
  w.logs.get(2)!.release()
  await settled()
  t.equal(onItsWay.result(), 'NONE', 'appended records are not affected')
})

t.test(
  'a group request whose records exceed the maximum batch size is rejected, and the coordinator is not reloaded',
  async (t) => {
    const { w } = await groupsWorld({ maxMessageBytes: 20_000 })
    t.equal(await join(w, 1, 'm'), 'NONE')
    const waiting = watched(request(w, 1, 'joinGroup', { groupId: 'm', ...joining }))
    await settled()
    const protocols = [{ name: 'range', metadata: Buffer.alloc(20_001) }]
    t.equal(await request(w, 1, 'joinGroup', { groupId: 'n', ...joining, protocols }), 'UNKNOWN_SERVER_ERROR')
    const assignments = [{ memberId: 'x', assignment: Buffer.alloc(20_001) }]
    const sync = { ...plainSync, groupId: 'm', memberId: 'x', generationId: 1, assignments }
    t.equal(await request(w, 1, 'syncGroup', sync), 'UNKNOWN_SERVER_ERROR')
    const offsets = Array.from({ length: 1000 }, (_, partition) => ({
      topicId: zeroUuid,
      topic: 'read',
      partition,
      offset: 1,
      leaderEpoch: -1,
      metadata: null,
    }))
    const commitOf = { ...plainCommit, offsets }
    t.equal(await request(w, 1, 'offsetCommit', commitOf), 'UNKNOWN_SERVER_ERROR')
    assertMatch(t, await request(w, 1, 'offsetCommit', { ...commitOf, offsets: offsets.slice(0, 100) }), {
      errors: { length: 100 },
    })
    const beat = {
      ...commitOf,
      memberEpoch: 0,
      instanceId: 'i'.repeat(20_001),
      rackId: null,
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: ['read'],
    }
    t.equal(
      await request(w, 1, 'consumerGroupHeartbeat', {
        ...beat,
        memberId: 'y',
        subscribedTopicRegex: null,
        serverAssignor: null,
        topicPartitions: [],
        bringsMemberId: true,
      }),
      'UNKNOWN_SERVER_ERROR',
    )
    await settled()
    t.equal(waiting.result(), undefined, 'other requests stay pending')
  },
)
