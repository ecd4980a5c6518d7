/** Traces the calls that a replica's driver makes for each event, and the order of events that arrive during others. */
import { deepStrictEqual, throws } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { appendFault } from '../../../../lib/node/broker/replication/follower-append.ts'
import { ReplicaDriver } from '../../../../lib/node/broker/replication/replica-driver.ts'
import { StorageError } from '../../../../storage/types.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { HeldLogs } from '../held-logs.ts'
import { at } from './fake-replica.ts'

const options = { minInSyncReplicas: 2, lagMs: 1000, flushMessages: Infinity, isCompacted: false, isrRetryMs: 1 }
const cluster = { ownBrokerEpoch: 7, brokers: new Map([1, 2].map((id) => [id, { brokerEpoch: 7, fenced: false }])) }
const position = (offset, fields = {}) => at(offset, { leaderEpoch: 3, ...fields })
const broken = new StorageError('io', 'a failed write')

/** Opens replica 1 with four committed records of epoch 1. `trace` returns the calls that an action causes. */
async function driving(leader) {
  const [clock, logs, calls, hooks] = [new SimulatedClock(), new HeldLogs(), [], {}]
  const topicPartition = { topicId: 'a', partition: 0 }
  const log = await logs.open(topicPartition)
  await log.append([0, 1, 2, 3].map((base) => tinyBatch({ base, epoch: 1 })))
  logs.held = true
  const tracing = (prefix, fields = {}) =>
    new Proxy(fields, {
      get: (_, name: string) =>
        fields[name] ??
        ((...values) => {
          calls.push([prefix + name, ...values.filter((value) => typeof value !== 'object')].join(' '))
          return hooks[prefix + name]?.(...values)
        }),
    })
  const owner = tracing('', { topicPartition, topicName: 'orders', config: { flushMs: Infinity } })
  const services = Object.fromEntries(
    ['stalls', 'replicator', 'flushes', 'isrChanges'].map((name) => [name, tracing(`${name}.`)]),
  )
  const ticks = tracing('ticks.', { add() {} })
  const deps = tracing('', {
    nodeId: 1,
    epochId: 55,
    clock,
    logs,
    limits: { maxUnstoredBytes: 100 },
    ticks,
    ...services,
  })
  const driver = new ReplicaDriver(owner, log, 4, options, deps)
  const assign = (changes = {}) =>
    driver.applyAssignment(
      { leader, leaderEpoch: 3, partitionEpoch: 1, replicas: [1, 2], isr: [1, 2], ...changes },
      cluster,
    )
  const respond = (result, batches = [], fields = {}) =>
    driver.applyResponse(
      { ...position(log.logEndOffset), ...fields, result: { highWatermark: 4, logStartOffset: 0, ...result } },
      batches,
    )
  const trace = (action) => ((calls.length = 0), action(), calls.splice(0).join(', '))
  const assigned = trace(() => leader && assign())
  return { driver, log, logs, clock, hooks, assign, respond, trace, assigned }
}

const batchAt = (base, epoch = 1) => tinyBatch({ base, epoch })

t.test('an assignment ends the streams, and a new leader marks its epoch', async (t) => {
  const [leader, follower] = [await driving(1), await driving(2)]
  const common = 'replicator.endStreams, roleChanged, replicator.scheduleFetch'
  t.strictSame(
    [leader.assigned, leader.log.epochs.ids],
    [`${common}, replicator.wakeFollowers`, [{ epoch: 3, id: 55 }]],
  )
  t.strictSame([follower.assigned, follower.log.epochs.ids], [`${common}, replicator.scheduleFetch`, []])
  const { assign, trace } = await driving(undefined)
  t.equal(
    trace(() => assign({ leader: 2, leaderEpoch: 0 })),
    `${common}, onFork orders/0 has a later leader epoch than the metadata`,
  )
})

t.test(
  'a leader sends epoch ids and describes its log, and streams only to a follower that it has heard from',
  async (t) => {
    const { driver, log, assign } = await driving(1)
    const response = (fields) => driver.pendingResponse(2, 7, position(0, fields))
    t.strictSame(response({}).epochIds, [{ epoch: 3, id: 55 }])
    t.equal(response({ fetchOffset: 9 }).leader.unverifiedEnd, -1)
    const mayStream = () => driver.mayStream(2, 7, position(4))
    t.equal(mayStream(), false)
    driver.updateFollower(2, 7, position(4))
    t.strictSame([mayStream(), driver.isUnderMinIsr, driver.maxBytesFrom(0)], [true, false, log.maxBytesFrom(0)])
    assign({ partitionEpoch: 2, isr: [1] })
    t.equal(driver.isUnderMinIsr, true)
    driver.close()
    t.equal(mayStream(), false)
  },
)

