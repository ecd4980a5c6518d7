/** Streams groups in the group coordinator. `npm run test:kafka` compares their responses with Kafka's. */
import t from 'tap'
import {
  counting,
  internalTopic,
  noTasks,
  reading,
  streamsHeartbeat,
  streamsJoin,
  subtopology,
  topologyOf,
} from '../../../support/topologies.ts'
import { defaultSettings, ShardWorld } from '../shard-world.ts'
import { namesOf } from './history.ts'

const stateful = topologyOf(subtopology('0', { sourceTopics: ['in'], stateChangelogTopics: [internalTopic('store')] }))

function open(settings = {}, topology = stateful) {
  const world = new ShardWorld({
    streams: { ...defaultSettings.streams, initialRebalanceDelayMs: 0, assignmentIntervalMs: 0, ...settings },
  })
  for (const name of ['in', 'store']) world.topic(name, 4)
  const join = (memberId, fields = {}, caller = {}) =>
    world.request('streamsHeartbeat', streamsJoin('g', memberId, topology, fields), caller)
  const beat = (memberId, epoch, fields = {}) =>
    world.request('streamsHeartbeat', streamsHeartbeat('g', memberId, epoch, fields))
  const describe = (caller = {}) => world.request('describeStreamsGroup', { groupId: 'g' }, caller)
  /** Returns each member's tasks once the group is stable, as "ACTIVE / STANDBY". */
  const settle = () => {
    for (let round = 0; round < 4; round++)
      for (const { memberId, memberEpoch, assignment } of describe().members) beat(memberId, memberEpoch, assignment)
    return Object.fromEntries(
      describe().members.map(({ memberId, assignment }) => [
        memberId,
        [assignment.activeTasks, assignment.standbyTasks].map((tasks) => namesOf(tasks).join(' ')).join(' / '),
      ]),
    )
  }
  return { world, join, beat, describe, settle }
}

const codesOf = ({ status }) => status.map(({ statusCode }) => statusCode)

t.test('the first assignment waits for the initial delay, with frequent heartbeats', async (t) => {
  const { world, join, beat } = open({ initialRebalanceDelayMs: 3000 })
  const first = join('a')
  t.strictSame([first.memberEpoch, first.activeTasks, codesOf(first)], [1, [], [5]])
  t.ok(first.heartbeatIntervalMs < 3000)
  world.pass(3000)
  const later = beat('a', 1)
  t.strictSame(
    [later.memberEpoch, namesOf(later.activeTasks), codesOf(later), later.heartbeatIntervalMs],
    [2, ['0_0', '0_1', '0_2', '0_3'], [], 5000],
  )
})

t.test('a group has no tasks while its topics do not fit its topology', async (t) => {
  const { world, join, describe, settle } = open({}, counting('words'))
  t.strictSame(codesOf(join('a', { userEndpoint: { host: 'h', port: 1 } })), [1])
  world.topic('words', 1)
  const { missingTopics } = join('a')
  t.strictSame(
    missingTopics.map(({ name, partitions }) => [name, partitions]),
    [
      ['words-repartition', 1],
      ['words-changelog', 1],
    ],
  )
  for (const { name } of missingTopics) world.topic(name, 1)
  t.strictSame(settle(), { a: '0_0 1_0 / ' })
  world.topic('words', 2)
  t.strictSame([settle(), describe().groupState, codesOf(join('a'))], [{ a: ' / ' }, 'NotReady', [2]])
})

t.test('standbys are in another zone, and take over the tasks of a member that leaves', async (t) => {
  const { join, beat, settle } = open({ standbyReplicas: 1, rackAwareTags: ['zone'] })
  for (const name of ['east-1', 'east-2', 'west-1', 'west-2'])
    join(name, { clientTags: [{ key: 'zone', value: name.slice(0, 4) }] })
  const before = Object.entries(settle()).map(([name, tasks]) => [name, ...tasks.split(' / ')])
  const standbyOf = (task) => before.find(([, , standbys]) => standbys.includes(task))[0]
  for (const [name, task] of before) t.not(standbyOf(task).slice(0, 4), name.slice(0, 4))
  beat(before[0][0], -1)
  const after = settle()
  const ownerOf = (task) => Object.keys(after).find((name) => after[name].split(' / ')[0].includes(task))
  t.strictSame(
    before.map(([, task]) => ownerOf(task)),
    [standbyOf(before[0][1]), 'east-2', 'west-1', 'west-2'],
  )
  t.strictSame(codesOf(join('untagged')), [6])
})

