/** Helpers for tests that copy topics between two clusters. */
import type { Test } from 'tap'
import { describeConfigs } from '../../../lib/client/admin/configs.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { decodedBatch } from '../../../lib/client/consumer/fetched-batches.ts'
import { wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { appendRestored } from '../../../lib/tools/backup/restore/records.ts'
import { readLog } from '../../../lib/tools/mirror/read-log.ts'
import { type ClusterOptions, createCluster } from '../../../lib/tools/testing/index.ts'
import { until } from '../../support/waiting.ts'

const timeoutMs = 60_000

/** Returns the bounds and the committed records of a partition. */
export async function logOf(cluster: Cluster, topic: string, partition = 0) {
  const [range] = await wholeRanges(cluster, [{ topic, partition }], timeoutMs)
  const records = []
  for await (const batches of readLog(cluster, range, timeoutMs))
    for (const batch of batches) records.push(...(await decodedBatch(batch)).records)
  return { start: range.from, end: range.to, records }
}

export async function configOf(cluster: Cluster, name: string, config: string) {
  return (await describeConfigs(cluster, { type: 'topic', name }, timeoutMs, [config]))[0]?.value
}

/** Writes batches at their own offsets into partition 0 of a reserved topic. */
export async function plant(cluster: Cluster, topic: string, batches: readonly Buffer[], endOffset = 0) {
  const restoreId = await configOf(cluster, topic, 'samsa.restoring')
  const request = { topic, partition: 0, restoreId, timeoutMs, previousEndOffset: 0, batches, endOffset }
  await appendRestored({ cluster, timeoutMs }, request)
}

/** Writes a record to partition 0 in a transaction, which the caller must end. */
export async function openTransaction(cluster: Cluster, topic: string, value: string) {
  const transactions = new TransactionalProducer(cluster, `open-${topic}`, 600_000, {})
  await (await transactions.begin()).send(topic, { value: Buffer.from(value), partition: 0 })
  return transactions
}

/** Starts a cluster in this process, with clients that use partition 0. */
export async function startSide(t: Test, options: ClusterOptions = {}) {
  const server = await createCluster(options)
  const address = { bootstrapServers: server.bootstrap }
  const [client, admin, producer] = [
    openCluster(address),
    new Admin(address),
    new Producer({ ...address, allowAutoTopicCreation: true }),
  ]
  t.teardown(async () => {
    client.close()
    await Promise.all([admin.close(), producer.close()])
    await server.stop()
  })
  return {
    ...address,
    server,
    client,
    admin,
    producer,
    send: (topic: string, ...values: string[]) =>
      producer.send(
        topic,
        values.map((value) => ({ value, partition: 0 })),
      ),
    values: async (topic: string) => (await logOf(client, topic)).records.map(({ value }) => String(value)),
    /** Waits for the markers of finished transactions, which are written after the response. */
    settled: (topic: string) =>
      until(`no transaction is open in ${topic}`, async () => {
        const [stable] = await wholeRanges(client, [{ topic, partition: 0 }], timeoutMs)
        return stable.to === (await wholeRanges(client, [stable], timeoutMs, 'readUncommitted'))[0].to
      }),
    commit: (group: string, topic: string, nextOffset: number) =>
      admin.alterGroupOffsets(group, [{ topic, partition: 0, nextOffset }]),
    offsets: async (group: string) => (await admin.listGroupOffsets(group)).map(({ nextOffset }) => nextOffset),
  }
}
