/** Tests transactional offset commits: when they become visible, and what happens when their coordinator changes. */
import t from 'tap'
import type { Participation } from '../../../../lib/node/broker/transactions/types.ts'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import { type NodeId, type TopicPartition, zeroUuid } from '../../../../lib/common/ids.ts'
import type { TransactionOutcome } from '../../../../lib/common/transaction-marker.ts'
import { plainTxnCommit } from '../../coordinator/plain-requests.ts'
import type { World } from '../broker-world.ts'
import { watched } from '../fixture.ts'
import type { HeldLogs } from '../held-logs.ts'
import { commit, committed, groupsWorld, advance, request, settled } from './groups-world.ts'

/** A transaction coordinator that records its requests and gives all of them the same response. */
class Coordinator implements Participation {
  readonly asked: string[] = []
  error: ErrorName = 'NONE'

  join(...[id, , , partitions, how]: Parameters<Participation['join']>): Promise<readonly ErrorName[]> {
    this.asked.push(`${how} ${id}`)
    return Promise.resolve(partitions.map(() => this.error))
  }
}

const producerId = 7

async function pend(
  w: World,
  id: NodeId,
  offset: number,
  apiVersion = 5,
  producerEpoch = 0,
  groupId = 'g',
): Promise<ErrorName> {
  const answer = await request(w, id, 'txnOffsetCommit', {
    ...plainTxnCommit,
    groupId,
    transactionalId: 'orders',
    producerId,
    producerEpoch,
    offsets: [{ topicId: zeroUuid, topic: 'read', partition: 0, offset, leaderEpoch: -1, metadata: '' }],
    apiVersion,
  })
  return typeof answer === 'string' ? answer : (answer.errors[0] ?? 'UNKNOWN_SERVER_ERROR')
}

async function end(
  w: World,
  id: NodeId,
  log: TopicPartition,
  outcome: TransactionOutcome,
  producerEpoch = 0,
): Promise<ErrorName | undefined> {
  const markers = { producerId, producerEpoch, coordinatorEpoch: 1, outcome, transactionVersion: 1, partitions: [log] }
  return (await w.brokers.get(id)?.writeMarkers(markers))?.[0]?.error
}

t.test(
  'a failed write of a transaction marker is reported, even if another record is later committed at the same offset',
  async (t) => {
    const { w, log } = await groupsWorld({}, { participation: new Coordinator() })
    t.equal(await commit(w, 1, 'g', 1), 'NONE')
    t.equal(await pend(w, 1, 2), 'NONE')
    const disk = w.logs.get(1) as HeldLogs
    disk.held = true
    const answer = watched(end(w, 1, log, 'commit'))
    await settled()
    disk.fail('full')
    await settled()
    disk.held = false
    disk.reopen()
    await advance(w, 400)
    t.equal(await commit(w, 1, 'another group', 5), 'NONE')
    t.equal(answer.result(), 'KAFKA_STORAGE_ERROR')
    t.equal(await end(w, 1, log, 'commit'), 'NONE', 'the transaction coordinator retries')
    t.equal(await committed(w, 1, 'g'), 2)
  },
)

/** `committed` requires stable offsets, so it returns -1 for an offset that is missing or unstable. */
t.test('offsets become visible once the commit marker is replicated, even after a coordinator change', async (t) => {
  const { w, log } = await groupsWorld({}, { participation: new Coordinator() })
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  t.equal(await pend(w, 1, 2), 'NONE')
  t.equal(await committed(w, 1, 'g'), -1, 'unstable')
  w.cut(1, 2)
  w.cut(1, 3)
  const ended = watched(end(w, 1, log, 'commit'))
  const read = watched(committed(w, 1, 'g'))
  await settled()
  t.strictSame([ended.result(), read.result()], [undefined, undefined])
  // The other replicas elect a new leader, without the marker.
  w.lead(log, 2, { isr: [2, 3] })
  await settled()
  t.strictSame([ended.result(), read.result()], ['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR'])
  t.equal(await committed(w, 2, 'g'), -1, 'still pending')
  t.equal(await end(w, 2, log, 'commit'), 'NONE')
  t.equal(await committed(w, 2, 'g'), 2)
  t.equal(await pend(w, 2, 3), 'NONE')
  t.equal(await end(w, 2, log, 'abort'), 'NONE')
  t.equal(await committed(w, 2, 'g'), 2)
  w.lead(log, 3, { isr: [2, 3] })
  await settled()
  t.equal(await committed(w, 3, 'g'), 2, 'a load replays both markers')
})

