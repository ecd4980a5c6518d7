/** Tests what delays a replica fetcher: bytes that were fetched but are not stored yet, and failed requests. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { decodeRequest, encodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { ReplicaFetcher } from '../../../../lib/node/broker/replication/replica-fetcher.ts'
import { UnstoredBytes } from '../../../../lib/node/broker/replication/unstored-bytes.ts'
import { PeerError } from '../../../../lib/node/rpc/types.ts'
import { assertMatch, between, checkMatch } from '../../../support/assertions.ts'
import { checkBackoff, pausesBetween } from '../../../support/backoff.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { checkCases, checkCombinations } from '../../../support/combinations.ts'
import { at } from './fake-replica.ts'

t.test('fetched bytes are counted until they are stored or truncated, or the replica stops fetching', async (t) => {
  const unstored = new UnstoredBytes<string>()
  unstored.update('a', at(0, { heldEndOffset: 0 }))
  unstored.add('a', 10, 100)
  unstored.add('a', 20, 200)
  unstored.add('b', 5, 1000)
  t.equal(unstored.total, 1300)
  unstored.update('a', at(20, { heldEndOffset: 9 }))
  t.equal(unstored.total, 1300, 'a partly stored response counts in full')
  unstored.update('a', at(20, { heldEndOffset: 10 }))
  t.equal(unstored.total, 1200)
  unstored.add('a', 30, 400)
  unstored.update('a', at(20, { heldEndOffset: 15 }))
  t.equal(unstored.total, 1200, 'records that were not appended do not count')
  unstored.update('a', at(12, { heldEndOffset: 12 }))
  t.equal(unstored.total, 1000, 'nor truncated ones')
  unstored.update('b', undefined)
  t.equal(unstored.total, 0)
})

const position = at(4)

/** Starts a fetcher whose requests end with `outcomes` in turn. A number stands for that many bytes of records. */
function fetching(outcomes, { maxBackoffMs = 100, maxTimeoutMs = 4000, delayMs = 0 } = {}) {
  const [clock, times, timeouts, logged] = [new SimulatedClock(), [], [], []]
  const key = { topicPartition: { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 0 }, applyResponse() {} }
  const request = async (_to, _service, payload, timeoutMs) => {
    const outcome = outcomes[times.push(clock.monotonic()) - 1]
    timeouts.push(timeoutMs)
    await new Promise((resolve) => outcome !== undefined && clock.after(times.length === 1 ? delayMs : 0, resolve))
    if (outcome === 'lost') throw new PeerError('timeout', 'lost')
    if (outcome === 'malformed') return { header: Buffer.of(255), attachments: [] }
    const response = { ...position, result: { ...position, kind: 'records', endOffset: outcome > 0 ? 5 : 4 } }
    const session = { ...decodeRequest(payload).request, unknown: outcome === 'unknown' }
    return encodeResponse({ ...session, partitions: [{ key, response }] }, () => [Buffer.alloc(outcome)])
  }
  const fetcher = new ReplicaFetcher(2, 7, {
    peers: { request },
    clock,
    logger: { warn: () => logged.push('failing'), info: () => logged.push('recovered') },
    limits: { maxUnstoredBytes: 500 },
    settings: () => ({ maxWaitMs: 500, maxBytes: 400, maxPartitionBytes: 400, maxBackoffMs, maxTimeoutMs }),
    addressOf() {},
    received() {},
    findFollower: () => key,
    acceptsPushes: () => false,
    scheduleSend: () => fetcher.send(),
  })
  const move = (change, replica = key) => {
    fetcher.setPosition(replica, { ...position, ...change })
    fetcher.send()
  }
  move({})
  return { fetcher, key, clock, times, timeouts, logged, move }
}

