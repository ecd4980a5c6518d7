/** A storm of reconnecting clients while a broker is killed, next to a small producer. */
import { once } from 'node:events'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { Wire } from '../support/wire.ts'
import { type LargeCluster, timeoutMs } from './large-cluster.ts'

const clients = 1000
const writeIntervalMs = 5
/** The least size of a partition in a Metadata response. */
const bytesPerPartition = 30

/** The times that the clients measured. */
export interface StormResult {
  /** The time until the last client had its metadata. */
  readonly slowestClientMs: number
  /** The time from the kill until a later write was acknowledged. The killed broker was one of its followers. */
  readonly failoverMs: number
  /** The latencies of the writes that were sent after the failover, for two seconds or until the storm ended. */
  readonly latenciesMs: readonly number[]
  /** The time from the kill until the last write that took over 100 ms was acknowledged. */
  readonly slowUntilMs: number
}

/** Kills `victim` as the storm begins. Returns once the other brokers have taken over all its partitions. */
export async function storm(cluster: LargeCluster, victim: number, kill: () => Promise<unknown>): Promise<StormResult> {
  const minBytes = bytesPerPartition * cluster.topics.flatMap(({ partitions }) => partitions).length
  const workerData = { ports: [...cluster.ports.values()], clients, minBytes }
  const worker = new Worker(resolve('dist-test/overload/storm-clients.fixture.js'), { workerData })
  const { partitionIndex: index, leaderId } = cluster.topics
    .find(({ name }) => name === 'small-0')
    .partitions.find((partition) => partition.leaderId !== victim)
  let wire = await Wire.open(cluster.ports.get(leaderId))
  const write = async () => {
    const sentAt = performance.now()
    const records = buildBatch([{ value: Buffer.alloc(100), timestamp: Date.now() }])
    const topicData = [{ name: 'small-0', partitionData: [{ index, records }] }]
    const response = await wire.request(produce, 11, { acks: -1, timeoutMs, topicData }).catch(() => undefined)
    const errorCode = response?.responses[0].partitionResponses[0].errorCode
    return { sentAt, ackedAt: errorCode === 0 ? performance.now() : Infinity }
  }
  try {
    await once(worker, 'message')
    await write()
    cluster.ports.delete(victim)
    const killedAt = performance.now()
    const killed = kill()
    worker.postMessage('start')
    let durations: number[] | undefined
    void once(worker, 'message').then(([message]) => (durations = message))
    await killed
    let recoveredAt = Infinity
    // Under overload, the leadership may move although the leader is alive, so each retry tries the next broker.
    for (let attempt = 0; (recoveredAt = (await write()).ackedAt) === Infinity; attempt++) {
      wire.close()
      await sleep(writeIntervalMs)
      wire = await Wire.open([...cluster.ports.values()][attempt % cluster.ports.size])
    }
    const writes = []
    while (durations === undefined || performance.now() < recoveredAt + 2000) {
      writes.push(write())
      await sleep(writeIntervalMs)
    }
    const acknowledged = await Promise.all(writes)
    await cluster.settled()
    const lastSlow = acknowledged.findLast(({ sentAt, ackedAt }) => ackedAt - sentAt > 100)
    return {
      slowestClientMs: Math.max(...durations),
      failoverMs: recoveredAt - killedAt,
      latenciesMs: acknowledged.map(({ sentAt, ackedAt }) => ackedAt - sentAt),
      slowUntilMs: (lastSlow?.ackedAt ?? recoveredAt) - killedAt,
    }
  } finally {
    wire.close()
    await worker.terminate()
  }
}