t.test('only an open leader needs ticks, and a closed replica leaves all services and ignores events', async (t) => {
  await checkCombinations(t, { leader: [1, 2] }, async ({ leader }) => {
    const { driver, clock, trace, assign } = await driving(leader)
    deepStrictEqual(
      trace(() => deepStrictEqual(driver.tick(), leader === 1)),
      leader === 1 ? 'stalls.watch' : '',
    )
    for (const _ of [1, 2]) driver.appendFailed(broken)
    deepStrictEqual(clock.timers, leader === 1 ? 0 : 1, 'only a follower backs off')
    deepStrictEqual([trace(() => driver.close()), clock.timers], ['ticks.remove, stalls.remove, replicator.remove', 0])
    const events = [
      () => deepStrictEqual(driver.tick(), false),
      assign,
      () => driver.followerHolds(2, 7, position(4), 99),
    ]
    deepStrictEqual(events.map(trace), ['', '', ''])
  })
})

/** Events of a leader that has stored a fifth record, and the calls that they cause. */
const leaderEvents = [
  [({ driver }) => driver.updateFollower(2, 7, position(5)), 'highWatermarkRaised 5, replicator.wakeFollowers'],
  [({ driver }) => driver.followerHolds(2, 7, position(4), 5), 'highWatermarkRaised 5, replicator.wakeFollowers'],
  [({ driver }) => driver.configure({ ...options, flushMessages: 1 }), 'flushes.flush'],
  [({ driver }) => driver.appendFailed(broken), 'logTruncated, replicator.wakeFollowers'],
  [({ driver }) => driver.stored(), ''],
  [({ driver, log }) => ((log.logEndOffset = log.storedEndOffset = 6), driver.stored()), 'replicator.wakeFollowers'],
  [
    ({ driver, log }) => ((log.logStartOffset = 2), driver.logStartRaised()),
    'replicator.wakeFollowers, flushes.flush, logTruncated',
  ],
  [
    ({ driver, log }) => ((log.logStartOffset = 2), driver.flushed({ startOffset: 0, endOffset: 0, truncations: 0 })),
    'replicator.wakeFollowers, flushes.flush',
  ],
]

t.test(
  'an event during an effect waits for the remaining effects, unless the replica is closed meanwhile',
  async (t) => {
    await checkCombinations(
      t,
      { event: leaderEvents, timing: ['alone', 'nested', 'closing'] },
      async ({ event: [happen, expected], timing }) => {
        const replica = await driving(1)
        const { driver, log, hooks, trace, assign } = replica
        driver.updateFollower(2, 7, position(4))
        log.logEndOffset = log.storedEndOffset = 5
        driver.stored()
        if (timing === 'alone')
          return deepStrictEqual(
            trace(() => happen(replica)),
            expected,
          )
        let nested
        hooks['replicator.wakeFollowers'] = () => {
          delete hooks['replicator.wakeFollowers']
          nested = trace(() => happen(replica))
          driver.updateFollower(3, 7, position(0))
          if (timing === 'closing') trace(() => driver.close())
        }
        deepStrictEqual([trace(assign), nested], [timing === 'nested' ? expected : '', ''])
      },
    )
  },
)

t.test('a rejected expansion is withdrawn, even if the rejection arrives during the request', async (t) => {
  await checkCombinations(t, { isNested: booleans }, async ({ isNested }) => {
    const { driver, hooks, assign, trace } = await driving(1)
    assign({ partitionEpoch: 2, isr: [1] })
    const reject = () => driver.isrRefused(driver.isrProposal())
    if (isNested)
      hooks['isrChanges.request'] = () => deepStrictEqual((delete hooks['isrChanges.request'], trace(reject)), '')
    driver.updateFollower(2, 7, position(4, { partitionEpoch: 2 }))
    if (!isNested) reject()
    deepStrictEqual(
      driver.isrProposal().isr.map(({ id }) => id),
      [1],
    )
  })
})

