/** Tests `verify()`: a correct worker passes, and one that drops records fails with a report. */
import { Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'

t.test('verify passes a correct worker and fails one that drops records', async (t) => {
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  const handled = new Set<number>()
  let [received, dropsAfter] = [0, Infinity]
  /** The worker skips the ids that it has handled, and drops every seventh record after `dropsAfter` records. */
  const startWorker = async () => {
    const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING })
    const producer = kafka.producer()
    const consumer = kafka.consumer({ groupId: 'worker', maxWaitTimeInMs: 50 })
    await Promise.all([producer.connect(), consumer.connect()])
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message: { key, value } }) => {
        const { id } = JSON.parse(String(value)) as { readonly id: number }
        if (handled.has(id) || (++received > dropsAfter && id % 7 === 0)) return
        handled.add(id)
        await producer.send({ topic: 'invoices', messages: [{ key, value: JSON.stringify({ id }) }] })
      },
    })
    return async () => {
      await consumer.disconnect()
      await producer.disconnect()
    }
  }
  const options = { in: 'orders', out: 'invoices', expect: 'at-least-once', seconds: 3, faults: ['app-stop'] } as const
  await cluster.verify(options, startWorker)
  // This run ends as soon as it has proven the loss.
  const reset = (): number => (dropsAfter = received)
  await assertRejects(t, cluster.verify({ ...options, seconds: 600, reset }, startWorker), {
    message: /^orders [\d,]+ → invoices \d+.*\nRED {2}Missing output for id \d+ \(orders\/\d @\d+\)[^]*use seed: \d+$/,
  })
  await assertRejects(t, cluster.verify(options, startWorker), {
    message:
      /^cannot learn the normal output of the worker[^]*has nothing\.[^]*loses output even without faults[^]*expect: 'at-most-once'/,
  })
  await assertRejects(t, cluster.verify({ ...options, faults: ['storm'] }, startWorker), {
    message: /"storm" is not/,
  })
})
