/** `verify()` of a test cluster: a right worker passes, and one that forgets records fails with their story. */
import { Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'

t.setTimeout(180_000)

t.test('a worker is stopped and started while nodes fail', async (t) => {
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  /** Drops every seventh record if it `forgets`. */
  const startWorker = (forgets: boolean) => async () => {
    const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING })
    const producer = kafka.producer()
    const consumer = kafka.consumer({ groupId: 'worker', maxWaitTimeInMs: 50 })
    await Promise.all([producer.connect(), consumer.connect()])
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message: { key, value } }) => {
        const { id } = JSON.parse(String(value)) as { readonly id: number }
        if (forgets && id % 7 === 0) return
        await producer.send({ topic: 'invoices', messages: [{ key, value: JSON.stringify({ id }) }] })
      },
    })
    return async () => {
      await consumer.disconnect()
      await producer.disconnect()
    }
  }
  const options = { in: 'orders', out: 'invoices', expect: 'at-least-once', seconds: 3, faults: ['app-stop'] } as const
  await cluster.verify(options, startWorker(false))
  await assertRejects(t, cluster.verify(options, startWorker(true)), {
    message: /^orders \d+ → invoices \d+\nRED {2}Missing output for id \d+ \(orders\/\d @\d+\)[^]*without faults/,
  })
  await assertRejects(t, cluster.verify({ ...options, faults: ['storm'] }, startWorker(false)), {
    message: /"storm" is not/,
  })
})
