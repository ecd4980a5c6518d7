/** A worker process for kills.long.test.ts. It prints one line per event, with the system's monotonic time. */
import { writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { ShareConsumer, text } from '../../../lib/client/index.ts'

/** The write is synchronous, so that a kill cannot lose the line of a record that is accepted afterwards. */
function report(event: string, value: string | null): void {
  const line = `${event} ${value} ${process.hrtime.bigint() / 1000n}\n`
  for (;;) {
    try {
      return void writeSync(1, line)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
    }
  }
}

const consumer = new ShareConsumer({
  bootstrapServers: process.argv[2] ?? '',
  groupId: 'workers',
  topics: ['jobs'],
  value: text,
  onRetry: () => undefined,
})
await consumer.forEach(
  async (record) => {
    const { value } = record
    report('delivered', value)
    await delay(Number(value) % 7)
    if (Number(value) % 1000 === 0) return record.release('This record always fails.')
    if (Number(value) % 1000 === 500) return record.reject('This record is invalid.')
    report('processed', value)
    if (await record.accept()) report('confirmed', value)
    return undefined
  },
  { concurrency: 10 },
)