t.test('after a restart of all members, tasks return to the processes that have their state', async (t) => {
  const { world, join, settle } = open({ initialRebalanceDelayMs: 3000 })
  const stored = (...partitions) => ({
    taskOffsets: partitions.map((partition) => ({ subtopologyId: '0', partition, offset: 9 })),
  })
  join('a', stored(2, 3))
  join('b', stored(0, 1, 99))
  world.pass(3000)
  t.strictSame(settle(), { a: '0_2 0_3 / ', b: '0_0 0_1 / ' })
})

t.test('an earlier epoch can commit only for the tasks that the member has had since then', async (t) => {
  const { world, join, settle } = open()
  const { memberEpoch } = join('a')
  join('b')
  const kept = settle().a
  for (const partition of [0, 1, 2, 3]) {
    const offsets = [
      { topic: 'in', topicId: world.topicIds().get('in'), partition, offset: 1, leaderEpoch: -1, metadata: null },
    ]
    const commit = {
      groupId: 'g',
      memberId: 'a',
      groupInstanceId: null,
      generationIdOrMemberEpoch: memberEpoch,
      producerId: 1,
      producerEpoch: 0,
      apiVersion: 5,
      offsets,
    }
    t.strictSame(world.request('txnOffsetCommit', commit).errors, [
      kept.includes(`0_${partition}`) ? 'NONE' : 'ILLEGAL_GENERATION',
    ])
  }
})

t.test('endpoints are sent when they have changed, also across a change of the coordinator', async (t) => {
  const { world, join, beat, describe, settle } = open()
  const userEndpoint = { host: 'h', port: 1 }
  const { endpointInformationEpoch } = join('a', { userEndpoint })
  const news = () => beat('a', describe().members[0].memberEpoch, { endpointInformationEpoch }).partitionsByUserEndpoint
  t.equal(news(), null)
  join('b')
  settle()
  world.reload()
  t.strictSame(news(), [
    { userEndpoint, activePartitions: [{ topic: 'in', partitions: [0, 1] }], standbyPartitions: [] },
  ])
})

t.test('a shutdown request lasts until the group is empty', async (t) => {
  const { join, beat } = open()
  join('a', { shutdownApplication: true })
  t.strictSame(codesOf(join('b')), [4])
  for (const memberId of ['a', 'b']) beat(memberId, -1)
  t.strictSame(codesOf(join('c')), [])
})

t.test('a rejected heartbeat changes nothing', async (t) => {
  const { world, join, beat, describe } = open({ maxSize: 1 })
  const { memberEpoch } = join('a')
  const restricted = { mayDescribe: (topic) => topic !== 'store' }
  const twice = topologyOf(...['0', '1'].map((id) => subtopology(id, { sourceTopics: ['in'] })))
  const length = world.log.length
  for (const [{ error }, expected] of [
    [join('b'), 'GROUP_MAX_SIZE_REACHED'],
    [join('a', {}, restricted), 'TOPIC_AUTHORIZATION_FAILED'],
    [join('a', { groupId: 'new' }, restricted), 'TOPIC_AUTHORIZATION_FAILED'],
    [describe(restricted), 'TOPIC_AUTHORIZATION_FAILED'],
    [join('a', { topology: reading('in') }), 'INVALID_REQUEST'],
    [join('a', { groupId: 'new', topology: twice }), 'STREAMS_INVALID_TOPOLOGY'],
    [beat('a', memberEpoch, { processId: 'other' }), 'INVALID_REQUEST'],
    [beat('a', memberEpoch + 1, noTasks), 'FENCED_MEMBER_EPOCH'],
  ])
    t.equal(error, expected)
  t.equal(world.log.length, length)
})
