/** The client program for kafkajs. */
import kafkajs from 'kafkajs'
import { batches, endOfInput, printRecord, run } from './lines.js'

const connect = (brokers) => new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.ERROR })

async function produce(brokers, topic) {
  const producer = connect(brokers).producer()
  await producer.connect()
  // When kafkajs retries a send to several brokers, it skips those that have responded. If one of them is the new
  // leader, the records of the failed broker are dropped without an error. A send to one partition is not affected.
  for await (const { records } of batches())
    await Promise.all(records.map((record) => producer.send({ topic, messages: [record] })))
  await producer.disconnect()
}

async function transact(brokers, topic) {
  const producer = connect(brokers).producer({ transactionalId: topic, idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for await (const { verb, records } of batches()) {
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: records })
    await transaction[verb]()
  }
  await producer.disconnect()
}

async function consume(brokers, topic) {
  const consumer = connect(brokers).consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ partition, message }) => printRecord(partition, message) })
  await endOfInput()
  await consumer.disconnect()
}

await run({ produce, transact, consume })
