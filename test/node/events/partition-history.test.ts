/** The history of one topic's partitions, as it is selected from the events. */
import t from 'tap'
import { complete } from '../../../lib/common/steps.ts'
import {
  type HistoryResult,
  type PartitionEvent,
  PartitionHistory,
} from '../../../lib/node/events/partition-history.ts'
import { assertMatch } from '../../support/assertions.ts'
import { change, fenced, Log as EventLog, registered, topic } from './log.ts'

const everything = { topic: 'a', partition: undefined, since: -1, before: undefined, maxEvents: 1000 }

class Log extends EventLog {
  request(query = {}, events = this.events()): HistoryResult {
    const history = new PartitionHistory({ ...everything, ...query })
    complete(history.add(events))
    return history.finish(this.image.topicsByName.has(query.topic ?? 'a'))
  }
}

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
    fencing: null,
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
  assertMatch(t, history.brokers.get(1), { state: 'alive', reason: null, offset: 5 })
  t.strictSame(history.logStart, { offset: 0, timestamp: 0 })
  t.notOk(history.isCutOff)
  t.end()
})

t.test('after a gap, the history does not claim to know since when a state has lasted', (t) => {
  const log = failoverLog()
  const gap = { kind: 'gap', offset: 4, timestamp: -1, endOffset: 11 }
  const { logStart, leaderSince, isrSince, brokers } = log.request({}, [...log.events(0, 4), gap])
  t.strictSame([logStart, leaderSince.size, isrSince.size, brokers.size], [{ offset: 11, timestamp: -1 }, 0, 0, 0])
  t.equal(log.request({ before: 4 }, [...log.events(0, 4), gap]).logStart.offset, 0, 'the part before it is complete')
  const later = log.request({}, [{ ...gap, offset: 0, endOffset: 5 }, ...log.events(5)])
  t.strictSame(later.logStart, { offset: 5, timestamp: 5000 })
  assertMatch(t, at(later, 6), { leaderEpoch: 6, before: { leader: 2, isr: [2, 3] } }, 'each event is complete')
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
    ['configured@8', 'deleted@11', 'created@12', 'changed@13'],
    'the new partition, and the deletion of the old topic',
  )
  t.strictSame(kinds(log.request({}, log.events(10))), [
    'changed@10',
    'deleted@11',
    'created@12',
    'created@12',
    'changed@13',
  ])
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
  log.entries[3] = { ...log.entries[3], timestamp: -1 }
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
