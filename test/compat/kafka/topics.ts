/** Scenarios for managing topics and their configs. */
import { zeroUuid } from '../../../lib/common/ids.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { isSuccess, type Scenario } from './session.ts'

const timeoutMs = 30_000

export const topics: Scenario = async (session) => {
  const { name } = await session.topic('topics.a')
  const valid = { name: 'valid', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  const unassigned = { numPartitions: -1, replicationFactor: -1 }
  for (const [step, changes] of Object.entries({
    existing: { name },
    'colliding name': { name: 'topics_a' },
    'empty name': { name: '' },
    'dots as name': { name: '..' },
    'space in name': { name: 'a b' },
    'long name': { name: 'a'.repeat(250) },
    'no partitions': { numPartitions: 0 },
    'too many replicas': { replicationFactor: 2 },
    'unknown broker': { ...unassigned, assignments: [{ partitionIndex: 0, brokerIds: [9] }] },
    'assignment and count': { assignments: [{ partitionIndex: 0, brokerIds: [1] }] },
    'unknown config': { configs: [{ name: 'nothing', value: '1' }] },
    'invalid config': { configs: [{ name: 'retention.ms', value: 'soon' }] },
  }))
    await session.step(`create: ${step}`, api.createTopics, { topics: [{ ...valid, ...changes }] })
  await session.step('create: twice in one request', api.createTopics, { topics: [valid, valid] })
  for (const count of [1, 0, 3]) {
    const request = { topics: [{ name, count, assignments: null }], timeoutMs, validateOnly: false }
    await session.step(`grow to ${count}`, api.createPartitions, request)
  }
  const describe = { topics: [{ name, topicId: zeroUuid }], allowAutoTopicCreation: false }
  await session.settled('metadata', api.metadata, describe, (response) => response.topics[0]?.partitions.length === 3)
  await session.step('first page', api.describeTopicPartitions, { topics: [{ name }], responsePartitionLimit: 2 })
  await session.step('delete', api.deleteTopics, { topics: describe.topics, timeoutMs })
  await session.step('delete again', api.deleteTopics, { topics: describe.topics, timeoutMs })
  await session.settled('metadata after deletion', api.metadata, describe, (response) => !isSuccess(response))
}

export const configs: Scenario = async (session) => {
  const { name: resourceName } = await session.topic('configs', { 'retention.ms': '1000' })
  const resource = { resourceType: 2, resourceName }
  const [set, remove, append, subtract] = [0, 1, 2, 3]
  for (const [step, name, configOperation, value] of [
    ['unknown key', 'nothing', set, '1'],
    ['invalid value', 'cleanup.policy', set, 'nothing'],
    ['value out of range', 'min.insync.replicas', set, '0'],
    ['append to a number', 'retention.ms', append, '1'],
    ['append', 'cleanup.policy', append, 'compact'],
    ['subtract', 'cleanup.policy', subtract, 'delete'],
    ['delete', 'retention.ms', remove, null],
    ['set', 'max.message.bytes', set, '1234'],
  ] as const) {
    const resources = [{ ...resource, configs: [{ name, configOperation, value }] }]
    await session.step(step, api.incrementalAlterConfigs, { resources, validateOnly: false })
  }
  const configurationKeys = ['cleanup.policy', 'retention.ms', 'max.message.bytes']
  await session.settled(
    'describe',
    api.describeConfigs,
    { resources: [{ ...resource, configurationKeys }] },
    (response) => response.results.some((result) => result.configs.some(({ value }) => value === '1234')),
  )
  await session.step('describe an unknown topic', api.describeConfigs, {
    resources: [{ ...resource, resourceName: 'absent', configurationKeys }],
  })
}
