/** Checks when a leader stops waiting for a slow follower, and when it takes the follower back. */
import t from 'tap'
import { PartitionReplica } from '../../../lib/node/replication/partition-replica.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'

/** Creates leader 1 with followers that have its ten records at time 0. */
function leader({
  replicas = [1, 2, 3],
  isr = replicas,
  minInSyncReplicas = 2,
  racks = '',
  standings = {},
  recovered = [],
}) {
  const epochs = new LeaderEpochs([{ epoch: 0, startOffset: 0 }])
  const log = { logStartOffset: 0, logEndOffset: 10, storedEndOffset: 10, cleanedTo: 0, purgedTo: 0, epochs }
  const standingOf = standings && ((id) => standings[id] ?? 'good')
  const options = { minInSyncReplicas, lagMs: 30_000, flushMessages: Infinity, isrRetryMs: 0, isCompacted: false }
  const replica = new PartitionReplica(
    1,
    log,
    { ...options, standingOf: standingOf ?? undefined, isRecovered: (id) => recovered.includes(id) },
    10,
  )
  const brokers = new Map(replicas.map((id) => [id, { brokerEpoch: 1, fenced: false, rack: racks[id - 1] }]))
  replica.applyAssignment(
    { leader: 1, leaderEpoch: 0, partitionEpoch: 1, replicas, isr },
    { ownBrokerEpoch: 1, brokers },
    0,
  )
  const fetch = (id, offset, now) => {
    const position = {
      leaderEpoch: 0,
      partitionEpoch: 1,
      fetchOffset: offset,
      lastFetchedEpoch: 0,
      heldEndOffset: offset,
    }
    replica.updateFollower(id, 1, { ...position, heldStartOffset: 0, highWatermark: -1, logStartOffset: -1 }, now)
  }
  for (const id of isr.slice(1)) fetch(id, 10, 0)
  const write = (end, now) => ((log.logEndOffset = log.storedEndOffset = end), replica.stored(now))
  const isrAt = (now) => (replica.tick(now), replica.isrProposal()?.isr.map(({ id }) => id) ?? isr)
  return { replica, fetch, write, isrAt }
}

/** Returns the ISR that the leader wants one second after a write that only the good followers have acknowledged. */
function isrAfterWrite(settings): readonly number[] {
  const { replica, fetch, write, isrAt } = leader(settings)
  write(11, 0)
  for (const id of replica.state.replicas.slice(1))
    if (settings.standings?.[id] !== 'slow' && id !== 3) fetch(id, 11, 1)
  return isrAt(1000)
}

t.test('a slow follower leaves the ISR only if the good replicas meet the floor', async (t) => {
  const standings = { 3: 'slow' }
  const five = [1, 2, 3, 4, 5]
  const cases = [
    ['three replicas', { standings }, [1, 2]],
    ['three racks', { standings, racks: 'abc' }, [1, 2]],
    ['two of five', { replicas: five, standings: { 3: 'slow', 4: 'slow' } }, [1, 2, 5]],
    ['handling disabled', { standings: null }, [1, 2, 3]],
    ['follower undecided', { standings: { 3: 'undecided' } }, [1, 2, 3]],
    ['other follower undecided', { standings: { ...standings, 2: 'undecided' } }, [1, 2, 3]],
    ['leader undecided', { standings: { ...standings, 1: 'undecided' } }, [1, 2, 3]],
    ['min.insync.replicas', { standings, minInSyncReplicas: 3 }, [1, 2, 3]],
    ['second rack', { standings, racks: 'aab' }, [1, 2, 3]],
    ['majority of two', { replicas: [1, 3], minInSyncReplicas: 1, standings }, [1, 3]],
    ['majority of five', { replicas: five, standings: { 3: 'slow', 4: 'slow', 5: 'slow' } }, five],
  ] as const
  for (const [name, settings, expected] of cases) t.strictSame(isrAfterWrite(settings), expected, name)
})

t.test('an idle partition removes a slow follower, unless that follower has recovered', async (t) => {
  t.strictSame(leader({ standings: { 3: 'slow' } }).isrAt(10_000), [1, 2])
  t.strictSame(leader({ standings: { 3: 'slow' }, recovered: [3] }).isrAt(10_000), [1, 2, 3])
})

t.test('a probation yields when the good replicas do not meet the floor', async (t) => {
  const isrWith = (isr, second, recovered) => {
    const { fetch, isrAt } = leader({ isr, standings: { 2: second, 3: 'slow' }, recovered })
    fetch(3, 10, 0)
    return isrAt(0)
  }
  t.strictSame(isrWith([1, 2], 'good', [3]), [1, 2])
  t.strictSame(isrWith([1, 2], 'undecided', []), [1, 2])
  t.strictSame(isrWith([1, 2], 'undecided', [3]), [1, 2, 3])
  t.strictSame(isrWith([1, 2, 3], 'slow', [3]), [1, 3])
})

t.test('a slow follower that has caught up joins only an ISR that is below the floor', async (t) => {
  const isrAfterFetch = (settings) => {
    const { fetch, isrAt } = leader({ standings: { 3: 'slow' }, ...settings })
    fetch(3, 10, 0)
    return isrAt(0)
  }
  t.strictSame(isrAfterFetch({ isr: [1, 2] }), [1, 2])
  t.strictSame(isrAfterFetch({ isr: [1], minInSyncReplicas: 1 }), [1, 3])
  t.strictSame(isrAfterFetch({ isr: [1, 2], racks: 'aab' }), [1, 2, 3])
})

t.test('the high watermark does not wait for a joining replica that is seconds behind', async (t) => {
  const highWatermarkWith = (standings) => {
    const { replica, fetch, write } = leader({ isr: [1, 2], standings })
    write(20, 1000)
    fetch(2, 20, 1001)
    fetch(3, 10, 5000)
    write(21, 5001)
    fetch(2, 21, 5002)
    return replica.highWatermark
  }
  t.strictSame([highWatermarkWith({}), highWatermarkWith(null)], [21, 20])
})
