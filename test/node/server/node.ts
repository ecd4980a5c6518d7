/** In-process, in-memory nodes for tests. Each listens on a free port and is stopped when the test ends. */
import type { Test } from 'tap'
import { keepingRecords } from '../../support/retention.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { startNode } from '../../../lib/node/start/start.ts'
import type { NodeOptions, RunningNode } from '../../../lib/node/start/types.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { Wire } from '../../support/wire.ts'

/** Starts a node. */
export async function testNode(
  t: Test,
  configs: Partial<Record<BrokerConfigName, string>> = {},
  options: Partial<NodeOptions> = {},
): Promise<RunningNode & { port: number; wire(): Promise<Wire>; failures: Error[] }> {
  const failures: Error[] = []
  const node = await startNode({
    config: configOf({ listeners: 'PLAINTEXT://127.0.0.1:0', ...keepingRecords(configs) }),
    logger: silentLogger,
    storage: 'memory',
    onFailure: (error) => failures.push(error),
    ...options,
  })
  t.teardown(() => node.stop())
  const port = node.client?.port ?? 0
  const wire = async (): Promise<Wire> => {
    const opened = await Wire.open(port)
    t.teardown(() => opened.close())
    return opened
  }
  return { ...node, port, wire, failures }
}

/** A topic by name and id. */
export interface Topic {
  readonly name: string
  readonly topicId: string
}

/** A batch of records without keys. */
export const batchOf = (...values: string[]): Buffer =>
  buildBatch(
    values.map((value) => ({ timestamp: 1_700_000_000_000, key: null, value: Buffer.from(value), headers: [] })),
  )

/** Creates a topic. */
export async function createTopic(
  wire: Wire,
  name: string,
  partitions = 1,
  configs: { name: string; value: string }[] = [],
): Promise<Topic> {
  const { topics } = await wire.request(createTopics, 7, {
    topics: [{ name, numPartitions: partitions, replicationFactor: 1, assignments: [], configs }],
  })
  const [topic] = topics
  assert(topic?.errorCode === 0, `topic ${name}: ${topic?.errorMessage ?? 'no answer'}`)
  return { name, topicId: topic.topicId }
}

/** Starts a node and connects to it. */
export async function connectedNode(t: Test) {
  const node = await testNode(t)
  return { node, wire: await node.wire() }
}
