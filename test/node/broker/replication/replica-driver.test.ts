/** Tests what a replica's driver tells its neighbours, and how it handles events that arrive during other events. */
import { deepStrictEqual, throws } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { appendFault } from '../../../../lib/node/broker/replication/follower-append.ts'
import { StorageError } from '../../../../storage/types.ts'
import { assertMatch, checkMatch } from '../../../support/assertions.ts'
import { booleans, checkCases, checkCombinations } from '../../../support/combinations.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { drivenReplica, options, position } from './driven-replica.ts'
import { at } from './fake-replica.ts'

const broken = new StorageError('io', 'a failed write')
const leavesServices = { leavesTicks: true, leavesStalls: true, leavesReplicator: true }
const batchAt = (base, epoch = 1) => tinyBatch({ base, epoch })

t.test('an assignment ends the streams, and only a new leader marks its epoch', async (t) => {
  const cases = {
    leader: { leader: 1, expected: { wakesFollowers: true }, epochIds: [{ epoch: 3, id: 55 }] },
    follower: { leader: 2, expected: { wakesFetcher: true }, epochIds: [] },
  }
  await checkCases(t, cases, async ({ leader, expected, epochIds }) => {
    const { log, assign, during } = await drivenReplica(undefined)
    const news = during(() => assign({ leader }))
    checkMatch(news, { endsStreams: true, changesRole: true, fork: undefined, ...expected })
    deepStrictEqual(log.epochs.ids, epochIds)
  })
})

t.test('a log with a later epoch than its assignment is reported as a fork', async (t) => {
  const { assign, during } = await drivenReplica(undefined)
  const { fork } = during(() => assign({ leader: 2, leaderEpoch: 0 }))
  t.equal(fork, 'orders/0 has a later leader epoch than the metadata')
})

t.test(
  'a leader sends epoch ids and describes its log, and streams only to a follower that it has heard from',
  async (t) => {
    const { driver, assign } = await drivenReplica(1)
    const response = (fields) => driver.pendingResponse(2, 7, position(0, fields))
    t.strictSame(response({}).epochIds, [{ epoch: 3, id: 55 }])
    t.equal(response({ fetchOffset: 9 }).leader.unverifiedEnd, -1)
    const mayStream = () => driver.mayStream(2, 7, position(4))
    t.equal(mayStream(), false)
    driver.updateFollower(2, 7, position(4))
    t.equal(mayStream(), true)
    t.equal(driver.maxBytesFrom(0), Infinity)
    t.equal(driver.isUnderMinIsr, false)
    assign({ partitionEpoch: 2, isr: [1] })
    t.equal(driver.isUnderMinIsr, true)
    driver.close()
    t.equal(mayStream(), false)
  },
)

t.test('only an open leader needs ticks, and a closed replica leaves all services and ignores events', async (t) => {
  await checkCombinations(t, { isLeader: booleans }, async ({ isLeader }) => {
    const { driver, clock, during, assign } = await drivenReplica(isLeader ? 1 : 2)
    const { watchesStalls = false } = during(() => deepStrictEqual(driver.tick(), isLeader))
    deepStrictEqual(watchesStalls, isLeader)
    for (const _ of [1, 2]) driver.appendFailed(broken)
    deepStrictEqual(clock.timers > 0, !isLeader, 'only a follower backs off')
    const closing = during(() => driver.close())
    checkMatch({ ...closing, timers: clock.timers }, { ...leavesServices, timers: 0 })
    const afterwards = during(() => {
      deepStrictEqual(driver.tick(), false)
      assign()
      driver.followerHolds(2, 7, position(4), 99)
    })
    deepStrictEqual(afterwards, {})
  })
})

const commits = { highWatermark: 5, wakesFollowers: true }

/** Events of a leader that has stored a fifth record, and the news that each must cause. */
const leaderEvents = {
  fetch: [({ driver }) => driver.updateFollower(2, 7, position(5)), commits],
  acknowledgement: [({ driver }) => driver.followerHolds(2, 7, position(4), 5), commits],
  flushConfig: [({ driver }) => driver.configure({ ...options, flushMessages: 1 }), { flushes: true }],
  failedWrite: [({ driver }) => driver.appendFailed(broken), { removesRecords: true, wakesFollowers: true }],
  write: [
    ({ driver, log }) => ((log.logEndOffset = log.storedEndOffset = 6), driver.stored()),
    { wakesFollowers: true },
  ],
  deletion: [
    ({ driver, log }) => ((log.logStartOffset = 2), driver.logStartRaised()),
    { wakesFollowers: true, flushes: true, removesRecords: true },
  ],
  flushBeforeDeletion: [
    ({ driver, log }) => ((log.logStartOffset = 2), driver.flushed({ startOffset: 0, endOffset: 0, truncations: 0 })),
    { wakesFollowers: true, flushes: true },
  ],
}

