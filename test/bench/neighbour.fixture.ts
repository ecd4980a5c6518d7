/**
 * A tenant that saturates a cluster, and reports its throughput. It has its own thread, so that it does not delay the
 * client whose latency is measured.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { loadCodecs } from '../../lib/protocol/records/codecs.ts'
import type { NeighbourJob } from './neighbours.ts'
import { type Amount, readFast, repeat, writeBatches } from './throughput.ts'

const { kind, target, topic, leaders, seconds } = workerData as NeighbourJob

/** About 1 MB of JSON log lines. */
const records = Array.from({ length: 6000 }, (_, index) => {
  const request = { path: `/api/orders/${(index * 7919) % 100_000}`, status: 200, ms: index % 300 }
  const line = { time: 1e12 + index, level: 'info', service: 'checkout', message: 'request completed', request }
  return { value: Buffer.from(JSON.stringify(line)), timestamp: Date.now() }
})

function saturate(): Promise<Amount> {
  if (kind === 'replay')
    return repeat(
      () => readFast(target, topic, leaders),
      (total) => total.seconds >= seconds,
    )
  const valueBytes = records.reduce((sum, { value }) => sum + value.length, 0)
  return writeBatches(target, { topic, acks: -1, seconds }, leaders, buildBatch(records, { codec: kind }), valueBytes)
}

await loadCodecs()
const amount = saturate()
parentPort?.postMessage('started')
parentPort?.postMessage(await amount)
