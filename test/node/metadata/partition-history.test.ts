/**
 * Partition history for a failover, for logs whose start was deleted, and for random logs compared with replayed
 * images.
 */
import t from 'tap'
import { emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import {
  type HistoryResult,
  type HistoryQuery,
  type LogEntry,
  type PartitionEvent,
  PartitionHistory,
} from '../../../lib/node/metadata/partition-history.ts'
import type { MetadataRecord, PartitionChangeRecord, PartitionState } from '../../../lib/node/metadata/records.ts'
import { replay } from '../../../lib/node/metadata/replay.ts'
import { assertMatch } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { noChange } from '../controller/cluster.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { brokerRecord, partitionRecord } from './plain-records.ts'
import { randomGroup } from './records.ts'
import { complete } from '../../../lib/common/steps.ts'

const everything: HistoryQuery = { topic: 'a', partition: undefined, since: -1, before: undefined, maxEvents: 1000 }

/** A log with one entry per second. */
class Log {
  readonly entries: LogEntry[] = []
  /** The image after each entry. */
  readonly images: MetadataImage[] = []

  get image(): MetadataImage {
    return this.images.at(-1) ?? emptyImage
  }

  add(...records: readonly MetadataRecord[]): number {
    const offset = this.entries.length
    this.images.push(replay(this.image, [{ epoch: 1, records }]).image)
    this.entries.push({ offset, timestamp: offset * 1000, records })
    return offset
  }

  request(query: Partial<HistoryQuery> = {}, from = 0): HistoryResult {
    const history = new PartitionHistory({ ...everything, ...query }, this.image)
    for (const entry of this.entries.slice(from)) complete(history.add(entry))
    return complete(history.finish())
  }
}

const topic = (name: string, topicId = `id-${name}`, partitions = 1): MetadataRecord[] => [
  { type: 'topic', topicId, name },
  ...range(partitions).map((partition) => partitionRecord(topicId, partition, [1, 2, 3], 5)),
]

const change = (what: Partial<PartitionChangeRecord>): MetadataRecord => ({
  ...noChange,
  topicId: 'id-a',
  partition: 0,
  ...what,
})

const registered = (brokerId: number) =>
  brokerRecord(brokerId, { brokerEpoch: 0, incarnationId: 'i', directoryId: 'd' })

const fenced = (brokerId: number, isFenced = true): MetadataRecord => ({
  type: 'fenceBroker',
  brokerId,
  brokerEpoch: 0,
  fenced: isFenced,
  reason: isFenced ? 'connectionLost' : undefined,
})

/** A failover to broker 2 and back. */
function failoverLog(): Log {
  const log = new Log()
  log.add(registered(1), registered(2), registered(3))
  log.add({ type: 'config', resourceType: 'broker', resourceName: '', name: 'min.insync.replicas', value: '2' })
  log.add(...topic('a'), ...topic('other', 'id-other'))
  // The partition change precedes the fencing, in the same entry.
  log.add(change({ leader: 2, isr: [2, 3], reason: 'brokerFenced', because: 1, election: 'inSync' }), fenced(1))
  log.add(change({ isr: [2, 3], reason: 'leaderAsked' }))
  log.add(fenced(1, false))
  log.add(change({ isr: [2, 3, 1], reason: 'leaderAsked', because: 2 }))
  log.add(change({ leader: 2 }))
  log.add({ type: 'config', resourceType: 'topic', resourceName: 'a', name: 'min.insync.replicas', value: '1' })
  log.add({ type: 'config', resourceType: 'topic', resourceName: 'a', name: 'retention.ms', value: '1' })
  log.add(change({ leader: -1, isr: [], elr: [2, 3], lastKnownElr: [2] }))
  return log
}

const kinds = ({ events }: HistoryResult): string[] => events.map(({ kind, offset }) => `${kind}@${offset}`)

function at(answer: HistoryResult, offset: number): PartitionEvent {
  const found = answer.events.find((event) => event.offset === offset)
  if (found === undefined) throw new Error(`no event at offset ${offset}`)
  return found
}

t.test('the partition history lists each leader and the reason for each change', (t) => {
  const history = failoverLog().request()
  t.strictSame(
    kinds(history),
    ['created@2', 'changed@3', 'changed@6', 'changed@7', 'configured@8', 'changed@10'],
    'unchanged ISRs and other topics are left out',
  )
  assertMatch(t, at(history, 2), {
    timestamp: 2000,
    partition: 0,
    leaderEpoch: 5,
    after: { leader: 1, isr: [1, 2, 3] },
  })
  assertMatch(t, at(history, 3), {
    leaderEpoch: 6,
    partitionEpoch: 1,
    reason: 'brokerFenced',
    because: 1,
    fencing: 'connectionLost',
    election: 'inSync',
    before: { leader: 1, isr: [1, 2, 3] },
    after: { leader: 2, isr: [2, 3], replicas: [1, 2, 3] },
  })
  assertMatch(t, at(history, 6), {
    leaderEpoch: 6,
    partitionEpoch: 3,
    reason: 'leaderAsked',
    because: 2,
    fencing: undefined,
    after: { isr: [2, 3, 1] },
  })
  assertMatch(
    t,
    at(history, 7),
    { leaderEpoch: 7, before: { leader: 2 }, after: { leader: 2 } },
    'the same leader in another epoch',
  )
  assertMatch(t, at(history, 8), { kind: 'configured', scope: 'topic', name: 'min.insync.replicas', value: '1' })
  assertMatch(t, at(history, 10), { leaderEpoch: 8, after: { leader: -1, isr: [], elr: [2, 3], lastKnownElr: [2] } })
  t.strictSame(history.leaderSince.get(0), { offset: 10, timestamp: 10_000 })
  t.strictSame(history.isrSince.get(0), { offset: 10, timestamp: 10_000 })
  assertMatch(t, history.brokers.get(1), { state: 'alive', reason: undefined, offset: 5 })
  t.strictSame(history.logStart, { offset: 0, timestamp: 0 })
  t.notOk(history.isCutOff)
  t.end()
})

t.test('the partition history derives epochs even where the earlier state is no longer in the metadata log', (t) => {
  const log = failoverLog()
  const history = log.request({}, 5)
  t.strictSame(kinds(history), ['changed@6', 'changed@7', 'configured@8', 'changed@10'])
  assertMatch(t, at(history, 6), {
    leaderEpoch: 6,
    partitionEpoch: 3,
    before: { leader: undefined, isr: undefined },
    after: { leader: undefined, isr: [2, 3, 1] },
  })
  assertMatch(t, at(history, 7), {
    leaderEpoch: 7,
    before: { leader: undefined },
    after: { leader: 2, isr: [2, 3, 1], replicas: undefined },
  })
  assertMatch(t, at(history, 10), { leaderEpoch: 8, before: { leader: 2 } })
  t.strictSame(history.logStart, { offset: 5, timestamp: 5000 })
  const nothing = log.request({}, 11)
  t.strictSame([nothing.events, nothing.logStart, nothing.leaderSince.size], [[], undefined, 0])
  t.end()
})

t.test('the partition history covers both a deleted topic and a recreated topic with the same name', (t) => {
  const log = failoverLog()
  log.add({ type: 'removeTopic', topicId: 'id-a' })
  t.strictSame(kinds(log.request()).slice(-2), ['changed@10', 'deleted@11'], 'a deleted topic has a history, too')
  log.add(...topic('a', 'id-again', 2))
  log.add(change({ topicId: 'id-again', partition: 1, leader: 3 }))
  t.strictSame(kinds(log.request()).slice(-4), ['deleted@11', 'created@12', 'created@12', 'changed@13'])
  t.strictSame(
    kinds(log.request({ partition: 1 })),
    ['deleted@11', 'created@12', 'changed@13'],
    'the new partition, and the deletion of the old topic',
  )
  // The old topic was created before the log start, so its name is unknown.
  t.strictSame(kinds(log.request({}, 5)), ['created@12', 'created@12', 'changed@13'])
  t.equal(log.request({ topic: 'none' }).events.length, 0)
  t.end()
})

t.test('queries are limited by time, offset and number of events', (t) => {
  const log = failoverLog()
  t.strictSame(kinds(log.request({ since: 7000 })), ['changed@7', 'configured@8', 'changed@10'])
  assertMatch(
    t,
    at(log.request({ since: 7000 }), 7),
    { leaderEpoch: 7, before: { isr: [2, 3, 1] } },
    'the earlier state is still known',
  )
  log.entries[3] = { ...(log.entries[3] as LogEntry), timestamp: -1 }
  t.strictSame(kinds(log.request({ since: 7000 }))[0], 'changed@3', 'its time is unknown')
  const all = log.request().events
  const pages: PartitionEvent[] = []
  for (let before: number | undefined; ;) {
    const page = log.request({ maxEvents: 2, before })
    t.ok(page.events.length <= 2)
    pages.unshift(...page.events)
    if (!page.isCutOff) break
    before = page.events[0]?.offset
  }
  t.strictSame(pages, all)
  const wide = new Log()
  wide.add({ type: 'noOp' })
  wide.add(...topic('a', 'id-a', 10))
  t.equal(
    wide.request({ maxEvents: 3 }).events.length,
    10,
    'entries are returned whole, so that the next query misses nothing',
  )
  t.end()
})

t.test('the partition history omits log entries that are newer than the metadata image', (t) => {
  const log = failoverLog()
  const history = new PartitionHistory(everything, log.images[6] as MetadataImage)
  for (const entry of log.entries) complete(history.add(entry))
  t.equal(complete(history.finish()).events.at(-1)?.offset, 6)
  t.end()
})

const fields = ['leader', 'replicas', 'isr', 'elr', 'lastKnownElr', 'addingReplicas', 'removingReplicas'] as const

/** Whether all known fields are correct. */
function agrees(known: PartitionState, real: PartitionState | undefined): boolean {
  return fields.every(
    (field) => known[field] === undefined || JSON.stringify(known[field]) === JSON.stringify(real?.[field]),
  )
}

t.test('histories of random logs agree with the replayed images, from any log start', (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  let checked = 0
  for (let round = 0; round < 30; round++) {
    const log = new Log()
    for (let i = 0; i < 150; i++) log.add(...randomGroup(log.image, random))
    for (const { name, topicId } of log.image.topicsById.values()) {
      const from = random.below(log.entries.length)
      for (const event of log.request({ topic: name }, from).events) {
        if (event.kind !== 'changed' || event.topicId !== topicId) continue
        const then = log.images[event.offset]?.topicsById.get(topicId)?.partitions[event.partition]
        const before = log.images[event.offset - 1]?.topicsById.get(topicId)?.partitions[event.partition]
        const what = `round ${round}, ${name}-${event.partition} at ${event.offset} of a log from ${from}`
        if (!agrees(event.after, then) || !agrees(event.before, before)) t.fail(what)
        if (event.leaderEpoch !== then?.leaderEpoch || event.partitionEpoch !== then.partitionEpoch)
          t.fail(`epochs: ${what}`)
        checked++
      }
    }
  }
  t.ok(checked > 50, `${checked} changes`)
  t.end()
})