t.test('an event during an effect is handled afterwards, unless the replica is closed meanwhile', async (t) => {
  const choices = { event: Object.keys(leaderEvents), timing: ['alone', 'nested', 'closing'] }
  await checkCombinations(t, choices, async ({ event, timing }) => {
    const [replica, [cause, expected]] = [await drivenReplica(1), leaderEvents[event]]
    const { driver, log, hooks, during, assign } = replica
    const happen = () => cause(replica)
    driver.updateFollower(2, 7, position(4))
    log.logEndOffset = log.storedEndOffset = 5
    driver.stored()
    if (timing === 'alone') return checkMatch(during(happen), expected)
    let nested
    hooks.wakesFollowers = () => {
      delete hooks.wakesFollowers
      nested = during(happen)
      driver.updateFollower(3, 7, position(0))
      if (timing === 'closing') driver.close()
    }
    const afterwards = during(assign)
    deepStrictEqual(nested, {})
    if (timing === 'nested') checkMatch(afterwards, expected)
    else for (const name of Object.keys(expected)) deepStrictEqual(afterwards[name], undefined, name)
  })
})

t.test('a rejected expansion is withdrawn, even if the rejection arrives during the request', async (t) => {
  await checkCombinations(t, { isNested: booleans }, async ({ isNested }) => {
    const { driver, hooks, assign, during } = await drivenReplica(1)
    assign({ partitionEpoch: 2, isr: [1] })
    const reject = () => driver.isrRefused(driver.isrProposal())
    if (isNested) hooks.requestsIsr = () => deepStrictEqual((delete hooks.requestsIsr, during(reject)), {})
    driver.updateFollower(2, 7, position(4, { partitionEpoch: 2 }))
    if (!isNested) reject()
    deepStrictEqual(
      driver.isrProposal().isr.map(({ id }) => id),
      [1],
    )
  })
})

t.test('an exception in the core or in a callback is fatal once, and closes the replica', async (t) => {
  const cases = {
    core: { act: ({ driver }) => driver.followerHolds(2, 7, position(4), 99), message: /were not pushed/ },
    callback: { act: ({ assign }) => assign({ leaderEpoch: 4 }), message: /JSON/ },
  }
  await checkCases(t, cases, async ({ act, message }) => {
    const replica = await drivenReplica(1)
    replica.driver.updateFollower(2, 7, position(4))
    replica.hooks.changesRole = () => JSON.parse('')
    const news = replica.during(() => throws(() => act(replica), message))
    checkMatch({ ...news, errors: replica.errors }, { ...leavesServices, errors: [{ fatal: { message } }] })
  })
})

t.test('a follower reports each change of its log, and reports stored records again after a truncation', async (t) => {
  const { driver, log, errors, respond, during } = await drivenReplica(2)
  const receive = (result, batches) => during(() => respond(result, batches))
  const append = () => receive({ kind: 'records', endOffset: 6 }, [batchAt(4), batchAt(5)])
  const store = () => during(() => ((log.storedEndOffset = log.logEndOffset), driver.stored()))
  t.strictSame(store(), {}, 'nothing new is stored')
  assertMatch(t, append(), { appended: { endOffset: 6, bytes: 122 }, wakesFetcher: true })
  assertMatch(t, store(), { wakesFetcher: true })
  t.strictSame(store(), {}, 'the stored records have been reported')
  assertMatch(t, receive({ kind: 'diverging', epoch: 1, endOffset: 4 }), { removesRecords: true, wakesFetcher: true })
  append()
  assertMatch(t, store(), { wakesFetcher: true }, 'the same offsets are stored again')
  const deletion = receive({ kind: 'records', endOffset: 6, logStartOffset: 2 })
  assertMatch(t, deletion, { flushes: true, removesRecords: true, wakesFetcher: true })
  assertMatch(t, receive({ kind: 'records', endOffset: 7 }), { appended: undefined, wakesFetcher: true })
  assertMatch(t, errors, [{ reported: { message: 'batches end at 6, expected 7' } }])
})

