/** Tests what a leader's session sends to a follower, when it does so, and that it frees what it has used. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { FollowerSession } from '../../../../lib/node/broker/replication/follower-session.ts'
import { decodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { ByteBucket } from '../../../../lib/node/broker/replication/replica-throttle.ts'
import { StorageError } from '../../../../storage/types.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../../support/combinations.ts'
import { at, batchBytes, drainReferences, FakeReplica } from './fake-replica.ts'
import { SessionKeys } from '../../../../lib/node/broker/replication/session-keys.ts'
import { assertThrows, between, checkMatch } from '../../../support/assertions.ts'

/** Describes a response as its time, `partition:end offset` for each result, and the handles of ended streams. */
function describe(atMs, { response, endedStreams }) {
  const results = response.partitions.map(
    ({ key, response: { result } }) => `${key.partition}:${result.endOffset ?? result.kind}`,
  )
  return [atMs, ...(response.unknown ? ['unknown'] : results), ...endedStreams.map((handle) => `ended ${handle}`)].join(
    ' ',
  )
}

const newLink = (unsentBytes = 0) => {
  const link = { unsentBytes, frames: [], sendFrames: (pieces, held) => link.frames.push({ pieces, held }) }
  return link
}

/** Creates a session for partitions with these numbers of records. A fetch waits for 500 ms by default. */
function serving(records = [], { bucket, link, maxResponseBatches = 99, ...limits } = {}) {
  const [clock, logger, responses, streamIndex] = [new SimulatedClock(), keepingLogger(), [], new Map()]
  const replicas = records.map((count, partition) => new FakeReplica(partition, count))
  const leader = { clock, logger, responses, streamIndex, replicas, link, bucket, scheduled: 0, sequence: 0 }
  const session = new FollowerSession(2, {
    ...{ clock, logger, streamIndex },
    limits: { pushWindowBytes: 1 << 20, maxMessagePartitions: 99, maxResponseBatches, offsetUpdateDelayMs: 25 },
    findReplica: ({ partition }) => replicas[partition],
    throttle: (replica) => (replica === replicas.at(-1) ? leader.bucket : undefined),
    scheduleResponse: () => void (leader.scheduled++, queueMicrotask(() => session.respond())),
  })
  /** Lists the nth position for partition n. With a link, it offers the stream handle n + 1. */
  const fetch = (positions = [], forgotten = []) => {
    const changed = positions.map((position, partition) => ({ key: replicas[partition].topicPartition, position }))
    const request = {
      brokerEpoch: 1,
      sessionId: 1,
      sequence: leader.sequence++,
      seen: leader.sequence - 2,
      changed,
      forgotten,
    }
    const handles = changed.map((_, index) => index + 1)
    session
      .fetch(
        { request, handles, limits: { maxWaitMs: 500, maxBytes: 1 << 20, maxPartitionBytes: 1 << 20, ...limits } },
        leader.link,
      )
      .then(
        (payload) => responses.push(describe(clock.monotonic(), decodeResponse(payload))),
        (error) => responses.push(error.message),
      )
    return turn()
  }
  const states = () => replicas.map(({ topicPartition }) => session.stateOf(topicPartition))
  return Object.assign(leader, { session, fetch, states })
}

t.test('a session survives a pause of its follower, but ends when the follower stops fetching', async (t) => {
  const { clock, fetch, responses } = serving()
  for (const pauseMs of [10_000, 300_000, 1000]) await fetch().then(() => clock.pass(pauseMs))
  t.strictSame(responses, ['500', '10500', '310000 unknown'])
})

t.test('a pending fetch gets an empty response as soon as the next fetch supersedes it', async (t) => {
  const leader = serving([0])
  await leader.fetch([at(0)])
  const { scheduled } = leader
  await leader.fetch()
  leader.session.wake({ topicId: 'unknown', partition: 0 })
  t.strictSame(leader.responses, ['0'])
  t.equal(leader.scheduled, scheduled, 'an idle session does no work')
})