t.test('a transaction marker is written after the offset commits that were accepted before it', async (t) => {
  const { w, log } = await groupsWorld({}, { participation: new Coordinator() })
  const all = await Promise.all([commit(w, 1, 'g', 1), pend(w, 1, 2), pend(w, 1, 3), commit(w, 1, 'h', 9)])
  t.strictSame(all, ['NONE', 'NONE', 'NONE', 'NONE'])
  const [last, ended] = await Promise.all([commit(w, 1, 'h', 10), end(w, 1, log, 'commit')])
  t.strictSame([last, ended], ['NONE', 'NONE'])
  t.equal(await committed(w, 1, 'g'), 3)
  w.lead(log, 2)
  await settled()
  t.strictSame([await committed(w, 2, 'g'), await committed(w, 2, 'h')], [3, 10])
})

t.test('the offsets partition is added to the transaction before the first offset commit is written', async (t) => {
  const coordinator = new Coordinator()
  const { w, log } = await groupsWorld({}, { participation: coordinator })
  t.equal(await pend(w, 1, 1), 'NONE')
  t.equal(await pend(w, 1, 2), 'NONE')
  t.strictSame(coordinator.asked.splice(0), ['add orders'], 'once for a transaction')
  await end(w, 1, log, 'commit')
  t.equal(await pend(w, 1, 3, 4), 'NONE')
  t.strictSame(coordinator.asked, ['verify orders'], 'older clients have added it themselves')
  await end(w, 1, log, 'abort')
  const answers: ErrorName[] = []
  for (const error of ['TRANSACTION_ABORTABLE', 'PRODUCER_FENCED', 'CONCURRENT_TRANSACTIONS'] as const) {
    coordinator.error = error
    answers.push(await pend(w, 1, 3, 3))
  }
  t.strictSame(answers, ['INVALID_TXN_STATE', 'INVALID_PRODUCER_EPOCH', 'CONCURRENT_TRANSACTIONS'])
  t.equal(await committed(w, 1, 'g'), 2)
})

t.test('a transactional offset commit with a wrong coordinator or invalid group id adds no partition', async (t) => {
  const coordinator = new Coordinator()
  const { w } = await groupsWorld({}, { participation: coordinator })
  t.equal(await pend(w, 2, 1), 'NOT_COORDINATOR')
  t.equal(await pend(w, 1, 1, 5, 0, ''), 'INVALID_GROUP_ID')
  t.strictSame(coordinator.asked, [])
})

t.test('offsets from an older producer epoch are rejected without affecting the groups', async (t) => {
  const { w } = await groupsWorld({}, { participation: new Coordinator() })
  t.equal(await pend(w, 1, 1, 5, 3), 'NONE')
  t.equal(await pend(w, 1, 2, 5, 2), 'INVALID_PRODUCER_EPOCH')
  await advance(w, 200)
  t.equal(await commit(w, 1, 'h', 1), 'NONE')
})

t.test('stable offsets are returned only after the followers have confirmed the coordinator', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.logs.get(2).held = true
  t.equal(await committed(w, 1, 'g'), 1, "the confirmation does not wait for the follower's disk")
  t.strictSame(w.logs.get(2).writes, [], 'nothing is written')
  w.cut(1, 2)
  const cutOff = watched(committed(w, 1, 'g'))
  await advance(w, 6000)
  t.equal(cutOff.result(), 'COORDINATOR_NOT_AVAILABLE')
})

t.test("a fenced producer's error is not returned to other clients whose requests are pending", async (t) => {
  const { w } = await groupsWorld({}, { participation: new Coordinator() })
  t.equal(await pend(w, 1, 1, 5, 3), 'NONE')
  w.logs.get(2).held = true
  const other = commit(w, 1, 'h', 1)
  t.equal(await pend(w, 1, 2, 5, 2), 'INVALID_PRODUCER_EPOCH')
  t.equal(await other, 'NOT_COORDINATOR')
})
