/** Fetch sessions: creation, updates, epochs, eviction. */
import t from 'tap'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { Random } from '../../../../lib/common/deps.ts'
import {
  FetchSessions,
  type FetchContext,
  type FetchSession,
  type PartitionUpdate,
  type SessionRequest,
  type RequestedPartition,
} from '../../../../lib/node/server/apis/shared/fetch-sessions.ts'
import { assertMatch } from '../../../support/assertions.ts'

/** A fake random source that returns 1, 2, 3 and so on. */
function counting(): Random {
  let next = 0
  return { below: () => ++next, uuid: () => zeroUuid }
}

const sessionsOf = (slots = 10) => new FetchSessions(slots, 1000, counting())
const requested = (partition: number, fetchOffset = 0, topic = 't'): RequestedPartition => ({
  topic,
  topicId: zeroUuid,
  partition,
  currentLeaderEpoch: -1,
  fetchOffset,
  lastFetchedEpoch: -1,
  maxBytes: 100,
})
const request = (
  sessionId: number,
  sessionEpoch: number,
  partitions: RequestedPartition[] = [],
  more: Partial<SessionRequest> = {},
): SessionRequest => ({
  sessionId,
  sessionEpoch,
  usesTopicIds: false,
  partitions,
  forgotten: [],
  ...more,
})
const quiet: PartitionUpdate = {
  failed: false,
  hasRecords: false,
  diverges: false,
  preferredReadReplica: -1,
  highWatermark: 5,
  logStartOffset: 0,
}

function sessionOf(scope: FetchContext): FetchSession {
  if (scope.kind === 'error' || scope.session === undefined) throw new Error(`no session: ${JSON.stringify(scope)}`)
  return scope.session
}
const partitionsOf = (scope: FetchContext) =>
  scope.kind === 'error'
    ? scope.error
    : scope.partitions.map(({ partition, fetchOffset }) => `${partition}@${fetchOffset}`)

t.test('fetch session epoch -1 closes a session, and epoch 0 creates a new one', async (t) => {
  const sessions = sessionsOf()
  const plain = sessions.begin(request(0, -1, [requested(0)]), 0)
  assertMatch(t, plain, { kind: 'full', session: undefined })
  t.equal(sessions.size, 0)
  const first = sessionOf(sessions.begin(request(0, 0, [requested(0)]), 0))
  t.equal(first.id, 1)
  const second = sessionOf(sessions.begin(request(1, 0, [requested(0)]), 0))
  t.equal(second.id, 2, 'epoch 0 with an id replaces that session')
  t.equal(sessions.size, 1)
  assertMatch(t, sessions.begin(request(2, -1, [requested(0)]), 0), { kind: 'full', session: undefined })
  t.equal(sessions.size, 0)
  t.equal(sessionOf(sessions.begin(request(0, 0), 0)).size, 0, 'an empty session is still created')
})

t.test('incremental requests update, add and remove partitions', async (t) => {
  const sessions = sessionsOf()
  sessions.begin(request(0, 0, [requested(0), requested(1)]), 0)
  const unchanged = sessions.begin(request(1, 1), 0)
  t.strictSame(partitionsOf(unchanged), ['0@0', '1@0'])
  const again = sessions.begin(request(1, 2), 0)
  t.equal(
    again.kind !== 'error' && unchanged.kind !== 'error' && again.partitions === unchanged.partitions,
    true,
    'the same array is reused if nothing changed',
  )
  t.strictSame(partitionsOf(sessions.begin(request(1, 3, [requested(1, 7), requested(2)]), 0)), ['0@0', '1@7', '2@0'])
  t.strictSame(partitionsOf(sessions.begin(request(1, 4, [], { forgotten: [requested(0)] }), 0)), ['1@7', '2@0'])
  const emptied = sessions.begin(request(1, 5, [], { forgotten: [requested(1), requested(2)] }), 0)
  assertMatch(t, emptied, { kind: 'full', session: undefined })
  t.equal(sessions.size, 0, 'a session without partitions ends')
})

t.test('a rejected request leaves the session unchanged', async (t) => {
  const sessions = sessionsOf()
  sessions.begin(request(0, 0, [requested(0)]), 0)
  t.strictSame(sessions.begin(request(77, 1), 0), { kind: 'error', error: 'FETCH_SESSION_ID_NOT_FOUND' })
  t.strictSame(sessions.begin(request(1, 2), 0), { kind: 'error', error: 'INVALID_FETCH_SESSION_EPOCH' })
  t.strictSame(sessions.begin(request(1, 1, [], { usesTopicIds: true }), 0), {
    kind: 'error',
    error: 'FETCH_SESSION_TOPIC_ID_ERROR',
  })
  t.strictSame(partitionsOf(sessions.begin(request(1, 1), 0)), ['0@0'])
  t.strictSame(
    sessions.begin(request(1, 1), 0),
    { kind: 'error', error: 'INVALID_FETCH_SESSION_EPOCH' },
    'an epoch can be used only once',
  )
})