t.test(
  'a new session fails the pending fetch, and starts without the partitions, streams and timers of the old one',
  async (t) => {
    const leader = serving([0, 0, 0], { link: newLink() })
    const { replicas, clock, streamIndex } = leader
    replicas[2].allowsStreams = false
    replicas[2].state.highWatermark = 1
    await leader.fetch([at(0), at(0), at(0)])
    for (const replica of replicas.slice(0, 2))
      leader.session.streams.push(streamIndex.get(replica)[0], 0, [replica.store()])
    t.strictSame(leader.states(), ['streaming', 'streaming', 'delayed'])
    streamIndex.get(replicas[0])[0].end()
    leader.sequence = 0
    await leader.fetch()
    t.strictSame(leader.states(), [undefined, undefined, undefined])
    t.strictSame(
      { streams: streamIndex.size, delays: clock.delays },
      { streams: 0, delays: [500] },
      'only the fetch waits',
    )
    replicas[0].allowsStreams = false
    replicas[0].state.highWatermark = 1
    await clock.pass(500)
    await leader.fetch([at(1)])
    await clock.pass(100)
    t.strictSame(leader.responses, ['the follower opened a new session', '500', '525 0:1'])
  },
)

t.test('a forgotten partition leaves the session, and forgetting an unknown one is harmless', async (t) => {
  const { fetch, replicas, states, responses } = serving([0, 0])
  await fetch([at(0), at(0)])
  await fetch([], [replicas[0].topicPartition, { topicId: 'unknown', partition: 0 }])
  t.strictSame({ states: states(), responses }, { states: [undefined, 'idle'], responses: ['0'] })
})

t.test('new offsets are delayed, unless the follower has a stream or is new in the epoch', async (t) => {
  const cases = {
    nothingNew: { raised: 'nothing', expected: [] },
    highWatermark: { expected: ['25 0:1'] },
    logStart: { raised: 'logStartOffset', expected: ['25 0:1'] },
    newInEpoch: { raised: 'nothing', known: -1, expected: ['0 0:1'] },
    stream: { link: newLink(), expected: ['0 0:1'], state: 'streaming' },
    streamWithoutNews: { link: newLink(), raised: 'nothing', expected: [], state: 'streaming' },
    fullLink: { link: newLink(1 << 20), expected: ['25 0:1'] },
    streamNotAllowed: { link: newLink(), allowsStreams: false, expected: ['25 0:1'] },
  }
  await checkCases(t, cases, async ({ known = 0, raised = 'highWatermark', allowsStreams = true, link, ...row }) => {
    const { clock, fetch, replicas, responses, states } = serving([1], { link })
    const replica = Object.assign(replicas[0], { allowsStreams })
    Object.assign(raised === 'logStartOffset' ? replica.state.log : replica.state, { [raised]: 1 })
    await fetch([at(1, { highWatermark: known })])
    await clock.pass(100)
    deepStrictEqual({ responses, states: states() }, { responses: row.expected, states: [row.state ?? 'idle'] })
    checkMatch(replica.reported, { fetchOffset: 1 })
  })
})

t.test('a result without records is sent immediately', async (t) => {
  const { fetch, replicas, responses } = serving([3])
  replicas[0].result = { kind: 'outOfRange', endOffset: undefined }
  await fetch([at(0)])
  t.strictSame(responses, ['0 0:outOfRange'])
})

t.test('a response ends at its limit of bytes or batches, but always has one batch', async (t) => {
  const cases = [
    [{}, '0 0:2 1:2'],
    [{ maxBytes: 1 }, '0 0:1'],
    [{ maxBytes: 2 * batchBytes }, '0 0:2'],
    [{ maxBytes: 2 * batchBytes + 1 }, '0 0:2'],
    [{ maxBytes: 3 * batchBytes }, '0 0:2 1:1'],
    [{ maxResponseBatches: 2 }, '0 0:2'],
    [{ maxResponseBatches: 3 }, '0 0:2 1:2'],
    [{ maxBytes: 2 * batchBytes, bucket: new ByteBucket() }, '0 0:2'],
    [{ maxBytes: 2 * batchBytes + 1, bucket: new ByteBucket() }, '0 0:2 1:1'],
  ]
  await checkCombinations(t, { row: cases }, async ({ row: [limits, expected] }) => {
    const { fetch, responses, states } = serving([2, 2], limits)
    await fetch([at(0), at(0)])
    deepStrictEqual(responses, [expected])
    deepStrictEqual(states()[1], expected.includes('1:') ? 'sent' : 'ready')
  })
})

