/** A replica driver on an in-memory log, with fakes of the services that it notifies. */
import { ReplicaDriver } from '../../../../lib/node/broker/replication/replica-driver.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { HeldLogs } from '../held-logs.ts'
import { at } from './fake-replica.ts'

export const options = { minInSyncReplicas: 2, lagMs: 1000, flushMessages: Infinity, isCompacted: false, isrRetryMs: 1 }
export const position = (offset, fields = {}) => at(offset, { leaderEpoch: 3, ...fields })
const cluster = { ownBrokerEpoch: 7, brokers: new Map([1, 2].map((id) => [id, { brokerEpoch: 7, fenced: false }])) }

/**
 * Opens replica 1 with four records of epoch 1, and assigns it to `leader` in epoch 3. `during` returns what the
 * driver's neighbours learn from an action, regardless of the order and the number of the calls that tell them.
 */
export async function drivenReplica(leader, highWatermark = 4) {
  const [clock, logs, hooks, errors] = [new SimulatedClock(), new HeldLogs(), {}, []]
  const topicPartition = { topicId: 'a', partition: 0 }
  const log = await logs.open(topicPartition)
  await log.append([0, 1, 2, 3].map((base) => tinyBatch({ base, epoch: 1 })))
  logs.held = true
  let news = {}
  const tell = (name, value = true) => {
    news[name] = value
    return hooks[name]?.()
  }
  const owner = {
    ...{ topicPartition, topicName: 'orders', config: { flushMs: Infinity } },
    appended: (endOffset, bytes) => tell('appended', { endOffset, bytes }),
    highWatermarkRaised: (offset) => tell('highWatermark', offset),
    lowWatermarkRaised: (offset) => tell('lowWatermark', offset),
    roleChanged: () => tell('changesRole'),
    logTruncated: () => tell('removesRecords'),
    offline: (error) => errors.push({ offline: error }),
    report: (error) => errors.push({ reported: error }),
  }
  const driver = new ReplicaDriver(owner, log, highWatermark, options, {
    ...{ nodeId: 1, epochId: 55, clock, logs, limits: { maxUnstoredBytes: 100 } },
    ticks: { add() {}, remove: () => tell('leavesTicks') },
    stalls: { watch: () => tell('watchesStalls'), remove: () => tell('leavesStalls') },
    flushes: { flush: () => tell('flushes') },
    isrChanges: { request: () => tell('requestsIsr') },
    replicator: {
      endStreams: () => tell('endsStreams'),
      scheduleFetch: () => tell('wakesFetcher'),
      wakeFollowers: () => tell('wakesFollowers'),
      push: (_, fetchOffset) => tell('pushesFrom', fetchOffset),
      remove: () => tell('leavesReplicator'),
    },
    resolveConflict: () => tell('resolvesConflict'),
    onFork: (message) => tell('fork', message),
    onFailure: (error) => errors.push({ fatal: error }),
  })
  const assignment = { leader, leaderEpoch: 3, partitionEpoch: 1, replicas: [1, 2], isr: [1, 2] }
  const assign = (changes = {}) => driver.applyAssignment({ ...assignment, ...changes }, cluster)
  const respond = (result, batches = [], fields = {}) =>
    driver.applyResponse(
      { ...position(log.logEndOffset), ...fields, result: { highWatermark: 4, logStartOffset: 0, ...result } },
      batches,
    )
  const during = (action) => {
    news = {}
    action()
    const caused = news
    news = {}
    return caused
  }
  if (leader !== undefined) assign()
  return { driver, log, logs, clock, hooks, errors, assign, respond, during }
}