t.test('the backoff and the timeout grow with failures up to their limits, and a success resets them', async (t) => {
  await checkCombinations(t, { failure: ['lost', 'malformed', 'unknown'] }, async ({ failure }) => {
    const { clock, times, timeouts } = fetching([...Array(20).fill(failure), 0])
    await clock.pass(10_000)
    const pauses = pausesBetween(times)
    deepStrictEqual(pauses.pop(), 0, 'the pause after the success')
    // One unknown session is normal after a reconnect.
    if (failure === 'unknown') deepStrictEqual(pauses.shift(), 0)
    checkBackoff(pauses, 100)
    deepStrictEqual(timeouts.pop(), timeouts[0], 'the timeout after the success')
    checkBackoff(timeouts, 4000)
    checkMatch({ pause: pauses.at(-1), timeout: timeouts.at(-1) }, { pause: 100, timeout: 4000 }, 'last')
  })
})

t.test('a backoff of 0 and a timeout below the fetch wait are raised to values that work', async (t) => {
  const { clock, times, timeouts } = fetching(['lost'], { maxBackoffMs: 0, maxTimeoutMs: 1 })
  await clock.pass(1000)
  assertMatch(t, { times, timeout: timeouts[0] }, { times: [0, between(1, 100)], timeout: between(600, 2000) })
})

t.test('a slow response raises the timeout, and fast responses lower it again', async (t) => {
  const { clock, timeouts } = fetching([0, 0], { delayMs: 1000 })
  await clock.pass(2000)
  const [usual, afterSlow, afterFast] = timeouts
  t.ok(usual < afterFast && afterFast < afterSlow, timeouts.join(', '))
})

t.test('only a long series of failures is logged, once, and so is its end', async (t) => {
  await checkCombinations(t, { failure: ['lost', 'malformed'], count: [2, 30] }, async ({ failure, count }) => {
    const { clock, logged } = fetching([...Array(count).fill(failure), 0])
    await clock.pass(10_000)
    deepStrictEqual(logged, count === 30 ? ['failing', 'recovered'] : [])
  })
})

t.test('a backoff ends early only for a new connection or a new partition', async (t) => {
  const cases = {
    connection: [({ fetcher }) => fetcher.connected(), [0, 5]],
    newPartition: [({ move, key }) => move({}, { ...key }), [0, 5]],
    newPosition: [({ move }) => move({ partitionEpoch: 2 }), [0, between(6, 100)]],
    connectionAfterClose: [({ fetcher }) => [fetcher.close(), fetcher.connected()], [0]],
  }
  await checkCases(t, cases, async ([happen, expected]) => {
    const follower = fetching(['lost'])
    follower.clock.after(5, () => happen(follower))
    await follower.clock.pass(100)
    checkMatch(follower.times, expected, 'times of the requests')
  })
})

t.test('the next fetch waits briefly for a few records to be stored, and without a limit for too many', async (t) => {
  // The follower appends the records of the response at 0.1 ms, together with the change of the case.
  const cases = {
    empty: { bytes: 0, nextAt: 0 },
    fullResponse: { bytes: 499, nextAt: 0 },
    fewUnstored: { bytes: 10, nextAt: between(0.5, 20) },
    fewStored: { bytes: 10, change: { heldEndOffset: 5 }, nextAt: 0.1 },
    fewTruncated: { bytes: 10, change: { fetchOffset: 3 }, nextAt: 0.1 },
    fewInNewLeaderEpoch: { bytes: 10, change: { leaderEpoch: 2 }, nextAt: 0.1 },
    fewInNewPartitionEpoch: { bytes: 10, change: { partitionEpoch: 2 }, nextAt: 0.1 },
    tooManyUnstored: { bytes: 500, nextAt: undefined },
    tooManyInNewLeaderEpoch: { bytes: 500, change: { leaderEpoch: 2 }, nextAt: undefined },
    tooManyStored: { bytes: 500, change: { heldEndOffset: 5 }, nextAt: 0.1 },
    tooManyTruncated: { bytes: 500, change: { fetchOffset: 3 }, nextAt: 0.1 },
  }
  await checkCases(t, cases, async ({ bytes, change, nextAt }) => {
    const { clock, times, move } = fetching([bytes])
    clock.after(0.1, () => move({ fetchOffset: 5, ...change }))
    await clock.pass(100)
    checkMatch(times[1], nextAt)
  })
})

t.test('each small response starts its own wait for the store', async (t) => {
  const { clock, times } = fetching([10, 10])
  await clock.pass(100)
  assertMatch(t, pausesBetween(times), [between(0.5, 20), between(0.5, 20)])
})