t.test('records that reach the log end are pushed, unless they need epoch ids', async (t) => {
  await checkCombinations(t, { epochIds: [undefined, []], unsentBytes: [0, 1] }, async ({ epochIds, unsentBytes }) => {
    const { fetch, replicas, responses, link } = serving([2, 1], { link: newLink(unsentBytes), maxResponseBatches: 2 })
    replicas[0].result = { epochIds }
    await fetch([at(0), at(0)])
    const sent = { responses, pushed: link.frames.flatMap(({ held }) => held) }
    const batches = replicas.flatMap(({ batches }) => batches)
    deepStrictEqual(sent, epochIds ? { responses: ['0 0:2'], pushed: [] } : { responses: [], pushed: batches })
    deepStrictEqual(replicas[0].batches.map(drainReferences), [2, 2], 'the log and the link hold one reference each')
  })
})

/** Opens a stream for a follower that has caught up, and optionally pushes a batch that is never acknowledged. */
async function streaming(maxWaitMs, hasPushed) {
  const leader = serving([0], { link: newLink(), maxWaitMs })
  const [replica] = leader.replicas
  await leader.fetch([at(0)])
  if (hasPushed) leader.session.streams.push(leader.streamIndex.get(replica)[0], 0, [replica.store()])
  return leader
}

t.test('a stream ends with its link, and the end is reported only if the stream was used', async (t) => {
  await checkCombinations(t, { hasPushed: booleans }, async ({ hasPushed }) => {
    const leader = await streaming(1000, hasPushed)
    await leader.fetch()
    deepStrictEqual(leader.states(), ['streaming'], 'a fetch on the same link changes nothing')
    leader.link = undefined
    await leader.fetch()
    deepStrictEqual(leader.states(), [hasPushed ? 'outdated' : 'idle'])
    deepStrictEqual(leader.responses.slice(2), hasPushed ? ['0 ended 1'] : [])
    deepStrictEqual(leader.clock.delays, [1000], 'only the fetch waits')
  })
})

t.test('an unacknowledged stream ends, but not before the fetch wait or a normal round trip has passed', async (t) => {
  const cases = {
    shortWait: { maxWaitMs: 10, hasPushed: true, endsAt: between(50, 1000) },
    longWait: { maxWaitMs: 1000, hasPushed: true, endsAt: between(1000, 3000) },
    unused: { maxWaitMs: 1000, hasPushed: false, endsAt: undefined },
  }
  await checkCases(t, cases, async ({ maxWaitMs, hasPushed, endsAt }) => {
    const { clock, fetch, responses } = await streaming(maxWaitMs, hasPushed)
    const report = () => responses.find((response) => response.endsWith('ended 1'))
    while (clock.monotonic() < 5000 && !report()) await fetch().then(() => clock.pass(maxWaitMs / 2))
    checkMatch(report() && Number.parseInt(report()), endsAt)
  })
})

t.test('a disk read is sent when it finishes, and is released if the follower has moved on', async (t) => {
  await checkCombinations(t, { hasMoved: booleans, known: [-1, 0] }, async ({ hasMoved, known }) => {
    const { fetch, replicas, responses } = serving([1])
    const [replica] = replicas
    replica.isCached = false
    replica.state.highWatermark = 1
    await fetch([at(0, { highWatermark: known })])
    deepStrictEqual(responses.splice(0), known < 0 ? ['0 0:0'] : [], 'only a new follower gets the offsets first')
    await fetch(hasMoved ? [at(1, { highWatermark: 1 })] : [])
    responses.length = 0
    replica.reads[0].finish()
    await turn()
    deepStrictEqual(responses, hasMoved ? [] : ['0 0:1'])
    deepStrictEqual(drainReferences(replica.batches[0]), hasMoved ? 1 : 2)
  })
})

