/** Makes calls with kafkajs at its defaults. See library.ts for the protocol. */
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

const clients = new Map()
const consumers = new Map()

function connected({ name, kafka }, kind, options) {
  if (!clients.has(name)) {
    const client = kafka[kind](options)
    const connecting = client.connect().then(() => client)
    connecting.catch(() => clients.delete(name))
    clients.set(name, connecting)
  }
  return clients.get(name)
}

const calls = {
  async write(client, topic, partition, value) {
    const messages = [{ partition: Number(partition), value }]
    const [{ baseOffset }] = await (await connected(client, 'producer')).send({ topic, messages })
    return baseOffset
  },
  async transact(client, topic, transactionalId, value) {
    const producer = await connected(client, 'producer', { transactionalId, idempotent: true, maxInFlightRequests: 1 })
    const transaction = await producer.transaction()
    try {
      // In one call, kafkajs 2.2 would drop the record of a partition that moves to a broker that has responded.
      for (const partition of [0, 1, 2]) await transaction.send({ topic, messages: [{ partition, value }] })
    } catch (error) {
      // An abort would succeed without a request, although the producer is unusable.
      if (['INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_ID_MAPPING'].includes(error.type)) throw error
      await transaction.abort()
      return `aborted ${error.message}`
    }
    await transaction.commit()
    return 'committed'
  },
  async consume(client, topic) {
    const consumer = await connected(client, 'consumer', { groupId: topic })
    if (!consumers.has(consumer)) {
      const received = { values: [], errors: [] }
      await consumer.subscribe({ topic, fromBeginning: true })
      consumers.set(consumer, received)
      consumer.on(consumer.events.CRASH, ({ payload }) => {
        if (payload.restart) return
        received.errors.push(payload.error)
      })
      await consumer.run({ eachMessage: async ({ message }) => void received.values.push(message.value) })
    }
    await sleep(200)
    const { values, errors } = consumers.get(consumer)
    if (values.length > 0 || errors.length === 0) return values.splice(0).join()
    clients.delete(client.name)
    throw errors[0]
  },
  async end(client, topic, partition) {
    const offsets = await (await connected(client, 'admin')).fetchTopicOffsets(topic)
    return offsets.find((result) => result.partition === Number(partition)).high
  },
  async create(client, topic) {
    const topics = [{ topic, numPartitions: 1, replicationFactor: 2 }]
    if (!(await (await connected(client, 'admin')).createTopics({ topics }))) throw new Error('The topic exists.')
  },
  async describe(client, topic) {
    const { topics } = await (await connected(client, 'admin')).fetchTopicMetadata({ topics: [topic] })
    return topics[0].partitions.length
  },
  async close({ name }) {
    const client = clients.get(name)
    clients.delete(name)
    await (await client)?.disconnect()
  },
}

for await (const line of createInterface(process.stdin)) {
  const [number, call, name, bootstrap, ...args] = line.split(' ')
  const kafka = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: 0 })
  calls[call]({ name, kafka }, ...args).then(
    (result) => console.log(`${number} ok ${result}`),
    (error) => console.log(`${number} error ${error.message.replace(/\s+/g, ' ')}`),
  )
}
process.exit()