t.test('an exception in the core or in a callback is fatal once, and closes the replica', async (t) => {
  const { driver, trace } = await driving(1)
  driver.updateFollower(2, 7, position(4))
  const fatal = 'ticks.remove, stalls.remove, replicator.remove, onFailure'
  t.equal(
    trace(() => throws(() => driver.followerHolds(2, 7, position(4), 99), /were not pushed/)),
    fatal,
  )
  const follower = await driving(2)
  follower.hooks.roleChanged = () => JSON.parse('')
  t.equal(
    follower.trace(() => throws(() => follower.assign({ leaderEpoch: 4 }), SyntaxError)),
    `replicator.endStreams, roleChanged, ${fatal}`,
  )
})

t.test('a follower reports each change of its log, and reports stored records again after a truncation', async (t) => {
  const { driver, log, logs, respond, trace } = await driving(2)
  const fetch = 'replicator.scheduleFetch'
  const append = () => respond({ kind: 'records', endOffset: 6 }, [batchAt(4), batchAt(5)])
  const store = () => trace(() => ((log.storedEndOffset = log.logEndOffset), driver.stored()))
  t.strictSame([store(), trace(append), store(), store()], ['', `appended 6 122, ${fetch}`, fetch, ''])
  t.equal(
    trace(() => respond({ kind: 'diverging', epoch: 1, endOffset: 4 })),
    `logTruncated, ${fetch}, ${fetch}`,
  )
  append()
  t.equal(store(), fetch)
  t.equal(
    trace(() => respond({ kind: 'records', endOffset: 6, logStartOffset: 2 })),
    `flushes.flush, logTruncated, ${fetch}`,
  )
  t.equal(
    trace(() => respond({ kind: 'records', endOffset: 7 })),
    `report invalid batches from the leader, ${fetch}`,
  )
  t.strictSame(
    [99, 100].map((unstoredBytes) => Object.assign(logs, { unstoredBytes }) && driver.acceptsPushes),
    [true, false],
  )
})

t.test(
  'only a follower with a working store fetches, and it adopts epoch ids only from its current leader',
  async (t) => {
    await checkCombinations(
      t,
      { leader: [1, 2], leaderEpoch: [2, 3], state: ['open', 'failed'] },
      async ({ leader, leaderEpoch, state }) => {
        const { driver, log, logs, respond } = await driving(leader)
        logs.state = state
        respond({ kind: 'records', endOffset: 4, epochIds: [{ epoch: 3, id: 9 }] }, [], { leaderEpoch })
        deepStrictEqual(
          log.epochs.ids.map(({ id }) => id),
          leader === 1 ? [55] : leaderEpoch === 3 ? [9] : [],
        )
        deepStrictEqual(driver.nextFetch()?.leader, leader === 2 && state === 'open' ? 2 : undefined)
      },
    )
  },
)

