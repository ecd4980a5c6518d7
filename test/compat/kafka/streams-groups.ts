/** Scenarios for streams groups (KIP-1071). */
import * as api from '../../../lib/protocol/schemas/index.ts'
import {
  counting,
  internalTopic,
  noTasks,
  reading,
  streamsHeartbeat,
  streamsJoin,
  subtopology,
  topologyOf,
} from '../../support/topologies.ts'
import { until } from '../../support/waiting.ts'
import { committedOffsets, offsetsOf } from './requests.ts'
import type { Scenario, Session } from './session.ts'

const heartbeat = api.streamsGroupHeartbeat

const describe = (session: Session, step: string, groupId: string) =>
  session.step(step, api.streamsGroupDescribe, {
    groupIds: [groupId],
    includeAuthorizedOperations: true,
    includeTopologyDescription: true,
  })

async function createTopics(session: Session, counts: Record<string, number>): Promise<void> {
  const topics = Object.entries(counts).map(([name, numPartitions]) => ({
    name,
    numPartitions,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }))
  await session.request(api.createTopics, 7, { topics, timeoutMs: 20_000, validateOnly: false })
  // A broker applies changes in order.
  await session.topic(`after-${topics[0].name}`)
}

export const streamsGroups: Scenario = async (session) => {
  const topic = await session.topic('words')
  await createTopics(session, { 'words-repartition': 1, 'words-changelog': 1 })
  const groupId = 'streams'
  const topology = counting('words')
  const join = (step, memberId, fields = {}) =>
    session.step(step, heartbeat, streamsJoin(groupId, memberId, topology, fields))
  const beat = (step, memberId, epoch, fields = {}) =>
    session.step(step, heartbeat, streamsHeartbeat(groupId, memberId, epoch, fields))
  await beat('heartbeat for a missing group', 'a', 1)
  await session.step('commit before the first join', api.offsetCommit, {
    groupId,
    memberId: '',
    topics: offsetsOf(topic, 3),
  })
  const { memberEpoch, activeTasks } = await join('join', 'a', { instanceId: 'static' })
  await beat('acknowledge', 'a', memberEpoch, { ...noTasks, activeTasks })
  await beat('future epoch', 'a', 99)
  await beat('unknown member', 'unknown', memberEpoch)
  await beat('partial task lists', 'a', memberEpoch, { activeTasks })
  await beat('unknown task', 'a', memberEpoch, { ...noTasks, activeTasks: [{ subtopologyId: '7', partitions: [0] }] })
  await beat('topology after the join', 'a', memberEpoch, { topology })
  await join('another topology', 'b', { topology: reading('words') })
  await join('newer topology', 'b', { topology: { ...topology, epoch: 1 } })
  await join('instance id in use', 'b', { instanceId: 'static' })
  await session.step('offsets after the conversion', api.offsetFetch, committedOffsets(groupId, topic))
  const commit = { groupId, memberId: 'a', generationIdOrMemberEpoch: memberEpoch, topics: offsetsOf(topic, 5) }
  await session.step('commit', api.offsetCommit, commit)
  await session.step('commit in version 8', api.offsetCommit, commit, 8)
  await session.step('commit with a future epoch', api.offsetCommit, { ...commit, generationIdOrMemberEpoch: 99 })
  await session.step('commit from outside', api.offsetCommit, { groupId, memberId: '', topics: commit.topics })
  await describe(session, 'describe', groupId)
  await session.step('describe as a classic group', api.describeGroups, { groups: [groupId] })
  await session.step('describe as a consumer group', api.consumerGroupDescribe, {
    groupIds: [groupId],
    includeAuthorizedOperations: false,
  })
  const { groups } = await session.request(api.listGroups, 5, { statesFilter: [], typesFilter: ['streams'] })
  session.record(
    'list',
    groups.filter((group) => group.groupId === groupId),
  )
  const deletion = { groupId, topics: [{ name: topic.name, partitions: [{ partitionIndex: 0 }] }] }
  await session.step('delete subscribed offsets', api.offsetDelete, deletion)
  await session.step('delete while active', api.deleteGroups, { groupsNames: [groupId] })
  const protocols = [{ name: 'stream', metadata: Buffer.alloc(0) }]
  const classic = {
    groupId,
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    memberId: '',
    protocolType: 'consumer',
    protocols,
  }
  await session.step('classic join', api.joinGroup, classic)
  await beat('leave temporarily', 'a', -2, { instanceId: 'static' })
  await join('replace the static member', 'b', { instanceId: 'static', processId: 'a' })
  await beat('replaced member', 'a', memberEpoch, { instanceId: 'static' })
  const second = await join('second member', 'c')
  await session.step('commit with an earlier epoch', api.offsetCommit, { ...commit, memberId: 'c' })
  await beat('leave with a shutdown request', 'b', -1, { instanceId: 'static', shutdownApplication: true })
  await beat('take over', 'c', second.memberEpoch)
  await beat('leave', 'c', -1)
  await describe(session, 'describe when empty', groupId)
  await session.step('delete offsets', api.offsetDelete, deletion)
  await session.step('delete', api.deleteGroups, { groupsNames: [groupId] })
  await describe(session, 'describe after deletion', groupId)
  const resources = [{ resourceType: 32, resourceName: groupId, configurationKeys: null }]
  const { results } = await session.request(api.describeConfigs, 4, {
    resources,
    includeSynonyms: false,
    includeDocumentation: false,
  })
  const configs = results[0].configs.filter(({ name }) => name.startsWith('streams.'))
  session.record('configs', Object.fromEntries(configs.map(({ name, value }) => [name, value])))
}

