/** The fields that the requests and records of streams groups (KIP-1071) have in common. */
import { array, int16, int32, int64, int8, listOf, string, struct, uint16 } from '../schema.ts'

/** The options of a field that is null unless it is set. */
export const orNull = { nullable: '0+', default: null } as const

export const keyValue = { key: string('0+'), value: string('0+') } as const
export const endpoint = { host: string('0+'), port: uint16('0+') } as const
export const taskIds = { subtopologyId: string('0+'), partitions: listOf('0+', int32) } as const
export const taskOffset = { subtopologyId: string('0+'), partition: int32('0+'), offset: int64('0+') } as const

export const tasksByRole = {
  activeTasks: array('0+', taskIds),
  standbyTasks: array('0+', taskIds),
  warmupTasks: array('0+', taskIds),
} as const

export const internalTopic = {
  name: string('0+'),
  partitions: int32('0+'),
  replicationFactor: int16('0+'),
  topicConfigs: array('0+', keyValue),
} as const

export const topology = {
  epoch: int32('0+'),
  subtopologies: array('0+', {
    subtopologyId: string('0+'),
    sourceTopics: listOf('0+', string),
    sourceTopicRegex: listOf('0+', string),
    stateChangelogTopics: array('0+', internalTopic),
    repartitionSinkTopics: listOf('0+', string),
    repartitionSourceTopics: array('0+', internalTopic),
    copartitionGroups: array('0+', {
      sourceTopics: listOf('0+', int16),
      sourceTopicRegex: listOf('0+', int16),
      repartitionSourceTopics: listOf('0+', int16),
    }),
  }),
} as const

const processorNode = {
  name: string('0+'),
  nodeType: int8('0+'),
  sourceTopics: listOf('0+', string),
  sinkTopic: string('0+', orNull),
  stores: listOf('0+', string),
  successors: listOf('0+', string),
} as const

/** The graph of an application's processors, which Kafka stores only if it has a plugin for that. */
export const topologyDescription = {
  subtopologies: array('0+', { subtopologyId: string('0+'), nodes: array('0+', processorNode) }),
  globalStores: array('0+', { source: struct('0+', processorNode), processor: struct('0+', processorNode) }),
} as const
