/**
 * Groups that are too large for a record are rejected, as in Kafka, without affecting other groups. Changes that do not
 * fit into one batch are split across several batches.
 */
import t from 'tap'
import { ApiError, type ErrorName } from '../../../../lib/common/errors.ts'
import { type NodeId, type TopicPartition, zeroUuid } from '../../../../lib/common/ids.ts'
import type {
  GroupResponse,
  GroupRequest,
  JoinGroupResponse,
  RequestKind,
} from '../../../../lib/node/coordinator/groups/requests.ts'
import { offsetsTopic } from '../../../../lib/node/broker/groups/group-coordinator.ts'
import type { LogConfig } from '../../../../lib/node/broker/log-config.ts'
import { consumerProtocol } from '../../../../lib/protocol/consumer-protocol.ts'
import { assertMatch } from '../../../support/assertions.ts'
import {
  plainCommit,
  plainHeartbeat,
  plainJoin,
  plainOffsetFetch,
  plainSubscription,
} from '../../coordinator/plain-requests.ts'
import { type World, world } from '../broker-world.ts'
import { turns } from '../fixture.ts'

let requests = 0

/** Sends requests to a coordinator in a three-node cluster. */
class Coordinator {
  readonly w: World
  readonly #log: TopicPartition
  #id: NodeId = 1

  constructor(w: World, log: TopicPartition) {
    this.w = w
    this.#log = log
  }

