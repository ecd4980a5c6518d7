/**
 * Runs one client in a separate process, so that its CPU time can be measured in isolation. Takes a `Job` as JSON and
 * prints a `Result` as JSON. Each client does the same work, in the fastest way that its documentation describes.
 */
import { createRequire } from 'node:module'
import * as platformatic from '@platformatic/kafka'
import { Kafka, logLevel } from 'kafkajs'
import { Consumer, Producer } from '../../lib/client/index.ts'

export interface Job {
  readonly client: keyof typeof clients
  readonly deed: 'produce' | 'consume' | 'latency'
  readonly bootstrap: string
  readonly topic: string
  readonly records: number
  readonly bytes: number
}

/** Measurements of one job. They exclude the time to connect and to join a group. */
export interface Result {
  readonly seconds: number
  readonly cpuSeconds: number
  /** Latency of each send, in ms. */
  readonly latencies: readonly number[]
}

/** Each process uses a new group, so that it reads the whole topic. */
const group = `bench-${Date.now()}`

interface Client {
  /** Resolves when all records are acknowledged by all in-sync replicas. */
  send(topic: string, values: readonly Buffer[]): Promise<unknown>
  /** Calls `onRecord` for each record from the start of the topic, until that returns false. */
  consume(topic: string, onRecord: (value: Buffer | null) => boolean): Promise<void>
}

/** Resolves when `onRecord` returns false. */
async function readAll(
  consumer: ReturnType<Kafka['consumer']>,
  subscription: { readonly topic: string; readonly fromBeginning?: boolean },
  onRecord: (value: Buffer | null) => boolean,
): Promise<void> {
  await consumer.connect()
  await consumer.subscribe(subscription)
  await new Promise<void>((resolve, reject) => {
    consumer
      .run({
        eachBatch: ({ batch }) => {
          for (const { value } of batch.messages) if (!onRecord(value)) resolve()
          return Promise.resolve()
        },
      })
      .catch(reject)
  })
}

const clients = {
  samsa(bootstrapServers: string): Client {
    const inFlight = process.env['IN_FLIGHT']
    const producer = new Producer({
      bootstrapServers,
      ...(inFlight === undefined ? {} : { maxInFlightRequests: Number(inFlight) }),
    })
    return {
      send: (topic, values) =>
        producer.send(
          topic,
          values.map((value) => ({ value })),
        ),
      async consume(topic, onRecord) {
        const consumer = new Consumer({
          bootstrapServers,
          groupId: group,
          topics: [topic],
          autoOffsetReset: 'earliest',
        })
        for await (const { records } of consumer.batches())
          for (const { value } of records) if (!onRecord(value)) return
      },
    }
  },
  kafkajs(bootstrap: string): Client {
    const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING })
    const producer = kafka.producer()
    const connected = producer.connect()
    return {
      async send(topic, values) {
        await connected
        await producer.send({ topic, acks: -1, messages: values.map((value) => ({ value })) })
      },
      consume: (topic, onRecord) =>
        readAll(kafka.consumer({ groupId: group }), { topic, fromBeginning: true }, onRecord),
    }
  },
  /** This client is not a dependency of the project. Install it, or set CONFLUENT to its folder. */
  confluent(bootstrap: string): Client {
    const load = createRequire(import.meta.url)
    const { KafkaJS } = load(process.env['CONFLUENT'] ?? '@confluentinc/kafka-javascript') as Confluent
    const kafka = new KafkaJS.Kafka({ kafkaJS: { brokers: bootstrap.split(','), logLevel: logLevel.NOTHING } })
    const producer = kafka.producer({ kafkaJS: { acks: -1 } })
    const connected = producer.connect()
    return {
      async send(topic, values) {
        await connected
        await producer.send({ topic, messages: values.map((value) => ({ value })) })
      },
      consume: (topic, onRecord) =>
        readAll(kafka.consumer({ kafkaJS: { groupId: group, fromBeginning: true } }), { topic }, onRecord),
    }
  },
  platformatic(bootstrap: string): Client {
    const options = { clientId: 'bench', bootstrapBrokers: bootstrap.split(',') }
    const producer = new platformatic.Producer(options)
    return {
      send: (topic, values) =>
        producer.send({ acks: platformatic.ProduceAcks.ALL, messages: values.map((value) => ({ topic, value })) }),
      async consume(topic, onRecord) {
        const consumer = new platformatic.Consumer({ ...options, groupId: group })
        const stream = await consumer.consume({ topics: [topic], mode: platformatic.MessagesStreamModes.EARLIEST })
        await new Promise<void>((resolve, reject) => {
          stream.on('data', ({ value }) => {
            if (!onRecord(value)) resolve()
          })
          stream.on('error', reject)
        })
      },
    }
  },
}

/** Confluent's client has the same methods as kafkajs, but its options are nested under `kafkaJS`. */
interface Confluent {
  readonly KafkaJS: {
    readonly Kafka: new (options: object) => {
      producer(options: object): ReturnType<Kafka['producer']>
      consumer(options: object): ReturnType<Kafka['consumer']>
    }
  }
}

const recordsPerSend = 500
const sendsAtOnce = 5

async function produce(client: Client, { topic, records, bytes }: Job): Promise<void> {
  const values = Array.from({ length: recordsPerSend }, () => Buffer.alloc(bytes, 'x'))
  let left = records / recordsPerSend
  const sending = async (): Promise<void> => {
    while (left-- > 0) await client.send(topic, values)
  }
  await Promise.all(Array.from({ length: sendsAtOnce }, sending))
}

/** Sends one record per millisecond, without waiting for earlier sends to complete. */
async function measureLatency(client: Client, { topic, records, bytes }: Job): Promise<number[]> {
  const value = Buffer.alloc(bytes, 'x')
  const latencies: number[] = []
  const sends: Promise<void>[] = []
  const startedAt = performance.now()
  while (sends.length < records) {
    for (const due = performance.now() - startedAt; sends.length < Math.min(due, records);) {
      const sentAt = performance.now()
      sends.push(client.send(topic, [value]).then(() => void latencies.push(performance.now() - sentAt)))
    }
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
  await Promise.all(sends)
  return latencies
}

async function run(job: Job): Promise<Result> {
  const client = clients[job.client](job.bootstrap)
  let startedAt = performance.now()
  let cpu = process.cpuUsage()
  let latencies: readonly number[] = []
  const start = (): void => {
    startedAt = performance.now()
    cpu = process.cpuUsage()
  }
  if (job.deed === 'consume') {
    let seen = 0
    await client.consume(job.topic, (value) => {
      if (seen === 0) start()
      if (value?.length === job.bytes) seen++
      return seen < job.records
    })
  } else {
    // Warm up, so that connecting, fetching metadata and JIT compilation are not measured.
    await produce(client, { ...job, records: 100 * recordsPerSend })
    start()
    if (job.deed === 'produce') await produce(client, job)
    else latencies = await measureLatency(client, job)
  }
  const seconds = (performance.now() - startedAt) / 1000
  const { user, system } = process.cpuUsage(cpu)
  return { seconds, cpuSeconds: (user + system) / 1e6, latencies }
}

const job = process.argv[2]
if (job !== undefined) {
  process.stdout.write(JSON.stringify(await run(JSON.parse(job) as Job)), () => process.exit())
}
