/** Tests that each reader of whole logs reuses its buffers. The leak check would also accept forfeited buffers. */
import t from 'tap'
import { Admin, ShareConsumer } from '../../../lib/client/index.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { dumpLog } from '../../../lib/protocol/schemas/10003-dump-log.ts'
import { verifyLog } from '../../../lib/protocol/schemas/10004-verify-log.ts'
import { range } from '../../support/range.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { createTopic, fetchOnce, readPartition, writeBatches } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'

const [batchCount, batchBytes] = [400, 250_000]
const partition = { topic: 't', partition: 0 }

/** The buffers that the pool has allocated. They are kept, so that the result does not depend on garbage collection. */
const allocated: Buffer[] = []
const { allocUnsafeSlow } = Buffer
Buffer.allocUnsafeSlow = (bytes) => {
  const buffer = allocUnsafeSlow(bytes)
  if (bytes >= batchBytes) allocated.push(buffer)
  return buffer
}

const set = { 'samsa.tail.cache.bytes': 0, 'min.insync.replicas': 1, 'log.cleaner.backoff.ms': 50 }
const cluster = await createPatientCluster({ nodes: 2, set })
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const wire = await Wire.open(Number(cluster.brokers[0].split(':')[1]))
t.teardown(async () => {
  wire.close()
  await admin.close()
  await cluster.stop()
})

async function moveTo(replicas: number[]): Promise<void> {
  await admin.reassignPartition(partition, replicas)
  await until('the reassignment ends', async () => (await admin.listReassignments()).length === 0)
}

await admin.createTopic('t', { assignments: [[1]], configs: { 'segment.bytes': '2000000' } })
await createTopic(wire, 't', 1)
const record = { key: Buffer.from('k'), value: Buffer.alloc(batchBytes), timestamp: Date.now() }
for (const _ of range(batchCount)) await writeBatches(wire, 't', 0, buildBatch([record]))

const readers = {
  'a consumer': async (t) => t.equal((await readPartition(wire, 't', 0)).length, batchCount),
  'a verification': async (t) => t.ok((await wire.request(verifyLog, 0, partition)).bytes > batchCount * batchBytes),
  async 'a dump'() {
    for (let fromOffset = 0; fromOffset < batchCount;)
      fromOffset = (await wire.request(dumpLog, 0, { ...partition, fromOffset, maxBytes: 1e6 })).nextOffset
  },
  async 'a share group'() {
    await admin.alterConfigs({ type: 'group', name: 's' }, { 'share.auto.offset.reset': 'earliest' })
    const consumer = new ShareConsumer({ bootstrapServers, groupId: 's', topics: ['t'] })
    let count = 0
    const running = consumer.forEach(async () => void count++)
    await until('all records are delivered', () => count >= batchCount, 600_000)
    await Promise.all([consumer.close(), running])
  },
  'a new follower': () => moveTo([1, 2]),
  async compaction() {
    await admin.alterConfigs({ type: 'topic', name: 't' }, { 'cleanup.policy': 'compact' })
    const firstOffset = async () => (await fetchOnce(wire, 't', 0, 0, 1)).batches[0].readBigInt64BE()
    await until('the log is compacted', async () => (await firstOffset()) > 0.9 * batchCount)
  },
}
for (const [name, read] of Object.entries(readers))
  t.test(`${name} allocates much less than it reads`, async (t) => {
    const before = allocated.length
    await read(t)
    const bytes = allocated.slice(before).reduce((sum, { length }) => sum + length, 0)
    t.ok(bytes < 0.6 * batchCount * batchBytes, `${bytes} bytes`)
  })
