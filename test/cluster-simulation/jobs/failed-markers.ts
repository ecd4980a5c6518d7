/**
 * Overlapping transactions in one partition, whose markers the leader's disk sometimes rejects. The rollback reopens a
 * transaction while a newer one is open. In the end, exactly the committed transactions are visible.
 */
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { createTopic, eventually, type Job, readTopic, repeat } from './job.ts'

const topic = 'markers'
const timeouts = { requestTimeoutMs: 2000, deliveryTimeoutMs: 10_000 }

export const failedMarkers: Job = async (deps) => {
  const { choice, failNextMarker } = deps
  const cluster = deps.newClient()
  await createTopic(cluster, topic, {})
  /** The outcome of each transaction, whose only record is its index. */
  const outcomes: ('not committed' | 'unknown' | 'committed')[] = []
  const newProducers = (): TransactionalProducer[] =>
    ['older', 'newer'].map((id) => new TransactionalProducer(cluster, id, 15_000, timeouts))

  const stop = repeat(deps, topic, 6, async () => {
    const open = newProducers().map((producer) => ({ producer, index: outcomes.push('not committed') - 1 }))
    for (const { producer, index } of open)
      await (await producer.begin()).send(topic, { partition: 0, key: null, value: Buffer.from(String(index)) })
    if (choice.below(2) === 0) failNextMarker(await cluster.leaderOf(topic, 0))
    for (const { producer, index } of open) {
      if (choice.below(2) === 0) await producer.abort()
      else {
        outcomes[index] = 'unknown'
        await producer.commit()
        outcomes[index] = 'committed'
      }
    }
  })
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, async () => {
      // New producers end the transactions that earlier ones may have left open.
      for (const producer of newProducers()) await producer.begin()
      const visible = (await readTopic(cluster, topic, 'readCommitted')).records.map(({ value }) =>
        Number(String(value)),
      )
      const wrong = outcomes.findIndex(
        (outcome, index) => outcome === (visible.includes(index) ? 'not committed' : 'committed'),
      )
      return wrong < 0 ? undefined : `transaction ${wrong} was ${outcomes[wrong]}, but ${topic} shows ${visible.join()}`
    })
  }
}
