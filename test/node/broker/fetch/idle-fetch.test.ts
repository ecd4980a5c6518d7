/** The cost of fetches that wait on idle partitions. */
import t from 'tap'
import type { FetchRequest } from '../../../../lib/node/broker/types.ts'
import { batchOf } from '../batches.ts'
import { heldBroker, turns } from '../fixture.ts'
import { plainFetch } from '../plain-requests.ts'

const never = new AbortController().signal

t.test('fetches of a thousand idle partitions cost nothing while they wait', async (t) => {
  const f = await heldBroker()
  const { topic, broker, clock, produce } = f
  const first = await topic('many', 1000)
  const partitions = Array.from({ length: 1000 }, (_, partition) => ({
    topicPartition: { ...first, partition },
    fetchOffset: 0,
    maxBytes: 1_048_576,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
  }))
  const request: FetchRequest = { ...plainFetch, maxWaitMs: 500, maxBytes: 52_428_800, partitions }
  // The timers that the creation of the topic has started must not be counted.
  for (let second = 0; second < 100; second++) await turns(1).then(() => clock.advance(1000))
  const waiters = Array.from({ length: 5000 }, (_, i) =>
    broker.fetch({ ...request, partitions: [partitions[i % 1000]!] }, never),
  )
  await turns(1)
  t.equal(clock.timers, 2, 'the fetches of one connection share a timer')
  let completed = 0
  for (const waiter of waiters) waiter.listen(() => completed++)
  await produce({ ...first, partition: 7 }, batchOf(1))
  await turns(1)
  t.equal(completed, 5, 'only fetches of the partition wake')
  clock.advance(500)
  const results = (await Promise.all(waiters)).flat()
  t.equal(results.filter((r) => r.records.length === 1).length, 5)
  t.equal(clock.timers, 2)
})