  /** Makes another node the coordinator, which loads the groups. */
  async moveTo(id: NodeId): Promise<void> {
    this.w.lead(this.#log, id)
    this.#id = id
    await turns(100)
  }

  async request<K extends RequestKind>(
    kind: K,
    fields: Omit<GroupRequest<K>, 'kind'>,
  ): Promise<GroupResponse<K> | { readonly error: ErrorName }> {
    const groups = this.w.brokers.get(this.#id)?.groups
    if (groups === undefined) throw new Error('the node is down')
    const caller = { clientId: 'c', clientHost: '/', randomId: `id${requests++}`.padEnd(22, 'A') }
    try {
      return await groups.handle(kind, { ...fields, kind } as GroupRequest<K>, caller, new AbortController().signal)
    } catch (error) {
      if (error instanceof ApiError) return { error: error.error }
      throw error
    }
  }

  join(groupId: string, metadata: Buffer, more: Partial<GroupRequest<'joinGroup'>> = {}) {
    return this.request('joinGroup', {
      ...plainJoin,
      groupId,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 5000,
      protocols: [{ name: 'range', metadata }],
      ...more,
    })
  }

  sync(
    groupId: string,
    { memberId, generationId }: JoinGroupResponse,
    groupInstanceId: string | null,
    plan: readonly string[] = [],
    bytes = 1,
  ) {
    const assignments = plan.map((each) => ({ memberId: each, assignment: Buffer.alloc(bytes, 7) }))
    return this.request('syncGroup', {
      groupId,
      memberId,
      generationId,
      protocolName: 'range',
      protocolType: 'consumer',
      groupInstanceId,
      assignments,
    })
  }

  async pass(ms: number): Promise<void> {
    for (let i = 0; i < ms; i += 200) {
      this.w.clock.advance(200)
      await turns(3)
    }
  }

  async settle<T>(...answers: Promise<T>[]): Promise<T[]> {
    const all = Promise.all(answers)
    await this.pass(400)
    return await all
  }
}

async function coordinator(config: Partial<LogConfig>): Promise<Coordinator> {
  const w = await world(3)
  const log = await w.topic(offsetsTopic, { compacted: true, deletes: false, ...config })
  await turns(30)
  return new Coordinator(w, log)
}

const joinedOf = (answers: readonly (JoinGroupResponse | { readonly error: ErrorName })[]): JoinGroupResponse[] =>
  answers.map((answer) => {
    if ('members' in answer && answer.error === 'NONE') return answer
    throw new Error(answer.error)
  })

/** The error of a pending request of another group, which would be rejected if the groups were reloaded. */
function bystander(c: Coordinator): () => ErrorName | undefined {
  let answer: ErrorName | undefined
  void c
    .join('other', Buffer.alloc(1))
    .then(() => c.join('other', Buffer.alloc(1)))
    .then((joined) => void (answer = joined.error))
  return () => answer
}

t.test('an assignment that makes the group metadata record too large is rejected for all members', async (t) => {
  const c = await coordinator({ maxMessageBytes: 4000 })
  const waits = bystander(c)
  await c.pass(400)
  const members = joinedOf(await c.settle(c.join('g', Buffer.alloc(1500)), c.join('g', Buffer.alloc(1500))))
  const leader = members.find(({ memberId, leader: id }) => memberId === id)!
  const follower = members.find(({ memberId, leader: id }) => memberId !== id)!
  const ids = members.map(({ memberId }) => memberId)
  assertMatch(t, await c.settle(c.sync('g', follower, null), c.sync('g', leader, null, ids, 600)), [
    { error: 'UNKNOWN_SERVER_ERROR' },
    { error: 'UNKNOWN_SERVER_ERROR' },
  ])
  assertMatch(
    t,
    await c.request('heartbeat', { groupId: 'g', generationId: 1, memberId: follower.memberId, groupInstanceId: null }),
    { error: 'REBALANCE_IN_PROGRESS' },
  )
  t.equal(waits(), undefined, 'the groups were not reloaded')
  const again = joinedOf(
    await c.settle(...members.map(({ memberId }) => c.join('g', Buffer.alloc(1500), { memberId }))),
  )
  t.strictSame(
    again.map(({ generationId }) => generationId),
    [2, 2],
  )
  const leaders = again.filter(({ memberId, leader: id }) => memberId === id)
  assertMatch(
    t,
    await c.settle(
      c.sync('g', leaders[0]!, null, ids, 100),
      c.sync(
        'g',
        again.find((each) => each !== leaders[0])!,
        null,
      ),
    ),
    [{ error: 'NONE', assignment: Buffer.alloc(100, 7) }, { error: 'NONE' }],
  )
  t.equal(waits(), undefined)
})

t.test('a group metadata record is stored if it is within max.message.bytes after compression', async (t) => {
  const c = await coordinator({ maxMessageBytes: 2000, codec: 'gzip' })
  const [member] = joinedOf(await c.settle(c.join('g', Buffer.alloc(1500))))
  assertMatch(t, await c.settle(c.sync('g', member!, null, [member!.memberId], 1500)), [
    { error: 'NONE', assignment: Buffer.alloc(1500, 7) },
  ])
})

t.test('a static member that rejoins with too much metadata triggers a rebalance', async (t) => {
  const c = await coordinator({ maxMessageBytes: 4000 })
  const waits = bystander(c)
  await c.pass(400)
  const first = { groupInstanceId: 'i' }
  const [member] = joinedOf(await c.settle(c.join('g', Buffer.alloc(1000), first)))
  assertMatch(t, await c.settle(c.sync('g', member!, 'i', [member!.memberId], 1000)), [{ error: 'NONE' }])
  const [back] = joinedOf(await c.settle(c.join('g', Buffer.alloc(3500), first)))
  assertMatch(t, back, { generationId: 2, skipAssignment: false })
  assertMatch(t, await c.settle(c.sync('g', back!, 'i', [back!.memberId], 1000)), [{ error: 'UNKNOWN_SERVER_ERROR' }])
  t.equal(waits(), undefined)
})

t.test('a large offset commit is split across several batches', async (t) => {
  const c = await coordinator({ maxMessageBytes: 20_000 })
  const waits = bystander(c)
  await c.pass(400)
  const topics = Array.from({ length: 500 }, (_, at) => `topic-${at}`)
  const answer = await c.request('offsetCommit', {
    ...plainCommit,
    offsets: topics.map((topic, at) => ({
      topicId: zeroUuid,
      topic,
      partition: 0,
      offset: at,
      leaderEpoch: -1,
      metadata: null,
    })),
  })
  t.strictSame(answer, { errors: topics.map(() => 'NONE') })
  t.equal(waits(), undefined, 'the groups were not reloaded')
  await c.moveTo(2)
  const fetched = await c.request('offsetFetch', { ...plainOffsetFetch, requireStable: true })
  const stored =
    'topics' in fetched ? fetched.topics.map(({ topic, partitions }) => [topic, partitions[0]?.offset]) : []
  t.strictSame(new Map(stored as [string, number][]), new Map(topics.map((topic, at) => [topic, at])))
})

t.test('a large assignment is split across several batches', async (t) => {
  const c = await coordinator({ maxMessageBytes: 2000 })
  const waits = bystander(c)
  await c.pass(400)
  const beat = (memberId: string, memberEpoch: number) =>
    c.request('consumerGroupHeartbeat', {
      ...plainHeartbeat,
      memberId,
      memberEpoch,
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: ['read'],
      topicPartitions: [],
    })
  const ids = Array.from({ length: 100 }, (_, at) => `member-${at}`)
  const epochs = (await Promise.all(ids.map((id) => beat(id, 0)))).map((one) =>
    'memberEpoch' in one ? one.memberEpoch : -1,
  )
  await c.pass(2000) // group.consumer.assignment.interval.ms
  assertMatch(
    t,
    await Promise.all(ids.map((id, at) => beat(id, epochs[at]!))),
    ids.map(() => ({ error: 'NONE', memberEpoch: 101 })),
  )
  t.equal(waits(), undefined, 'the groups were not reloaded')
  await c.moveTo(2)
  assertMatch(t, await c.request('describeConsumerGroup', { groupId: 'g' }), {
    groupState: 'Stable',
    members: { length: 100 },
  })
})

t.test('a group is not migrated to another protocol if its metadata records would be too large', async (t) => {
  const c = await coordinator({ maxMessageBytes: 2500 })
  const waits = bystander(c)
  await c.pass(400)
  const subscription = consumerProtocol.writeSubscription({
    ...plainSubscription,
    topics: ['read'],
    userData: Buffer.alloc(1100),
  })
  const members = joinedOf(await c.settle(c.join('g', subscription), c.join('g', subscription)))
  const leader = members.find(({ memberId, leader: id }) => memberId === id)!
  assertMatch(t, await c.settle(c.sync('g', leader, null, [], 1)), [{ error: 'NONE' }])
  const beat = {
    ...plainHeartbeat,
    memberId: 'new',
    rebalanceTimeoutMs: 1000,
    memberEpoch: 0,
    subscribedTopicNames: ['read'],
    topicPartitions: [],
  }
  assertMatch(
    t,
    await c.settle(c.request('consumerGroupHeartbeat', beat)),
    [{ error: 'GROUP_ID_NOT_FOUND' }],
    'three records for each member, in one batch',
  )
  assertMatch(t, await c.request('describeGroup', { groupId: 'g' }), { groupState: 'Stable', members: { length: 2 } })

  assertMatch(t, await c.settle(c.request('consumerGroupHeartbeat', { ...beat, groupId: 'h' })), [{ error: 'NONE' }])
  for (let more = 0; more < 3; more++) joinedOf(await c.settle(c.join('h', subscription)))
  assertMatch(t, await c.settle(c.request('consumerGroupHeartbeat', { ...beat, groupId: 'h', memberEpoch: -1 })), [
    { error: 'NONE' },
  ])
  assertMatch(
    t,
    await c.request('describeConsumerGroup', { groupId: 'h' }),
    { error: 'NONE', members: { length: 3 } },
    'one record with all members',
  )
  t.equal(waits(), undefined)
})