t.test('loaded records are dropped if the log has become shorter than they are', async (t) => {
  const { fetch, replicas, responses } = serving([2])
  replicas[0].isCached = false
  await fetch([at(0)])
  replicas[0].reads[0].finish()
  Object.assign(replicas[0], { isCached: true, result: { endOffset: 1 } })
  await turn()
  t.strictSame(responses, ['0 0:1'])
})

t.test('a failed or empty read is retried after a backoff, and a failure is logged once until a success', async (t) => {
  const [corrupt, closed] = ['corrupt', 'closed'].map((kind) => new StorageError(kind, kind))
  const { clock, fetch, logger, replicas, states } = serving([3], { maxWaitMs: 20_000, maxPartitionBytes: 1 })
  const { reads } = Object.assign(replicas[0], { isCached: false })
  await fetch([at(0)])
  const settleRead = async (settle) => {
    settle(await clock.until('a read', () => reads.shift(), 5000))
    await clock.pass(100)
    return { state: states()[0], logged: logger.lines.length }
  }
  t.strictSame(await settleRead((read) => read.reject(closed)), { state: 'backoff', logged: 0 })
  t.strictSame(await settleRead((read) => read.finish({ batches: [], sizeBytes: 0 })), { state: 'backoff', logged: 0 })
  t.strictSame(await settleRead((read) => read.reject(corrupt)), { state: 'backoff', logged: 1 })
  t.strictSame(await settleRead((read) => read.reject(corrupt)), { state: 'backoff', logged: 1 })
  t.strictSame(await settleRead((read) => read.finish()), { state: 'sent', logged: 1 })
  await fetch([at(1)])
  t.strictSame(await settleRead((read) => read.reject(corrupt)), { state: 'backoff', logged: 2 })
  const emptied = serving([1])
  emptied.replicas[0].batches.length = 0
  await emptied.fetch([at(0)])
  t.strictSame(emptied.states(), ['backoff'])
})

t.test('a throttled partition gets only new offsets, until the throttle changes', async (t) => {
  await checkCombinations(t, { highWatermark: [0, 1] }, async ({ highWatermark }) => {
    const leader = serving([1], { bucket: new ByteBucket() })
    leader.bucket.configure(0, 1000, 0)
    leader.replicas[0].state.highWatermark = highWatermark
    await leader.fetch([at(0)])
    deepStrictEqual(leader.responses.splice(0), highWatermark === 1 ? ['0 0:0'] : [])
    deepStrictEqual(leader.states(), ['throttled'])
    await leader.fetch()
    leader.bucket = undefined
    leader.session.throttleChanged()
    await turn()
    deepStrictEqual(leader.responses.at(-1), '0 0:1')
  })
})

t.test('the number of partitions in a session is limited, and a removed partition makes room for one', async (t) => {
  const keys = new SessionKeys()
  const add = (partition) => keys.add({ topicId: 'a', partition })
  let count = 0
  const fill = () => {
    while (count < 3_000_000) add(count++)
  }
  assertThrows(t, fill, /at most \d+ partitions/)
  t.ok(count > 500_000, `${count} partitions`)
  const first = add(0)
  for (const _ of [1, 2]) keys.remove(first)
  add(0)
  assertThrows(t, () => add(-1), /at most \d+ partitions/)
})

t.test('a read that fails after its partition has left the session is not logged', async (t) => {
  const { fetch, logger, replicas, states } = serving([1])
  replicas[0].isCached = false
  await fetch([at(0)])
  await fetch([], [replicas[0].topicPartition])
  replicas[0].reads[0].reject(new StorageError('corrupt', 'corrupt'))
  await turn()
  t.strictSame({ logged: logger.lines, states: states() }, { logged: [], states: [undefined] })
})

t.test('a round without results is followed by another one, and each push holds only its own batches', async (t) => {
  const { fetch, link, replicas } = serving([1, 1], { link: newLink(), maxResponseBatches: 1 })
  await fetch([at(0), at(0)])
  t.strictSame(
    link.frames.flatMap(({ held }) => held),
    replicas.flatMap(({ batches }) => batches),
  )
})
