/**
 * Elections for partitions whose replicas may have lost records, and challenges to leaders that are missing records.
 */
import t from 'tap'
import { rankByLog } from '../../../lib/node/controller/log-comparison.ts'
import { Cluster } from './cluster.ts'

/** A log whose records have these epochs. */
function logOf(records, highWatermark = 0, isDamaged = false) {
  const epochs = records.flatMap((epoch, startOffset) =>
    epoch === records[startOffset - 1] ? [] : { epoch, startOffset },
  )
  return { topicId: '', partition: 0, leaderEpoch: 0, logEndOffset: records.length, highWatermark, epochs, isDamaged }
}

const rank = (...logs) => rankByLog(logs.map((log, index) => ({ id: index + 1, log })))

function threeBrokers(minInSync = 2, replicas = [1, 2, 3]) {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }], { 'min.insync.replicas': String(minInSync) })
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas }] }])
  const ids = (brokerId) => ({ brokerId, brokerEpoch: cluster.image.brokers.get(brokerId).brokerEpoch })
  const position = () => {
    const { leaderEpoch, partitionEpoch } = cluster.found('a')
    return { topicId: cluster.image.topicsByName.get('a').topicId, partition: 0, leaderEpoch, partitionEpoch }
  }
  const report = (brokerId, records, changes = {}) =>
    cluster.do({ kind: 'reportLogs', ...ids(brokerId), logs: [{ ...logOf(records), ...position(), ...changes }] })
  const challenge = (brokerId, changes) =>
    cluster.do({ kind: 'challengeLeader', ...ids(brokerId), challenge: { ...position(), ...changes } }).failed?.error
  const restart = (brokerId, disk) => {
    cluster.register(brokerId, disk)
    cluster.heartbeat(brokerId)
  }
  return { cluster, report, challenge, restart }
}

t.test('a longer damaged log wins only if the other logs can repair it', async (t) => {
  const damaged = (records, from, to) => ({ ...logOf(records, 0, true), corrupt: { ranges: [{ from, to }] } })
  const longer = damaged([1, 2, 2, 2], 1, 3)
  const winners = {
    covered: rank(logOf([1, 2, 2]), longer)[0],
    coveredByTwo: rank(logOf([1, 2]), longer, damaged([1, 2, 2], 0, 2))[0],
    tooShort: rank(logOf([1, 2]), longer)[0],
    diverged: rank(logOf([1, 1, 1]), longer)[0],
    equallyLong: rank(longer, logOf([1, 2, 2, 2]))[0],
  }
  t.strictSame(winners, { covered: 2, coveredByTwo: 2, tooShort: 1, diverged: 1, equallyLong: 2 })
})

t.test('ranks logs by their last epoch, then by their length', (t) => {
  t.strictSame(rank(logOf([1, 1, 1, 1]), logOf([1, 2]), logOf([1, 2, 2])), [3, 2, 1])
  t.strictSame(rank(undefined, logOf([]), logOf([1])), [3, 2, 1], 'a replica without a report is last')
  t.strictSame(rank(logOf([1]), logOf([1])), [1, 2], 'equal logs keep their order')
  t.end()
})

t.test('prefers committed records to uncommitted records of a later epoch', (t) => {
  t.strictSame(rank(logOf([1, 5, 5, 5], 1), logOf([1, 1, 1], 3)), [2, 1])
  t.strictSame(rank(logOf([1, 5, 5, 5], 2), logOf([1, 1, 1], 3)), [1, 2], 'unless that epoch has committed records too')
  t.strictSame(rank(logOf([1, 1], 2), logOf([1, 1, 2], 0)), [2, 1], 'an outdated high watermark does not count')
  t.end()
})

t.test('elects a replica with a corrupt log only if no other replica has the committed records', (t) => {
  t.strictSame(rank(logOf([1, 1, 1], 2, true), logOf([1, 1], 2)), [2, 1])
  t.strictSame(rank(logOf([1, 1, 1], 3, true), logOf([], 0)), [1, 2])
  t.end()
})

t.test('a broker restarted from an outdated data directory leaves the ELR and is not elected', (t) => {
  const { cluster, restart } = threeBrokers()
  for (const id of [3, 2, 1]) cluster.fence(id)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 1,2 last 1')
  restart(1, { isOutdated: true })
  restart(3)
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 2', 'the partition waits for the complete replica')
  restart(2)
  t.equal(cluster.partition('a'), '2 2/1,2,3')
  t.end()
})