export const streamsTopologies: Scenario = async (session) => {
  await createTopics(session, { two: 2, three: 3, five: 5, 'five-changelog': 4 })
  const joined = (sourceTopics, repartitionSourceTopics) => [
    { sourceTopics, sourceTopicRegex: [], repartitionSourceTopics },
  ]
  const writer = (id, source, sink) => subtopology(id, { sourceTopics: [source], repartitionSinkTopics: [sink] })
  const readerOf = (names, fields = {}) =>
    subtopology('9', {
      repartitionSourceTopics: names.map((name) => internalTopic(name)),
      stateChangelogTopics: [internalTopic(`${names[0]}-store`)],
      ...fields,
    })
  const rejected = {
    'missing source': counting('absent'),
    'wrong changelog': counting('five'),
    'unequal joined sources': topologyOf(
      subtopology('0', { sourceTopics: ['three', 'two'], copartitionGroups: joined([0, 1], []) }),
    ),
    'source pattern': topologyOf(subtopology('0', { sourceTopicRegex: ['t.*'] })),
    'reserved source': reading('__consumer_offsets'),
    'invalid name': reading('a b'),
    'changelog with a count': topologyOf(
      subtopology('0', { sourceTopics: ['two'], stateChangelogTopics: [internalTopic('fixed', { partitions: 2 })] }),
    ),
    'repartition topic without a writer': topologyOf(readerOf(['unwritten'])),
  }
  for (const [name, topology] of Object.entries(rejected)) {
    const { errorCode } = await session.step(name, heartbeat, streamsJoin(name, 'a', topology))
    if (errorCode === 0) await describe(session, `describe with ${name}`, name)
  }
  const accepted = {
    'word count': counting('three'),
    'merged sources': reading('three', 'two'),
    'declared count': topologyOf(
      writer('0', 'two', 'r1'),
      readerOf(['r1'], { repartitionSourceTopics: [internalTopic('r1', { partitions: 4 })] }),
    ),
    'join with a source': topologyOf(
      writer('0', 'five', 'r2'),
      readerOf(['r2'], { sourceTopics: ['two'], copartitionGroups: joined([0], [0]) }),
    ),
    'join of repartition topics': topologyOf(
      writer('0', 'two', 'r3'),
      writer('1', 'three', 'r4'),
      readerOf(['r3', 'r4'], { copartitionGroups: joined([], [0, 1]) }),
    ),
  }
  for (const [name, topology] of Object.entries(accepted)) {
    const join = streamsJoin(name, 'a', topology)
    await session.step(name, heartbeat, join)
    const isReady = async () => (await session.request(heartbeat, 1, join)).status.length === 0
    await until('the internal topics exist', isReady)
    // The epochs depend on the number of steps in which the broker has seen the new topics.
    const { activeTasks, partitionsByUserEndpoint } = await session.request(heartbeat, 1, {
      ...join,
      userEndpoint: { host: 'h', port: 1 },
    })
    const { groups } = await session.request(api.streamsGroupDescribe, 1, {
      groupIds: [name],
      includeAuthorizedOperations: false,
    })
    const served = partitionsByUserEndpoint?.map(({ activePartitions }) =>
      Object.fromEntries(activePartitions.map(({ topic, partitions }) => [topic, partitions])),
    )
    session.record(`${name} when ready`, { activeTasks, served, topology: groups[0].topology })
  }
}