t.test('a follower accepts no pushes while too many bytes wait for its disk', async (t) => {
  const { driver, logs } = await drivenReplica(2)
  const accepts = (unstoredBytes) => Object.assign(logs, { unstoredBytes }) && driver.acceptsPushes
  t.strictSame({ belowLimit: accepts(99), atLimit: accepts(100) }, { belowLimit: true, atLimit: false })
})

t.test('only a follower with a working store fetches, and it adopts only the epoch ids of its leader', async (t) => {
  const cases = {
    follower: { leader: 2, expected: { ids: [9], fetchesFrom: 2 } },
    oldResponse: { leader: 2, leaderEpoch: 2, expected: { ids: [], fetchesFrom: 2 } },
    failedStore: { leader: 2, state: 'failed', expected: { ids: [9], fetchesFrom: undefined } },
    leader: { leader: 1, expected: { ids: [55], fetchesFrom: undefined } },
  }
  await checkCases(t, cases, async ({ leader, leaderEpoch = 3, state = 'open', expected }) => {
    const { driver, log, logs, respond } = await drivenReplica(leader)
    logs.state = state
    respond({ kind: 'records', endOffset: 4, epochIds: [{ epoch: 3, id: 9 }] }, [], { leaderEpoch })
    deepStrictEqual({ ids: log.epochs.ids.map(({ id }) => id), fetchesFrom: driver.nextFetch()?.leader }, expected)
  })
})

t.test(
  'a response that arrives during an effect is applied afterwards, and must not go back to an earlier epoch',
  async (t) => {
    await checkCombinations(t, { epoch: [0, 1] }, async ({ epoch }) => {
      const { log, hooks, assign, respond } = await drivenReplica(2)
      hooks.wakesFetcher = () => {
        delete hooks.wakesFetcher
        respond({ kind: 'records', endOffset: 5 }, [batchAt(4, epoch)])
        deepStrictEqual(log.logEndOffset, 4)
      }
      assign()
      deepStrictEqual(log.logEndOffset, 4 + epoch)
    })
  },
)

t.test(
  'the fetcher is notified when a conflict begins and ends, and a compacted log has none with an earlier release',
  async (t) => {
    await checkCombinations(t, { isCompacted: booleans, closes: booleans }, async ({ isCompacted, closes }) => {
      const { driver, hooks, respond, during } = await drivenReplica(2)
      hooks.resolvesConflict = async () => 'truncate'
      driver.configure({ ...options, isCompacted })
      const news = during(() => respond({ kind: 'diverging', epoch: 1, endOffset: 2 }))
      checkMatch(news, { wakesFetcher: true, resolvesConflict: isCompacted ? undefined : true })
      let isWokenAgain = false
      hooks.wakesFetcher = () => (isWokenAgain = true)
      if (closes) driver.close()
      await turn()
      deepStrictEqual(isWokenAgain, !isCompacted && !closes)
    })
  },
)

t.test('a backoff leaves no timer when a new epoch or free space ends it', async (t) => {
  for (const relieve of [({ assign }) => assign({ leaderEpoch: 4 }), ({ driver }) => driver.storeOpened()]) {
    const replica = await drivenReplica(2)
    replica.driver.appendFailed(broken)
    relieve(replica)
    t.equal(replica.clock.timers, 0)
  }
})

t.test('writes complete independently, and a retry waits for the write that contains it', async (t) => {
  const { driver, log, hooks, errors, during } = await drivenReplica(1)
  const [callbacks, results] = [[], {}]
  log.write = (_batches, done) => callbacks.push(done)
  const listen = (name, write) => write.listen((error) => (results[name] = error))
  for (const endOffset of [5, 6, 7]) listen(`write${endOffset}`, driver.writes.append([], endOffset, 0))
  listen('retry6', driver.writes.storedUpTo(6))
  log.logEndOffset = log.storedEndOffset = 7
  assertMatch(t, during(callbacks[1]), { pushesFrom: 4 })
  listen('retry5', driver.writes.storedUpTo(5))
  t.strictSame(results, { write6: 'NONE', retry6: 'NONE' })
  callbacks[0]()
  assertMatch(t, results, { write5: 'NONE', retry5: 'NONE', write7: undefined })
  hooks.pushesFrom = () => JSON.parse('')
  callbacks[2]()
  assertMatch(t, { results, errors }, { results: { write7: 'KAFKA_STORAGE_ERROR' }, errors: [{ fatal: SyntaxError }] })
})