t.test("an election waits for every replica's log report if the last complete replica lost its disk", (t) => {
  const { cluster, report, restart } = threeBrokers(1)
  for (const id of [3, 2, 1]) cluster.fence(id)
  restart(1, { isOutdated: true })
  restart(3)
  report(1, [1])
  report(3, [1, 1])
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '-1 /1,2,3')
  restart(2)
  report(2, [1, 1, 1])
  t.equal(cluster.partition('a'), '2 2/1,2,3')
  t.end()
})

t.test('elects the replica with the best log, not the last leader, after all brokers lose power', (t) => {
  const { cluster, report } = threeBrokers()
  for (const id of [1, 2, 3]) cluster.register(id, { keptLogs: false })
  for (const id of [1, 2, 3]) cluster.heartbeat(id)
  report(3, [1])
  report(1, [1, 1], { leaderEpoch: 0 })
  report(2, [1, 1])
  t.equal(cluster.partition('a'), '-1 /1,2,3 last 3', 'a report from an earlier leader epoch is ignored')
  report(1, [1, 1, 1])
  t.equal(cluster.partition('a'), '1 1/1,2,3')
  t.end()
})

t.test('ignores a log report from a previous broker incarnation', (t) => {
  const { cluster, report, restart } = threeBrokers()
  for (const id of [1, 2, 3]) cluster.register(id, { keptLogs: false })
  for (const id of [1, 2, 3]) cluster.heartbeat(id)
  report(1, [1, 1, 1])
  restart(1, { directoryId: 'empty' })
  report(2, [1, 1])
  report(3, [1])
  t.equal(cluster.partition('a'), '-1 /1,2,3 last 3')
  report(1, [])
  t.equal(cluster.partition('a'), '2 2/1,2,3')
  t.end()
})

t.test('an unclean election chooses the live replica with the best log', (t) => {
  const { cluster, report, restart } = threeBrokers(1)
  for (const id of [3, 2, 1]) cluster.fence(id)
  restart(2, { directoryId: 'empty' })
  restart(3)
  report(2, [])
  report(3, [1, 1])
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 1 last 1')
  cluster.do({ kind: 'electLeaders', election: 'unclean', partitions: null })
  t.equal(cluster.partition('a'), '3 3/1,2,3')
  t.end()
})

t.test('no leader is elected automatically if the only replica has an outdated data directory', (t) => {
  const { cluster, restart } = threeBrokers(1, [1])
  restart(1, { keptLogs: false })
  t.equal(cluster.partition('a'), '1 1/1', 'after a power loss it leads immediately')
  restart(1, { isOutdated: true })
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '-1 /1')
  t.end()
})

t.test('a leader that is missing committed records loses its leadership and does not join the ELR', (t) => {
  const { cluster, challenge, restart } = threeBrokers()
  for (const id of [3, 2, 1]) cluster.fence(id)
  restart(1)
  restart(3)
  t.equal(challenge(3, { isCommitted: true, leaderEpoch: 0 }), 'FENCED_LEADER_EPOCH')
  t.equal(cluster.partition('a'), '1 1/1,2,3 elr 2')
  t.equal(challenge(3, { isCommitted: true }), undefined)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 2', 'the challenger may be incomplete itself')
  t.end()
})

t.test(
  "a follower whose log is longer than the leader's takes over only while the ISR is smaller than min.insync.replicas",
  (t) => {
    for (const [minInSync, error, partition] of [
      [2, undefined, '3 3/1,2,3 elr 1,2'],
      [1, 'ELECTION_NOT_NEEDED', '1 1/1,2,3'],
    ]) {
      const { cluster, challenge, restart } = threeBrokers(minInSync)
      for (const id of [3, 2, 1]) cluster.fence(id)
      restart(1)
      restart(3)
      if (error === undefined)
        t.equal(challenge(3, { isCommitted: false, partitionEpoch: 0 }), 'INVALID_UPDATE_VERSION')
      t.strictSame([challenge(3, { isCommitted: false }), cluster.partition('a')], [error, partition])
    }
    t.end()
  },
)
