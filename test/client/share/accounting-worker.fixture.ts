/** A worker process for accounting.long.test.ts. Each job specifies how its handler behaves. */
import { appendFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { json, ShareConsumer } from '../../../lib/client/index.ts'

const [bootstrapServers = '', eventFile = '', lockMs] = process.argv.slice(2)
const report = (...words: string[]): void => appendFileSync(eventFile, `${words.join(' ')}\n`)
const running = new Set<string>()

const consumer = new ShareConsumer({
  bootstrapServers,
  groupId: 'workers',
  topics: ['jobs'],
  value: json<{ id: number; kind: string; at: number }>(),
  maxProcessingMs: Number(lockMs) / 2,
  fetchMaxWaitMs: 100,
  onRetry: () => undefined,
  onError: () => undefined,
})
await consumer.forEach(
  async (record) => {
    const { value, partition, offset, timestamp, deliveryCount } = record
    // A redriven job has a new timestamp, and succeeds as if its bug had been fixed.
    const kind = timestamp === value.at ? value.kind : 'redriven'
    const job = `${value.id}@${partition}:${offset}`
    const attempt = `${job}x${deliveryCount}`
    if (kind === 'redriven') report('redriven', job)
    running.add(attempt)
    await delay(kind === 'good' ? 60 : 20)
    running.delete(attempt)
    if (kind === 'rejected') return record.reject('The job is invalid.')
    if (kind === 'throws') throw new Error('The job has failed.')
    if (kind === 'hangs') return new Promise(() => undefined)
    if (kind === 'blocks') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.2 * Number(lockMs))
    if (kind === 'crashes') {
      for (const other of running) report('interrupted', other)
      process.kill(process.pid, 'SIGKILL')
    }
    report('processed', job)
    if (await record.accept()) report('confirmed', job)
    return undefined
  },
  { concurrency: 6 },
)
