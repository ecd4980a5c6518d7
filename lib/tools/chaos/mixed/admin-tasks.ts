/** The administrative load of the mixed workload: temporary topics, and the deletion of old records. */
import { throwError } from '../../../client/admin/changes.ts'
import { latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { createTopics, deleteRecords, deleteTopics, type NewTopic } from '../../../client/admin/topics.ts'
import { BatchingProducer } from '../../../client/producer/producer.ts'
import type { Millis } from '../../../common/ids.ts'
import { temporaryTopics } from '../core/mixed/tenants.ts'
import { producerSettings } from './producers.ts'
import type { Session } from './session.ts'
import type { RecordSource, TenantTopic } from './tenant-topic.ts'

const timeoutMs: Millis = 15_000
const expiryIntervalMs: Millis = 5000

/** Repeatedly creates a topic, writes to it, and deletes it. Reusing the name means that failures leak no topics. */
export function startTemporaryTopics(session: Session, topic: NewTopic, source: RecordSource, scale: number): void {
  const cycle = (): Promise<number> =>
    session.use(session.client(), async (client) => {
      try {
        throwError(await createTopics(client, [topic], timeoutMs))
        const records = Array.from({ length: topic.partitions }, (_, partition) =>
          source.build(temporaryTopics, { producer: 0, partition }, 0),
        )
        const producer = new BatchingProducer(client, { ...producerSettings, deliveryTimeoutMs: timeoutMs })
        await producer.sendAll(topic.name, records)
        return records.reduce((sum, { value }) => sum + value.length, 0)
      } finally {
        throwError(await deleteTopics(client, [topic.name], timeoutMs))
      }
    })
  const { name, rate } = temporaryTopics
  const activity = { topic: topic.name, partition: -1, lack: 'the topic could not be created, written and deleted' }
  session.repeat(name, 1000 / (rate * scale), () => session.measure(name, activity, cycle))
}

/**
 * Looks up the expired records of a topic by timestamp, and deletes them. Brokers apply the topic's retention too, but
 * by default only every five minutes.
 */
export function startExpiry(session: Session, { name, partitions }: TenantTopic, retentionMs: Millis): void {
  const client = session.client()
  const offsetsAt = (timestamp: number) =>
    listOffsets(
      client,
      partitions.map(({ topic, partition }) => ({ topic, partition, timestamp })),
      timeoutMs,
    )
  const deletedTo = partitions.map(() => 0)
  const expire = async (): Promise<void> => {
    const ends = await offsetsAt(latestTimestamp)
    for (const { topic, partition, offset } of await offsetsAt(session.clock.now() - retentionMs)) {
      const firstKept = offset >= 0 ? offset : (ends[partition]?.offset ?? 0)
      if (firstKept > (deletedTo[partition] ?? 0) && !session.isStopping)
        deletedTo[partition] = await deleteRecords(client, topic, partition, firstKept, timeoutMs)
    }
  }
  const activity = { topic: name, partition: -1, lack: 'no old records could be deleted' }
  session.repeat('expiry', expiryIntervalMs, () => session.judge(activity, expire))
}
