/**
 * Records are consumed, processed and produced exactly once while nodes and workers fail, partitions move, and the
 * internal topics are compacted.
 */
import t from 'tap'
import { Admin, Consumer, Producer, text } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { chooseSeed, rounds, seeded } from '../support/seed.ts'
import { until } from '../support/waiting.ts'

const faultCount = rounds(6)
t.setTimeout((5 * faultCount + 1200) * 1000)
const random = seeded(chooseSeed())
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

const partitions = [0, 1, 2]
const cluster = await createCluster({
  nodes: 3,
  topics: {
    in: { partitions: partitions.length, replicas: 3, config: { 'retention.ms': -1 } },
    out: { partitions: partitions.length, replicas: 3, config: { 'cleanup.policy': 'compact' } },
  },
  set: {
    'min.insync.replicas': 2,
    'offsets.topic.num.partitions': 2,
    'transaction.state.log.num.partitions': 2,
    'group.consumer.session.timeout.ms': 2000,
    'log.roll.ms': 300,
    'log.cleaner.backoff.ms': 200,
    'log.cleaner.min.cleanable.ratio': 0.01,
    // Time advances by 25 hours at a time. If the producer state expired, retried batches would be written twice.
    'producer.id.expiration.ms': 2 ** 31 - 1,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
  },
})
const { bootstrap: bootstrapServers } = cluster
const admin = new Admin({ bootstrapServers })
t.teardown(async () => {
  await admin.close()
  await cluster.stop()
})

/** Sends consecutive numbers until the signal is aborted, and returns their count. */
async function write(ended: AbortSignal): Promise<number> {
  await using producer = new Producer({ bootstrapServers, deliveryTimeoutMs: 170_000 })
  let written = 0
  for (; !ended.aborted; written += 10 * partitions.length) {
    const records = Array.from({ length: 10 * partitions.length }, (_, index) => {
      const number = String(written + index)
      return { key: number, value: number, partition: index % partitions.length }
    })
    await producer.send('in', records)
    await sleep(100)
  }
  return written
}

/** Copies records in transactions. It restarts after every error, and sometimes at random. */
async function copy(id: number, ended: AbortSignal): Promise<void> {
  const own = seeded(random.seed + id)
  const left: Producer[] = []
  while (!ended.aborted) {
    const consumer = new Consumer({
      bootstrapServers,
      groupId: 'copies',
      topics: ['in'],
      autoCommit: false,
      autoOffsetReset: 'earliest',
      groupProtocol: id === 0 ? 'classic' : 'consumer',
      sessionTimeoutMs: 2000,
      heartbeatIntervalMs: 200,
      signal: ended,
    })
    const transactionalId = `copies-${id}`
    const producer = new Producer({ bootstrapServers, transactionalId, transactionTimeoutMs: 3000 })
    try {
      for await (const batch of consumer.batches()) {
        const transaction = await producer.beginTransaction()
        for (const { key, value, partition } of batch.records)
          await transaction.enqueue('out', { key, value, partition })
        await transaction.sendOffsets(batch, consumer.groupMetadata)
        if (own.below(30) === 0) break
        await transaction.commit()
      }
    } catch {
      // The next instance continues from the committed offsets.
    }
    if (own.below(2) === 0) left.push(producer) // simulates a crash: the next instance aborts the open transaction
    await Promise.allSettled([consumer.close(), left.includes(producer) ? undefined : producer.close()])
  }
  await Promise.allSettled(left.map((producer) => producer.close()))
}

/** Injects one random fault, and then heals the cluster. */
async function injectFault(): Promise<void> {
  const action = random.pick(['kill', 'stop', 'pause', 'isolate', 'disk-full', 'advance', 'move', 'move'] as const)
  const id = 1 + random.below(3)
  if (action === 'advance') await cluster.advance('25h')
  else if (action === 'move') {
    const topic = random.pick(['in', 'out', '__consumer_offsets', '__transaction_state'])
    const replicas = [id, 1 + (id % 3), 1 + ((id + 1) % 3)].slice(0, 2 + random.below(2))
    // The topic may not exist yet.
    await admin.reassignPartition({ topic, partition: random.below(2) }, replicas).catch(() => undefined)
  } else {
    await cluster.chaos(action, String(id))
    await sleep(random.below(1000))
  }
  for (const undo of ['resume', 'heal', 'start'] as const) await cluster.chaos(undo)
  await sleep(random.below(500))
}

t.test('each record is copied exactly once and in order while nodes and workers fail', async (t) => {
  const [faultsEnded, copied] = [new AbortController(), new AbortController()]
  const writing = write(faultsEnded.signal)
  const copying = [0, 1].map((id) => copy(id, copied.signal))
  for (let fault = 0; fault < faultCount; fault++) await injectFault()
  faultsEnded.abort()
  const written = await writing

  const copies = partitions.map((): string[] => [])
  const reader = new Consumer({
    bootstrapServers,
    value: text,
    topics: ['out'],
    autoOffsetReset: 'earliest',
    isolation: 'read-committed',
  })
  const reading = (async () => {
    for await (const { partition, records } of reader.batches())
      copies[partition]?.push(...records.map(({ value }) => value ?? ''))
  })()
  await until('all are copied', () => copies.flat().length >= written, 120_000).catch((error: unknown) =>
    t.fail(`${String(error)}: ${copies.map(({ length }) => length).join(', ')} of ${written}`),
  )
  copied.abort()
  await Promise.all(copying)
  await reader.close()
  await reading
  for (const partition of partitions) {
    const expected = Array.from(
      { length: written / partitions.length },
      (_, index) => partition + index * partitions.length,
    )
    t.strictSame(copies[partition], expected.map(String), `partition ${partition}`)
  }
})
