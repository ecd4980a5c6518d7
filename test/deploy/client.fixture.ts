/** Runs on the client host of a simulated network, and executes the calls that it receives from the test over IPC. */
import { randomBytes } from 'node:crypto'
import { Admin, Consumer, Producer, text } from '../../lib/client/index.ts'

const topic = 'orders'
const bootstrapServers = process.argv[2] ?? ''
const producer = new Producer({ bootstrapServers, acks: 'all' })
const inFlight = new Set<Promise<unknown>>()
const errors: string[] = []
let sent = 0
let acknowledged = 0
let writer: NodeJS.Timeout | undefined

/** Sends numbered records of 1 kB. */
function write(count: number): Promise<unknown> {
  const records = Array.from({ length: count }, () => ({ key: String(sent++), value: randomBytes(1000) }))
  const sending = producer
    .send(topic, records)
    .then(
      () => (acknowledged += count),
      (error: Error) => errors.push(error.message),
    )
    .finally(() => inFlight.delete(sending))
  inFlight.add(sending)
  return sending
}

const calls = {
  /** Returns the HTTP status, or 0 if there is no response. */
  status: (url: string) =>
    fetch(url, { signal: AbortSignal.timeout(5000) }).then(
      ({ status }) => status,
      () => 0,
    ),

  async startWriting(partitions: number) {
    const admin = new Admin({ bootstrapServers })
    await admin.createTopic(topic, { partitions })
    await admin.close()
    writer = setInterval(() => void write(10), 100)
  },

  write: async (count: number) => void (await write(count)),

  progress: () => ({ sent, acknowledged }),

  /** Stops writing, and reads the topic in a consumer group up to its end. */
  async verify() {
    clearInterval(writer)
    await Promise.all(inFlight)
    const admin = new Admin({ bootstrapServers })
    const { partitions } = await admin.describeTopic(topic)
    await admin.close()
    // Each partition gets a last record, so that duplicates at its end are read too.
    await producer.send(
      topic,
      partitions.map((_, partition) => ({ partition, key: 'end', value: '' })),
    )
    const consumer = new Consumer({
      bootstrapServers,
      groupId: 'verify',
      topics: [topic],
      autoOffsetReset: 'earliest',
      key: text,
    })
    const counts = new Uint32Array(sent)
    let ends = 0
    for await (const { key } of consumer) {
      if (key !== 'end') counts[Number(key)]++
      else if (++ends === partitions.length) break
    }
    await consumer.close()
    const lost = counts.filter((count) => count === 0).length
    return { errors, lost, duplicated: counts.filter((count) => count > 1).length }
  },
}

/** The functions that a test can call. */
export type ClientCalls = typeof calls

process.on('message', ({ id, name, argument }) => {
  Promise.resolve(calls[name](argument)).then(
    (result) => process.send?.({ id, result }),
    (error: Error) => process.send?.({ id, error: error.message }),
  )
})
process.on('disconnect', () => process.exit())
