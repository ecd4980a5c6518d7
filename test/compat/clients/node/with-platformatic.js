/** The client program for @platformatic/kafka. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka'
import { batches, endOfInput, printRecord, run } from './lines.js'

const messagesOf = (topic, records) => ({ messages: records.map((record) => ({ topic, ...record })) })

/** The client retries a dead broker without looking up the new leader, so an application must retry on its own. */
async function retry(attempt) {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      console.error(error.message)
      await sleep(250)
    }
  }
}

const common = { clientId: 'platformatic', retries: 5, retryDelay: 250 }

async function produce(bootstrapBrokers, topic) {
  const producer = new Producer({ ...common, bootstrapBrokers, serializers: stringSerializers, acks: -1 })
  for await (const { records } of batches()) {
    await retry(() => {
      producer.clearMetadata()
      return producer.send(messagesOf(topic, records))
    })
  }
  await producer.close()
}

async function transact(bootstrapBrokers, topic) {
  const options = { serializers: stringSerializers, idempotent: true, transactionalId: topic, retries: 100 }
  const producer = new Producer({ ...common, bootstrapBrokers, ...options })
  for await (const { verb, records } of batches()) {
    const transaction = await producer.beginTransaction()
    await transaction.send(messagesOf(topic, records))
    await transaction[verb]()
  }
  await producer.close()
}

async function consume(bootstrapBrokers, topic) {
  const ended = endOfInput()
  await retry(async () => {
    const options = { groupId: topic, deserializers: stringDeserializers, sessionTimeout: 10_000 }
    const consumer = new Consumer({ ...common, bootstrapBrokers, ...options })
    try {
      const stream = await consumer.consume({
        topics: [topic],
        mode: 'committed',
        fallbackMode: 'earliest',
        isolationLevel: 1,
        maxWaitTime: 100,
      })
      stream.on('data', (message) => printRecord(message.partition, message))
      const failed = new Promise((_, reject) => {
        stream.on('error', reject)
        consumer.on('error', reject)
      })
      await Promise.race([ended, failed])
    } finally {
      // Leaving the group fails if the coordinator was killed, and the client then keeps its connections open.
      await consumer.close(true).catch((error) => console.error(error.message))
    }
  })
  process.exit()
}

await run({ produce, transact, consume })
