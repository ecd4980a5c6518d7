/** Tests the samples from which `samsa status` predicts full disks and finds absent nodes. */
import t from 'tap'
import { Turns } from '../../../../lib/io/turns.ts'
import { Trends } from '../../../../lib/node/server/monitoring/trends.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { Cluster } from '../../controller/cluster.ts'

const minute = 60_000

function observed() {
  const [cluster, clock] = [new Cluster([{ id: 1 }, { id: 2 }]), new SimulatedClock()]
  /** The growth of each topic in bytes per minute. */
  const rates = { slow: 10, fast: 300, copied: 5000 }
  for (const name of Object.keys(rates)) cluster.create([{ name, assignments: [{ partition: 0, replicas: [2, 1] }] }])
  cluster.setIsr('copied', [2])
  const replicaSizes = () =>
    [...cluster.image.topicsById.values()].map(({ topicId, name }) => ({
      topicPartition: { topicId, partition: 0 },
      sizeBytes: (rates[name] * clock.monotonic()) / minute,
    }))
  const listeners = []
  const quorum = {
    get image() {
      return cluster.image
    },
    subscribe: (listener) => (listeners.push(listener), () => undefined),
  }
  const trends = new Trends(1, { quorum, broker: { replicaSizes }, clock, turns: new Turns(clock) })
  return { cluster, clock, trends, changed: (id: number) => listeners[0]({ brokers: new Set([id]) }) }
}

t.test('measures the growth of in-sync replicas over the last hour, without deleted topics', async (t) => {
  const { cluster, clock, trends } = observed()
  await clock.pass(200 * minute)
  const [fast, slow] = [
    { name: 'fast', growthBytes: 18_000 },
    { name: 'slow', growthBytes: 600 },
  ]
  t.strictSame(trends.diskGrowth(), { observedMs: 60 * minute, growthBytes: 18_600, topics: [fast, slow] })
  cluster.do({ kind: 'deleteTopics', topicIds: [cluster.image.topicsByName.get('fast').topicId] })
  t.strictSame(trends.diskGrowth(), { observedMs: 60 * minute, growthBytes: 600, topics: [slow] })
})

t.test('measures for how long a broker has been fenced', async (t) => {
  const { cluster, clock, trends, changed } = observed()
  await clock.pass(minute)
  cluster.fence(2)
  changed(2)
  await clock.pass(20 * minute)
  cluster.register(2)
  changed(2)
  t.strictSame(trends.absences(), [{ nodeId: 2, absentMs: 20 * minute }], 'a restart that stays fenced is no return')
  cluster.heartbeat(2)
  changed(2)
  t.strictSame(trends.absences(), [])
})