t.test(
  'a response that arrives during an effect is applied afterwards, and must not go back to an earlier epoch',
  async (t) => {
    await checkCombinations(t, { epoch: [0, 1] }, async ({ epoch }) => {
      const { log, hooks, assign, respond } = await driving(2)
      hooks['replicator.scheduleFetch'] = () => {
        delete hooks['replicator.scheduleFetch']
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
      const { driver, hooks, respond, trace } = await driving(2)
      let fetches = 0
      hooks.resolveConflict = async () => 'truncate'
      driver.configure({ ...options, isCompacted })
      const calls = trace(() => respond({ kind: 'diverging', epoch: 1, endOffset: 2 }))
      deepStrictEqual(calls === 'resolveConflict, replicator.scheduleFetch', !isCompacted)
      hooks['replicator.scheduleFetch'] = () => fetches++
      if (closes) driver.close()
      await turn()
      deepStrictEqual(fetches, isCompacted || closes ? 0 : 1)
    })
  },
)

t.test('a backoff leaves no timer when a new epoch or free space ends it', async (t) => {
  for (const relieve of [({ assign }) => assign({ leaderEpoch: 4 }), ({ driver }) => driver.storeOpened()]) {
    const replica = await driving(2)
    replica.driver.appendFailed(broken)
    relieve(replica)
    t.equal(replica.clock.timers, 0)
  }
})

t.test('writes complete independently, and a retry waits for the write that contains it', async (t) => {
  const { driver, log, hooks, trace } = await driving(1)
  const [callbacks, results] = [[], []]
  log.write = (_batches, done) => callbacks.push(done)
  const append = (endOffset) =>
    driver.writes.append([], endOffset, 0).listen((error) => results.push(`${endOffset} ${error}`))
  for (const endOffset of [5, 6, 7]) append(endOffset)
  driver.writes.storedUpTo(6).listen(() => results.push('retry'))
  log.logEndOffset = log.storedEndOffset = 7
  t.equal(
    trace(() => callbacks[1]()),
    'replicator.push 4',
  )
  driver.writes.storedUpTo(5).listen(() => results.push('first'))
  driver.writes.storedUpTo(6).listen(() => results.push('last'))
  callbacks[0]()
  hooks['replicator.push'] = () => JSON.parse('')
  t.equal(trace(() => callbacks[2]()).includes('onFailure'), true)
  t.strictSame(results, ['6 NONE', 'retry', '5 NONE', 'first', '7 KAFKA_STORAGE_ERROR', 'last'])
})

t.test("a leader's batches must continue the log, in epochs that do not decrease or exceed its own", async (t) => {
  const choices = {
    base: [3, 4, 5],
    count: [1, 2],
    logStartOffset: [0, 4],
    lastEpoch: [-1, 1],
    first: [-1, 0, 1, 2],
    second: [1, 3, 4],
    overlap: [0, 1],
  }
  await checkCombinations(t, choices, ({ base, count, logStartOffset, lastEpoch, first, second, overlap }) => {
    const end = base + count
    const batches = [
      tinyBatch({ base, count, epoch: first }),
      tinyBatch({ base: end - overlap, count: 2, epoch: second }),
    ]
    const response = { ...position(4), result: { kind: 'records', endOffset: end - overlap + 2 } }
    const continues = overlap === 0 && (base >= 4 || (logStartOffset === 4 && end > 4))
    const isOrdered = Math.max(0, lastEpoch) <= first && first <= second && second <= 3
    deepStrictEqual(appendFault(batches, response, lastEpoch, logStartOffset) === undefined, continues && isOrdered)
  })
})

t.test('a batch with an impossible length or offset is rejected', async (t) => {
  const faultOf = (base, count, extra = 0) => {
    const batch = Buffer.concat([tinyBatch({ base: 0, count }), Buffer.alloc(extra)])
    batch.writeBigInt64BE(BigInt(base))
    recordBatch.rewriteCrc(batch)
    return appendFault([batch], { ...position(0), result: { kind: 'records', endOffset: base + count } }, -1, 0)?.split(
      ' ',
    )[0]
  }
  const largest = Number.MAX_SAFE_INTEGER
  const faults = [faultOf(0, 1, 1), faultOf(-1, 3), faultOf(5, 0), faultOf(largest - 2, 3), faultOf(largest - 3, 3)]
  t.strictSame(faults, ['batch', 'invalid', 'invalid', 'invalid', undefined])
})

t.test('a log start that a full disk has rejected is raised once there is space', async (t) => {
  const { driver, log, respond } = await driving(2)
  log.deleteTo = () => Promise.reject(new StorageError('full', 'the disk is full'))
  respond({ kind: 'records', endOffset: 4, logStartOffset: 2 })
  delete log.deleteTo
  driver.storeOpened()
  t.equal(log.logStartOffset, 2)
})

t.test('a reset that is stored while a truncation waits for space is reported after that truncation', async (t) => {
  const { driver, logs, respond } = await driving(2)
  const reset = (logStartOffset, lastFetchedEpoch) =>
    respond({ kind: 'outOfRange', logStartOffset }, [], { lastFetchedEpoch })
  reset(9, 1)
  logs.state = 'full'
  reset(20, -1)
  logs.release()
  await turn()
  logs.state = 'open'
  driver.storeOpened()
  t.strictSame([driver.log.logStartOffset, driver.state.pendingResets], [20, 1])
})

t.test('a follower does not push what it writes', async (t) => {
  const { log, respond, trace } = await driving(2)
  const callbacks = []
  log.write = (_batches, done) => callbacks.push(done)
  respond({ kind: 'records', endOffset: 5 }, [batchAt(4)])
  t.equal(trace(callbacks[0]), '')
})
