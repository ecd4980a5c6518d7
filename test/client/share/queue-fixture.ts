/** A cluster with share groups that start at the earliest record and have dead-letter topics. */
import type { Test } from 'tap'
import {
  Admin,
  bytes,
  Consumer,
  Producer,
  ShareConsumer,
  type ShareConsumerOptions,
  text,
} from '../../../lib/client/index.ts'
import { until } from '../../support/waiting.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'

/** The lock duration of all groups, which is the shortest that a broker allows. */
export const lockMs = 1000

/** Starts a cluster that is stopped when the test ends. */
export async function startQueues(t: Test, nodes = 1, configs: Record<string, string> = {}) {
  const set = {
    'group.share.min.record.lock.duration.ms': lockMs,
    'group.share.record.lock.duration.ms': 30 * lockMs,
    'group.share.min.heartbeat.interval.ms': 100,
    'group.share.min.session.timeout.ms': 1000,
    ...configs,
  }
  const cluster = await createPatientCluster({ nodes, set })
  const bootstrapServers = cluster.bootstrap
  const admin = new Admin({ bootstrapServers })
  const producer = new Producer({ bootstrapServers, lingerMs: 0, headers: bytes })
  t.teardown(async () => {
    await Promise.all([admin.close(), producer.close()])
    await cluster.stop()
  })
  return {
    cluster,
    admin,
    producer,
    bootstrapServers,
    newProducer: () => new Producer({ bootstrapServers }),

    /** Creates a topic with the given values, and a group with the same name. */
    async create(name: string, values: readonly string[], configs: Record<string, string> = {}, partitions = 1) {
      await admin.createTopic(name, { partitions })
      await admin.alterConfigs(
        { type: 'group', name },
        { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': `dlq.${name}`, ...configs },
      )
      await producer.send(
        name,
        values.map((value, index) => ({ value, partition: index % partitions })),
      )
    },

    consumer<Value = string>(name: string, options: Partial<ShareConsumerOptions<Buffer, Value, string>> = {}) {
      const common = { bootstrapServers, groupId: name, topics: [name], value: text as never, fetchMaxWaitMs: 50 }
      return new ShareConsumer<Buffer, Value>({ ...common, ...options })
    },

    /** Waits for the first records of a topic, and returns them with their headers as text. */
    async read(topic: string, count: number) {
      const options = { bootstrapServers, topics: [topic], key: text, value: text, headers: bytes } as const
      await until(`topic ${topic}`, async () => (await admin.listTopics()).includes(topic))
      const consumer = new Consumer({ ...options, autoOffsetReset: 'earliest', isolation: 'read-committed' })
      const records = []
      for await (const { partition, key, value, headers } of consumer) {
        const named = Object.fromEntries(headers.map(([name, header]) => [name, header?.toString() ?? null]))
        if (records.push({ partition, key, value, headers: named }) === count) break
      }
      await consumer.close()
      return records
    },
  }
}

/** Returns the numbers below `count` as text. */
export const numbers = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index))
