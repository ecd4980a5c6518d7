/** The marker sender tracks a transaction exactly until it is complete, so that each marker is written once. */
import { deepStrictEqual, ok } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { partitionKey } from '../../../../lib/common/ids.ts'
import { MarkerSender } from '../../../../lib/node/broker/transactions/marker-sender.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { checkBackoff } from '../../../support/backoff.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { checkCombinations } from '../../../support/combinations.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'

/** Creates a sender for a topic with three partitions. Requests stay in flight until the test responds to them. */
function senderWithHeldRequests() {
  const [clock, logger, requests, completed] = [new SimulatedClock(), keepingLogger(), [], []]
  const partitions = [0, 1, 1].map((leader) => ({ leader, leaderEpoch: 0 }))
  const sender = new MarkerSender({
    clock,
    logger,
    image: () => ({ topicsById: new Map([['a', { partitions }]]) }),
    write: (nodeId, markers) => new Promise((resolve, reject) => requests.push({ nodeId, markers, resolve, reject })),
  })
  const commit = ({ producerId = 7, decidedMs = 1000, indexes = [0], isCurrent = () => true } = {}) => {
    const markers = indexes.map((partition) => ({ topicId: 'a', partition }))
    sender.send({
      transactionalId: `billing-${producerId}`,
      producerId,
      partitions: new Map(markers.map((marker) => [partitionKey(marker), marker])),
      decidedMs,
      isCurrent,
      written: async () => void completed.push(producerId),
    })
    return turn()
  }
  const respond = (request, ...errors) => (requests[request].resolve(errors), turn())
  return { sender, clock, logger, partitions, requests, completed, commit, respond }
}

t.test('sends the marker of a transaction that commits in the same millisecond as the previous one', async (t) => {
  const { commit, respond, requests } = senderWithHeldRequests()
  await commit()
  await respond(0, 'NONE')
  await commit()
  t.equal(requests.length, 2)
})

t.test('does not resend an in-flight marker when the previous transaction completes late', async (t) => {
  const { commit, respond, requests } = senderWithHeldRequests()
  await commit({ decidedMs: 1000 })
  await commit({ decidedMs: 2000 })
  t.equal(requests.length, 2)
  await respond(0, 'NONE')
  await commit({ decidedMs: 2000 })
  t.equal(requests.length, 2)
})

t.test('a coordinator that was fenced, replaced or closed stops sending, and forgets the transaction', async (t) => {
  const choices = { cause: ['fenced', 'replaced', 'closed'], when: ['queued', 'in flight', 'failed'] }
  await checkCombinations(t, choices, async ({ cause, when }) => {
    if (cause === 'fenced' && when !== 'in flight') return
    const { sender, clock, commit, respond, requests, completed } = senderWithHeldRequests()
    let isCurrent = true
    const stop = () => (cause === 'closed' ? sender.close() : (isCurrent = cause !== 'replaced'))
    const committing = commit({ isCurrent: () => isCurrent })
    if (when === 'queued') stop()
    await committing
    if (when === 'in flight') stop()
    if (when !== 'queued') await respond(0, cause === 'fenced' ? 'TRANSACTION_COORDINATOR_FENCED' : 'REQUEST_TIMED_OUT')
    if (when === 'failed') stop()
    deepStrictEqual(clock.timers, when === 'failed' && cause === 'replaced' ? 1 : 0)
    await clock.pass(2000)
    deepStrictEqual(requests.splice(0).length, when === 'queued' ? 0 : 1)
    deepStrictEqual(completed, [])
    isCurrent = true
    await commit()
    deepStrictEqual(requests.length, cause === 'closed' ? 0 : 1, 'a reloaded shard sends the markers again')
  })
})

t.test('retries share a backoff, which a written marker resets, and a lasting failure is logged once', async (t) => {
  const { clock, logger, commit, respond, requests } = senderWithHeldRequests()
  await commit({ indexes: [1, 2] })
  const retry = async (firstError) => {
    const [failedAt, sent] = [clock.monotonic(), requests.length]
    await respond(sent - 1, firstError, 'NOT_ENOUGH_REPLICAS')
    await clock.step()
    await turn()
    deepStrictEqual(requests.length, sent + 1, 'one request retries both markers')
    return clock.monotonic() - failedAt
  }
  const pauses = [await retry('NOT_ENOUGH_REPLICAS')]
  t.strictSame(logger.lines, [])
  while (pauses.length < 30) pauses.push(await retry('NOT_ENOUGH_REPLICAS'))
  t.doesNotThrow(() => checkBackoff(pauses, 2000))
  t.equal(await retry('NONE'), pauses[0])
  assertMatch(t, logger.lines, [{ level: 'warn' }])
})