t.test("a leader's batches must continue the log, in epochs that do not decrease or exceed its own", async (t) => {
  // The log ends at offset 4 in epoch 1, and the leader has epoch 3. Each batch has two records.
  const cases = {
    contiguous: { bases: [4, 6], epochs: [1, 3] },
    compactionGaps: { bases: [5, 9] },
    belowLogEnd: { bases: [3, 5], fault: /begins at 3, expected at least 4/ },
    overlapping: { bases: [4, 5], fault: /begins at 5, expected at least 6/ },
    aroundStartOfEmptyLog: { bases: [3, 5], logStartOffset: 4 },
    belowStartOfEmptyLog: { bases: [2, 4], logStartOffset: 4, fault: /begins at 2, expected at least 4/ },
    overlappingInEmptyLog: { bases: [4, 5], logStartOffset: 4, fault: /begins at 5, expected at least 6/ },
    epochBelowLog: { epochs: [0, 1], fault: /epoch 0 follows one of 1/ },
    decreasingEpochs: { epochs: [2, 1], fault: /epoch 1 follows one of 2/ },
    epochAboveLeader: { epochs: [1, 4], fault: /epoch 4 received in epoch 3/ },
    firstEpoch: { epochs: [0, 0], lastEpoch: -1 },
    negativeEpoch: { epochs: [-1, 1], lastEpoch: -1, fault: /epoch -1 follows/ },
  }
  await checkCases(t, cases, ({ bases = [4, 6], epochs = [1, 1], lastEpoch = 1, logStartOffset = 0, fault }) => {
    const batches = bases.map((base, index) => tinyBatch({ base, count: 2, epoch: epochs[index] }))
    const response = { ...position(4), result: { kind: 'records', endOffset: bases[1] + 2 } }
    checkMatch(appendFault(batches, response, lastEpoch, logStartOffset), fault)
  })
})

t.test('a batch with an impossible length or offset is rejected', async (t) => {
  const cases = {
    trailingByte: { base: 0, count: 1, extra: 1, fault: /has a length field/ },
    negativeOffset: { base: -1, count: 3, fault: /invalid offsets/ },
    noOffsets: { base: 5, count: 0, fault: /invalid offsets/ },
    unsafeEnd: { base: Number.MAX_SAFE_INTEGER - 2, count: 3, fault: /invalid offsets/ },
    largestEnd: { base: Number.MAX_SAFE_INTEGER - 3, count: 3, fault: undefined },
  }
  await checkCases(t, cases, ({ base, count, extra = 0, fault }) => {
    const batch = Buffer.concat([tinyBatch({ base: 0, count }), Buffer.alloc(extra)])
    batch.writeBigInt64BE(BigInt(base))
    recordBatch.rewriteCrc(batch)
    const response = { ...position(0), result: { kind: 'records', endOffset: base + count } }
    checkMatch(appendFault([batch], response, -1, 0), fault)
  })
})

t.test('a log start that a full disk has rejected is raised once there is space', async (t) => {
  const { driver, log, respond } = await drivenReplica(2)
  log.deleteTo = () => Promise.reject(new StorageError('full', 'the disk is full'))
  respond({ kind: 'records', endOffset: 4, logStartOffset: 2 })
  delete log.deleteTo
  driver.storeOpened()
  t.equal(log.logStartOffset, 2)
})

t.test('a reset that is stored while a truncation waits for space is reported after that truncation', async (t) => {
  const { driver, logs, respond } = await drivenReplica(2)
  const reset = (logStartOffset, lastFetchedEpoch) =>
    respond({ kind: 'outOfRange', logStartOffset }, [], { lastFetchedEpoch })
  reset(9, 1)
  logs.state = 'full'
  reset(20, -1)
  logs.release()
  await turn()
  logs.state = 'open'
  driver.storeOpened()
  assertMatch(t, driver.state, { log: { logStartOffset: 20 }, pendingResets: 1 })
})

t.test('a follower does not push what it writes', async (t) => {
  const { log, respond, during } = await drivenReplica(2)
  const callbacks = []
  log.write = (_batches, done) => callbacks.push(done)
  respond({ kind: 'records', endOffset: 5 }, [batchAt(4)])
  t.equal(during(callbacks[0]).pushesFrom, undefined)
})
