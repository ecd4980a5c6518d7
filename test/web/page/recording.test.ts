/** Tests how the web UI turns `/api/live` events into snapshots, timeline entries and a recording. */
import t from 'tap'
import type { PartitionMetrics } from '../../../lib/web/http/live/partition-metrics.ts'
import type { LiveEvent } from '../../../lib/web/page/live/picture.ts'
import { silenceOf } from '../../../lib/web/page/live/picture.ts'
import { Recording } from '../../../lib/web/page/live/recording.ts'
import { assertMatch } from '../../support/assertions.ts'

const cluster = (at: number, down: readonly number[] = []): LiveEvent => ({
  kind: 'cluster',
  data: {
    at,
    clusterId: 'c',
    quorum: { leaderId: 3, leaderEpoch: 1, highWatermark: 9, voters: [], observers: [] },
    nodes: [1, 2, 3].map((id) => {
      return { id, host: 'h', port: id, rack: null, fenced: down.includes(id), page: null, faults: [] }
    }),
  },
})

const partitions = (at: number, changes: Partial<PartitionMetrics>, heardAt = { 1: at, 2: at }): LiveEvent => ({
  kind: 'partitions',
  data: {
    at,
    heardAt,
    partitions: [0, 1, 2, 3, 4].map((partition) => {
      const metrics = { topic: 'orders', partition, leader: 1, leaderEpoch: 0, replicas: [1, 2], isr: [1, 2] }
      return { ...metrics, highWatermark: 5, ends: { 1: 5, 2: 5 }, readers: {}, ...changes }
    }),
  },
})

/** Node 1 dies, node 2 takes over, node 1 comes back. */
const failover = [
  cluster(1000),
  partitions(1100, {}),
  partitions(2000, { leader: 2, isr: [2] }, { 1: 1100, 2: 2000 }),
  cluster(2100, [1]),
  partitions(5000, { leader: 2, isr: [2], highWatermark: 8 }, { 1: 1100, 2: 5000 }),
  cluster(6000),
  partitions(6100, { leader: 2 }),
]

function recorded(events: readonly LiveEvent[], maxSize = Infinity): Recording {
  const recording = new Recording(maxSize)
  for (const event of events) recording.add(event, 100)
  return recording
}

const sentences = [
  'Node 2 became leader of orders/0-4, and node 1 left the ISR of orders/0-4.',
  'Node 1 was fenced.',
  'Node 1 was unfenced, and can lead partitions.',
  'Node 1 joined the ISR of orders/0-4.',
]

const logged = (at: number, texts: readonly string[]): LiveEvent => ({
  kind: 'events',
  data: { at, state: '1.c', events: texts.map((text) => ({ at, text, tone: 'plain' })) },
})

t.test('shows only the events of the metadata log if the cluster provides them', async (t) => {
  t.strictSame(
    recorded([logged(900, []), ...failover, logged(6200, ['a', 'b'])]).moments.map(({ text }) => text),
    ['a', 'b'],
  )
})

t.test('describes a failover of a cluster without events, but not the initial state', async (t) => {
  t.strictSame(
    recorded(failover).moments.map(({ text }) => text),
    sentences,
  )
})

t.test('reports partitions that have lost their leader', async (t) => {
  const { moments } = recorded([partitions(1, {}), partitions(2, { leader: -1 })])
  assertMatch(t, moments, [{ at: 2, tone: 'bad', text: /no leader/ }])
})

t.test('returns the snapshot for any recorded time', async (t) => {
  const recording = recorded(failover)
  t.strictSame(recording.range, { from: 1100, to: 6100 }, 'the range starts at the first snapshot with partitions')
  const leaderAt = (at: number): number | undefined => recording.pictureAt(at).partitions.get('orders/0')?.leader
  t.strictSame([1100, 1999, 2000, 9000].map(leaderAt), [1, 1, 2, 2])
  t.equal(silenceOf(recording.pictureAt(5000), 1), 3900)
  t.equal(silenceOf(recording.pictureAt(5000), 2), undefined)
})

t.test('restores the same state from a saved recording', async (t) => {
  const saved = JSON.stringify(recorded(failover).save(Infinity))
  const opened = Recording.open(JSON.parse(saved) as ReturnType<Recording['save']>)
  t.strictSame(opened.picture.partitions, recorded(failover).picture.partitions)
  t.strictSame(
    opened.moments.map(({ text }) => text),
    sentences,
  )
  const newest = Recording.open(recorded(failover).save(250))
  t.strictSame(newest.range, { from: 6000, to: 6100 }, 'only the newest events that fit are saved')
  t.equal(
    newest.pictureAt(6000).partitions.get('orders/0')?.highWatermark,
    8,
    'the state before those events is included',
  )
})

t.test("merges a partition's history into the timeline without duplicates", async (t) => {
  const history = (at: number, texts: readonly string[]): LiveEvent => {
    const events = texts.map((text, index) => ({ at: 1900 + index, text, style: 'red' as const }))
    return { kind: 'history', data: { at, topic: 'orders', partition: 0, events } }
  }
  const recording = recorded([...failover, history(6200, ['a']), history(6300, ['a', 'b'])])
  assertMatch(t, recording.moments, [
    { text: 'a', partition: 'orders/0', tone: 'bad' },
    { text: 'b' },
    ...sentences.map((text) => ({ text })),
  ])
  t.equal(recording.range.to, 6100, "fetching the history does not advance the recording's time")
})

t.test('evicts old events together with their timeline entries, but keeps the last hundred entries', async (t) => {
  const texts = Array.from({ length: 150 }, (_, index) => String(index))
  const recording = recorded([logged(900, texts), ...failover], 500)
  t.equal(recording.range.to, 6100)
  t.equal(recording.range.from, 2000)
  t.strictSame(
    recording.moments.map(({ text }) => text),
    texts.slice(50),
  )
})