/** Changes leaders and responds at random, and compares the requests with the markers that are still missing. */
async function checkHistory(random) {
  const { sender, clock, partitions, requests, completed, commit } = senderWithHeldRequests()
  const transactions = []
  const inFlight = []
  const isCurrent = ({ partition, leaderEpoch }) => partitions[partition]?.leaderEpoch === leaderEpoch
  const isInFlight = (producerId, partition) =>
    inFlight.some(({ sent }) =>
      sent.some((one) => one.producerId === producerId && one.partition === partition && isCurrent(one)),
    )
  const receive = async () => {
    await turn()
    deepStrictEqual(new Set(requests.map(({ nodeId }) => nodeId)).size, requests.length, 'one request for each node')
    for (const { nodeId, markers, ...response } of requests.splice(0)) {
      const sent = markers.flatMap(({ producerId, partitions }) => partitions.map((one) => ({ producerId, ...one })))
      for (const one of sent) {
        ok(isCurrent(one) && partitions[one.partition].leader === nodeId && nodeId >= 0, 'the leader gets the marker')
        ok(
          transactions[one.producerId].has(one.partition) && !isInFlight(one.producerId, one.partition),
          'no duplicate',
        )
      }
      deepStrictEqual(new Set(sent.map((one) => `${one.producerId} ${one.partition}`)).size, sent.length)
      inFlight.push({ sent, ...response })
    }
    for (const missing of transactions)
      for (const index of missing) if (index >= partitions.length) missing.delete(index)
    const done = [...transactions.keys()].filter((producerId) => transactions[producerId].size === 0)
    deepStrictEqual(
      completed.toSorted((a, b) => a - b),
      done,
    )
  }
  const decide = () => {
    const indexes = [0, 1, 2].filter(() => random.below(3) > 0)
    void commit({ producerId: transactions.push(new Set(indexes)) - 1, indexes })
  }
  const respond = async () => {
    const [request] = inFlight.splice(random.below(inFlight.length), 1)
    if (request === undefined) return
    if (random.below(5) === 0) return request.reject(new Error('unreachable'))
    const errors = request.sent.map(() => random.pick(['NONE', 'INVALID_PRODUCER_EPOCH', 'NOT_LEADER_OR_FOLLOWER']))
    for (const [i, one] of request.sent.entries())
      if (isCurrent(one) && errors[i] !== 'NOT_LEADER_OR_FOLLOWER') transactions[one.producerId].delete(one.partition)
    request.resolve(errors)
  }
  const checkProgress = async () => {
    await receive()
    for (const [producerId, missing] of transactions.entries())
      for (const index of missing)
        ok(partitions[index].leader < 0 || isInFlight(producerId, index), 'every marker is sent')
  }
  const changeMetadata = () => {
    const partition = random.pick(partitions)
    if (random.below(20) === 0) partitions.length = 2
    else Object.assign(partition, { leader: random.below(3) - 1, leaderEpoch: partition.leaderEpoch + 1 })
    sender.metadataChanged()
    return checkProgress()
  }
  const wait = () => clock.step().then(checkProgress)
  for (let step = 0; step < 60; step++) {
    const action = random.pick([decide, respond, respond, respond, changeMetadata, wait])
    if (action === changeMetadata && random.below(2) === 0) decide()
    await action()
    await receive()
    ok(clock.timers <= 1, 'all retries share a timer')
  }
}

t.test('each missing marker is in flight to its current leader, once, until the transaction is complete', async (t) => {
  const seeds = Array.from({ length: rounds(10) }, (_, index) => chooseSeed() + index)
  await checkCombinations(t, { seed: seeds }, ({ seed }) =>
    checkHistory(seeded(seed)).catch((error) => Promise.reject(new Error(`${error}: ${repeatRoundCommand(seed)}`))),
  )
})