t.test('the session epoch wraps around to 1', async (t) => {
  const sessions = sessionsOf()
  const session = sessionOf(sessions.begin(request(0, 0, [requested(0)]), 0))
  session.nextEpoch = 0x7fffffff
  sessions.begin(request(1, 0x7fffffff), 0)
  t.equal(session.nextEpoch, 1)
})

t.test('an incremental response includes a partition only if its state has changed', async (t) => {
  const session = sessionOf(sessionsOf().begin(request(0, 0, [requested(0)]), 0))
  t.ok(session.update(requested(0), quiet), 'the first response includes the partition')
  t.notOk(session.update(requested(0), quiet), 'nothing has changed')
  t.ok(session.update(requested(0), { ...quiet, highWatermark: 6 }), 'the high watermark moved')
  t.notOk(session.update(requested(0), { ...quiet, highWatermark: 6 }))
  t.ok(session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2 }), 'the log start moved')
  t.ok(session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2, hasRecords: true }), 'records')
  t.ok(session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2, diverges: true }), 'divergence')
  t.ok(
    session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2, preferredReadReplica: 1 }),
    'there is a preferred read replica',
  )
  t.ok(session.update(requested(0), { ...quiet, failed: true, highWatermark: 6, logStartOffset: 2 }), 'an error')
  t.ok(
    session.update(requested(0), { ...quiet, failed: true, highWatermark: 6, logStartOffset: 2 }),
    'an error is included every time',
  )
  t.ok(
    session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2 }),
    'the first response after an error includes the partition',
  )
  t.notOk(session.update(requested(0), { ...quiet, highWatermark: 6, logStartOffset: 2 }))
})

t.test('partitions that returned records move to the end of the session', async (t) => {
  const sessions = sessionsOf()
  const session = sessionOf(sessions.begin(request(0, 0, [requested(0), requested(1), requested(2)]), 0))
  for (const partition of session.partitions)
    session.update(partition, { ...quiet, hasRecords: partition.partition < 2 })
  t.strictSame(partitionsOf(sessions.begin(request(1, 1), 0)), ['2@0', '0@0', '1@0'])
})

t.test('sessions identify topics by name or id, and keep the last entry for a duplicate partition', async (t) => {
  const sessions = sessionsOf()
  const byId = (partition: number, topicId: string) => ({ ...requested(partition, 0, ''), topicId })
  const scope = sessions.begin(
    request(0, 0, [byId(0, 'A'.repeat(21) + 'B'), byId(0, 'A'.repeat(21) + 'C')], { usesTopicIds: true }),
    0,
  )
  t.equal(sessionOf(scope).size, 2)
  t.strictSame(partitionsOf(sessions.begin(request(0, -1, [requested(0, 1), requested(1, 2), requested(0, 3)]), 0)), [
    '0@3',
    '1@2',
  ])
})

t.test('a full cache evicts idle sessions, and old sessions that are smaller than the new one', async (t) => {
  const sessions = sessionsOf(2)
  sessions.begin(request(0, 0, [requested(0)]), 0)
  sessions.begin(request(0, 0, [requested(0), requested(1)]), 500)
  assertMatch(
    t,
    sessions.begin(request(0, 0, [requested(0), requested(1), requested(2)]), 900),
    { kind: 'full', session: undefined },
    'no session is old enough to be evicted',
  )
  sessions.begin(request(1, 1), 1000)
  const larger = sessions.begin(request(0, 0, [requested(0), requested(1), requested(2)]), 1100)
  t.equal(sessionOf(larger).id, 3, 'the new session replaces the old, smaller one')
  t.strictSame(partitionsOf(sessions.begin(request(1, 2), 1100)), 'FETCH_SESSION_ID_NOT_FOUND')
  const stale = sessions.begin(request(0, 0), 1501)
  t.equal(sessionOf(stale).id, 4, 'the new session replaces the idle one')
  t.strictSame(partitionsOf(sessions.begin(request(2, 1), 1501)), 'FETCH_SESSION_ID_NOT_FOUND')
  t.equal(sessions.size, 2)
})

t.test('the total number of partitions across all sessions is limited', async (t) => {
  const sessions = new FetchSessions(10, 1000, counting(), 3)
  const open = (partitions: RequestedPartition[], now = 0): number | undefined => {
    const context = sessions.begin(request(0, 0, partitions), now)
    return context.kind === 'full' ? context.session?.id : -1
  }
  t.equal(open([requested(0), requested(1)]), 1)
  t.equal(open([requested(0), requested(1)]), undefined, 'a client that does not fit gets no session')
  t.equal(open([requested(0, 0, 'x'.repeat(250))]), undefined, 'a name that no topic can have is not kept')
  t.equal(sessions.begin(request(1, 1, [requested(2)]), 0).kind, 'incremental')
  t.strictSame(sessions.begin(request(1, 2, [requested(3)]), 0), { kind: 'error', error: 'FETCH_SESSION_ID_NOT_FOUND' })
  t.equal(open([requested(0), requested(1), requested(2)]), 2, 'the partitions of the evicted session are free again')
  t.equal(open([requested(0)], 2000), 3, 'an idle session makes room')
})
