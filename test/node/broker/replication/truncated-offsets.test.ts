/** The offsets that a partition reads from its replica after a truncation. */
import t from 'tap'
import { ReplicaDriver } from '../../../../lib/node/broker/replication/replica-driver.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { HeldLogs } from '../held-logs.ts'

t.test('the owner of a truncated log sees the lowered high watermark', async (t) => {
  const ignore = (): void => undefined
  const [logs, topicPartition] = [new HeldLogs(), { topicId: 'a', partition: 0 }]
  const log = await logs.open(topicPartition)
  await log.append([0, 1, 2, 3].map((base) => tinyBatch({ base, epoch: 1 })))
  const seen: number[] = []
  const logTruncated = () => seen.push(driver.highWatermark)
  const owner = { topicPartition, config: { flushMs: Infinity }, roleChanged: ignore, logTruncated }
  const replicator = { endStreams: ignore, scheduleFetch: ignore }
  const deps = { nodeId: 1, clock: { monotonic: () => 0 }, logs, replicator, flushes: { flush: ignore } }
  const driver = new ReplicaDriver(owner, log, 4, { flushMessages: Infinity }, deps)
  driver.applyAssignment(
    { leader: 2, leaderEpoch: 3, partitionEpoch: 1, replicas: [1, 2], isr: [2] },
    { ownBrokerEpoch: 7, brokers: new Map([[1, { brokerEpoch: 7, fenced: false }]]) },
  )
  const result = { kind: 'outOfRange', logStartOffset: 0, missedTombstones: true }
  driver.applyResponse({ ...driver.nextFetch()?.position, result }, [])
  t.strictSame({ seen, logEndOffset: log.logEndOffset }, { seen: [0], logEndOffset: 0 })
})
