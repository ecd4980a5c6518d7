/** Topologies and heartbeats of streams groups. */
export const internalTopic = (name: string, fields = {}) => ({
  name,
  partitions: 0,
  replicationFactor: 0,
  topicConfigs: [],
  ...fields,
})

export const subtopology = (subtopologyId: string, fields = {}) => ({
  subtopologyId,
  sourceTopics: [],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
  ...fields,
})

export const topologyOf = (...subtopologies) => ({ epoch: 0, subtopologies })

/** A topology without internal topics. */
export const reading = (...sourceTopics: string[]) => topologyOf(subtopology('0', { sourceTopics }))

/** A word count, with the internal topics `SOURCE-repartition` and `SOURCE-changelog`. */
export const counting = (source: string) =>
  topologyOf(
    subtopology('0', { sourceTopics: [source], repartitionSinkTopics: [`${source}-repartition`] }),
    subtopology('1', {
      repartitionSourceTopics: [internalTopic(`${source}-repartition`)],
      stateChangelogTopics: [
        internalTopic(`${source}-changelog`, { topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }] }),
      ],
    }),
  )

export const noTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }

/** A heartbeat in which nothing has changed. */
export const streamsHeartbeat = (groupId: string, memberId: string, memberEpoch: number, fields = {}) => ({
  groupId,
  memberId,
  memberEpoch,
  endpointInformationEpoch: 0,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  topology: null,
  activeTasks: null,
  standbyTasks: null,
  warmupTasks: null,
  processId: null,
  userEndpoint: null,
  clientTags: null,
  taskOffsets: null,
  taskEndOffsets: null,
  shutdownApplication: false,
  ...fields,
})

/** The first heartbeat of a member, which by default is the only thread of its process. */
export const streamsJoin = (groupId: string, memberId: string, topology, fields = {}) =>
  streamsHeartbeat(groupId, memberId, 0, {
    rebalanceTimeoutMs: 300_000,
    processId: memberId,
    topology,
    ...noTasks,
    ...fields,
  })
