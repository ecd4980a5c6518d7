/** Tests that the checker passes a correct history, and reports each planted anomaly with the lines that prove it. */
import t from 'tap'
import type { AnomalyKind } from '../../../lib/tools/chaos/core/anomaly.ts'
import { type ChaosEvent, encodeEvent, parseEvent, type ReadEvent } from '../../../lib/tools/chaos/core/events.ts'
import { byKind } from '../../../lib/tools/chaos/core/downtime.ts'
import { HistoryChecker } from '../../../lib/tools/chaos/core/history-checker.ts'
import { SeededRandom } from '../../../lib/tools/chaos/core/seeded-random.ts'
import { Recorder } from '../../../lib/tools/chaos/recorder.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { assertMatch } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { ended, goodWorld, check, readEvent, type Stored, type World } from './history.ts'

const seed = chooseSeed()
const again = `SEED=${seed}`
const tries = 60

/** Picks a random acknowledged record, excluding the last two. */
function acknowledged(world: World, random: SeededRandom) {
  const partition = [0, 1, 2].find((each) => (world.logs[each]?.length ?? 0) > 10) ?? 0
  const log = world.logs[partition] as Stored[]
  const failed = new Set(
    world.events.flatMap((event) =>
      event.e === 'failed' && event.partition === partition ? [`${event.producer} ${event.seq}`] : [],
    ),
  )
  const sure = log.flatMap((record, offset) =>
    isCertain(world, partition, record) && !failed.has(`${record.producer} ${record.seq}`) ? [offset] : [],
  )
  return { partition, log, offset: random.pick(sure.slice(0, -2)) }
}

function isCertain(world: World, partition: number, { producer, seq }: Stored): boolean {
  return world.events.some(
    (event) =>
      event.e === 'acked' &&
      event.partition === partition &&
      event.producer === producer &&
      seq >= event.seq &&
      seq < event.seq + event.count,
  )
}

/** Each entry plants one anomaly in a correct history. */
const plants: Readonly<
  Record<
    string,
    { readonly finds: AnomalyKind; readonly spoil: (world: World, random: SeededRandom) => readonly ChaosEvent[] }
  >
> = {
  'detects a lost acknowledged record when later records shift to lower offsets': {
    finds: 'lost',
    spoil: (world, random) => {
      const { log, offset } = acknowledged(world, random)
      log.splice(offset, 1)
      return ended(world)
    },
  },
  'detects a truncation that removes acknowledged records': {
    finds: 'lost',
    spoil: (world, random) => {
      const { log, offset } = acknowledged(world, random)
      log.length = offset
      return ended(world)
    },
  },
  'detects a log start offset that has moved past acknowledged records': {
    finds: 'lost',
    spoil: (world, random) => {
      const { partition, log, offset } = acknowledged(world, random)
      world.events.push(readEvent(world, 'follow', partition, 0, log.length))
      const ends = world.logs.map(({ length }, at) => [at === partition ? offset + 1 : 0, length] as const)
      return ended(world, { ends })
    },
  },
  'detects a log that ends below records that readers have received': {
    finds: 'shrunk',
    spoil: (world, random) => {
      const { partition, log, offset } = acknowledged(world, random)
      world.events.push(readEvent(world, 'follow', partition, 0, log.length))
      log.length = offset
      return ended(world)
    },
  },
  'detects a record that is stored twice': {
    finds: 'doubled',
    spoil: (world, random) => {
      const { log, offset } = acknowledged(world, random)
      log.push(log[offset] as Stored)
      return ended(world)
    },
  },
  'detects two swapped records from the same producer': {
    finds: 'reordered',
    spoil: (world, random) => {
      for (;;) {
        const { partition, log, offset } = acknowledged(world, random)
        const { producer } = log[offset] as Stored
        const other = log.findIndex(
          (record, at) => at !== offset && record.producer === producer && isCertain(world, partition, record),
        )
        // The producer may have no other record in this partition.
        if (other < 0) continue
        const moved = log[offset] as Stored
        log[offset] = log[other] as Stored
        log[other] = moved
        return ended(world)
      }
    },
  },
  'detects an offset whose record changed after it was read': {
    finds: 'changed',
    spoil: (world, random) => {
      const { partition, log, offset } = acknowledged(world, random)
      world.events.push(readEvent(world, 'follow', partition, offset, offset + 1, log.length))
      log.splice(offset, 1)
      return ended(world)
    },
  },
  'detects an acknowledgement with the wrong offset': {
    finds: 'misplaced',
    spoil: (world) => {
      const at = world.events.findIndex((event) => event.e === 'acked' && event.offset >= 0)
      const event = world.events[at]
      if (event?.e === 'acked') world.events[at] = { ...event, offset: event.offset + 1 }
      return ended(world)
    },
  },
  'detects a record that was never sent': {
    finds: 'foreign',
    spoil: (world) => {
      world.logs[1]?.push({ producer: 1, seq: 100_000 })
      return ended(world)
    },
  },
  'detects a record with a corrupt value': {
    finds: 'foreign',
    spoil: (world) => {
      world.logs[1]?.push({ producer: -1, seq: 0 })
      return ended(world)
    },
  },
  'detects a record that was permanently rejected but is stored': {
    finds: 'foreign',
    spoil: (world, random) => {
      const { partition, log, offset } = acknowledged(world, random)
      const { producer, seq } = log[offset] as Stored
      world.events.push({
        e: 'failed',
        t: world.now,
        producer,
        partition,
        seq,
        count: 1,
        error: 'INVALID_RECORD',
        certain: true,
      })
      return ended(world)
    },
  },
  'detects a gap in the offsets that a reader received': {
    finds: 'gap',
    spoil: (world, random) => {
      const { partition, log, offset } = acknowledged(world, random)
      const whole = readEvent(world, 'follow', partition, offset, offset + 2, log.length) as ReadEvent
      const alone = readEvent(world, 'follow', partition, offset + 1, offset + 2, log.length) as ReadEvent
      world.events.push({ ...whole, runs: alone.runs })
      return ended(world)
    },
  },
  'detects a final read that stops before the end of the log': {
    finds: 'gap',
    spoil: (world) => {
      const events = ended(world)
      return events.filter((event) => !(event.e === 'read' && event.reader === 'final' && event.partition === 0))
    },
  },
  'detects a high watermark that decreases within a leader epoch': {
    finds: 'back',
    spoil: (world) => {
      const { now } = world
      const mark = { e: 'mark', broker: 2, partition: 0, epoch: 900 } as const
      const end = world.logs[0]?.length ?? 0
      world.events.push(
        { ...mark, asked: now, t: now + 1, highWatermark: end },
        { ...mark, asked: now + 2, t: now + 3, highWatermark: end - 1 },
      )
      return ended(world)
    },
  },
  'detects a new leader that reports a lower high watermark': {
    finds: 'back',
    spoil: (world) => {
      const { now } = world
      const end = world.logs[0]?.length ?? 0
      const mark = { e: 'mark', broker: 2, partition: 0 } as const
      world.events.push(
        { ...mark, epoch: 900, asked: now, t: now + 1, highWatermark: end },
        { ...mark, epoch: 901, asked: now + 2, t: now + 3, highWatermark: end - 1 },
      )
      return ended(world)
    },
  },
  'detects records that are served above the high watermark': {
    finds: 'exposed',
    spoil: (world, random) => {
      const { partition, offset } = acknowledged(world, random)
      world.events.push(readEvent(world, 'follow', partition, offset, offset + 1, offset))
      return ended(world)
    },
  },
  'detects two leaders in one epoch': {
    finds: 'leaders',
    spoil: (world) => {
      for (const leader of [1, 2])
        world.events.push({ e: 'view', t: world.now, broker: leader, partition: 0, leader, epoch: 900, isr: [1, 2] })
      return ended(world)
    },
  },
  'detects that the brokers lost a producer sequence number': {
    finds: 'sequence',
    spoil: (world) => {
      const run = { t: world.now, producer: 0, partition: 0, seq: 100_000, count: 1 }
      world.events.push(
        { e: 'sent', ...run },
        { e: 'failed', ...run, error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', certain: false },
      )
      return ended(world)
    },
  },
}

t.test('reports no anomaly for a correct history', (t) => {
  const sums = { acknowledged: 0, unknown: 0, read: 0, kept: 0 }
  for (let i = 0; i < tries; i++) {
    const verdict = check(ended(goodWorld(seed + i)))
    if (verdict.result !== 'passed')
      throw new Error(`seed ${seed + i} (${again}): ${JSON.stringify(verdict.anomalies)}`)
    for (const what of Object.keys(sums) as (keyof typeof sums)[]) sums[what] += verdict.records[what]
  }
  t.comment(`${tries} histories from seed ${seed}: ${JSON.stringify(sums)}`)
  t.ok(sums.unknown > 0 && sums.read > sums.kept, 'some outcomes are unknown, and readers have read everything')
  t.ok(
    sums.kept > sums.acknowledged && sums.kept < sums.acknowledged + sums.unknown,
    'some records with an unknown outcome are stored, and some are not',
  )
  t.end()
})

t.test('a pause in acknowledgements is an anomaly only above the limit of the run', async (t) => {
  const [begun, ...events] = goodWorld(1).events
  const [half] = events.slice(events.length / 2).filter(({ e }) => e === 'acked')
  const paused = events.map((event) => (event.t >= half.t ? { ...event, t: event.t + 60_000 } : event))
  const kindsWith = (maxOutageMs) => [
    ...new Set(check([{ ...begun, maxOutageMs }, ...paused]).anomalies.map(({ kind }) => kind)),
  ]
  t.strictSame([kindsWith(undefined), kindsWith(120_000), kindsWith(59_000)], [[], [], ['outage']])
})

for (const [title, { finds, spoil }] of Object.entries(plants)) {
  t.test(title, (t) => {
    const shown = new Set<string>()
    for (let i = 0; i < tries; i++) {
      const events = spoil(goodWorld(seed + i), new SeededRandom(seed + i))
      const { result, anomalies } = check(events)
      const found = anomalies.find(({ kind }) => kind === finds)
      if (result !== 'failed' || found === undefined)
        throw new Error(`seed ${seed + i} (${again}): "${finds}" was not found, but ${JSON.stringify(anomalies)}`)
      if (found.lines.length === 0 || found.lines.some((line) => line < 1 || line > events.length))
        throw new Error(`lines ${String(found.lines)} of ${events.length} (${again})`)
      shown.add(found.lines.join())
    }
    t.ok(shown.size > 5, `found in ${tries} histories from seed ${seed}, at ${shown.size} places`)
    t.end()
  })
}

t.test('events round-trip through encoding and parsing, and invalid lines are rejected', (t) => {
  const events = ended(goodWorld(seed))
  const parsed = events.map((event) => parseEvent(encodeEvent(event)))
  t.strictSame(parsed, events, again)
  for (const line of [
    '',
    '{',
    '[]',
    'null',
    '{"e":"nothing"}',
    '{"e":"constructor"}',
    '{"e":"acked","t":1}',
    '{"e":"sent","t":1,"producer":0,"partition":0,"seq":1e15,"count":1}',
  ]) {
    t.equal(parseEvent(line), undefined, line)
  }
  t.end()
})

t.test('rereading an offset range yields the same digest, and a different digest is an anomaly', (t) => {
  const world = goodWorld(seed)
  const length = world.logs[0]?.length ?? 0
  const checker = new HistoryChecker()
  let line = 0
  for (const event of ended(world)) checker.add(event, ++line)
  const whole = readEvent(world, 'replay', 0, 0, length) as ReadEvent
  const digest = checker.digestOf(0, 0, length, whole.runs)
  t.type(digest, 'number', again)
  const [first, ...rest] = whole.runs
  t.equal(
    checker.digestOf(0, 0, length, [[first?.[0] ?? 0, 7, 7, first?.[3] ?? 1], ...rest]),
    undefined,
    'other records',
  )
  t.equal(checker.digestOf(0, 0, length, rest), undefined, 'some are missing')
  t.equal(checker.digestOf(0, length, length + 1, [[length, 0, 0, 1]]), undefined, 'not read before')
  const same = {
    e: 'same',
    t: 1,
    reader: 'replay',
    partition: 0,
    from: 0,
    next: length,
    highWatermark: length,
  } as const
  checker.add({ ...same, digest: digest ?? 0 }, ++line)
  t.equal(checker.anomalyCount, 0)
  checker.add({ ...same, digest: (digest ?? 0) ^ 1 }, ++line)
  t.strictSame(
    checker.verdict().anomalies.map(({ kind }) => kind),
    ['changed'],
  )
  t.end()
})

t.test('a history file that omits repeated reads to save space still passes when it is checked again', (t) => {
  const lines: string[] = []
  const recorder = new Recorder(systemClock, (line) => void lines.push(line), new HistoryChecker(), 0)
  const events = ended(goodWorld(seed))
  for (const event of events) {
    if (event.e === 'read') recorder.read(event)
    else recorder.add(event)
  }
  t.ok(lines.length < events.length)
  t.equal(recorder.checker.verdict().result, 'passed', again)
  t.equal(check(lines.flatMap((line) => parseEvent(line) ?? [])).result, 'passed', again)
  t.end()
})

t.test('reports consecutive records with the same problem as one anomaly', (t) => {
  const world = goodWorld(seed)
  const log = world.logs[0] as Stored[]
  const begin = log.length
  world.events.push(
    { e: 'sent', t: world.now, producer: 5, partition: 0, seq: 0, count: 20 },
    { e: 'acked', t: world.now, producer: 5, partition: 0, seq: 0, count: 20, offset: begin },
  )
  const { anomalies, anomalyCount } = check(ended(world))
  t.equal(anomalyCount, 1, again)
  assertMatch(t, anomalies, [
    {
      kind: 'lost',
      partition: 0,
      count: 20,
      what: `partition 0: 20 records, 0 to 19 of producer 5; the first was acknowledged at offset ${begin}, but is missing at the end`,
    },
  ])
  t.end()
})

t.test('before the final read, a record counts as lost once another one is read at its offset', async (t) => {
  const checker = new HistoryChecker()
  const records = { t: 0, producer: 0, partition: 0, seq: 0, count: 5 }
  const read = (from, seq, count) => ({
    e: 'read',
    t: 1,
    reader: 'a',
    partition: 0,
    from,
    next: from + count,
    highWatermark: 9,
    runs: [[from, 0, seq, count]],
  })
  const events = [goodWorld(1).events[0], { e: 'sent', ...records }, { e: 'acked', ...records, count: 3, offset: 0 }]
  const counts = [...events, read(0, 0, 2), read(1, 3, 2)].map(
    (event, line) => (checker.add(event, line), checker.countOverwritten()),
  )
  t.strictSame(counts, [0, 0, 0, 0, 2])
})

t.test('attributes downtime to the fault that caused it', (t) => {
  const events: ChaosEvent[] = []
  const ack = (at: number, partition: number): void =>
    void events.push({ e: 'acked', t: at, producer: 0, partition, seq: events.length, count: 1, offset: -1 })
  for (const at of [0, 990, 1700, 2000, 4000, 6000, 6100, 9000, 14_000]) ack(at, 0)
  for (let at = 0; at <= 14_000; at += 100) ack(at, 1)
  events.sort((a, b) => (a.e === 'acked' && b.e === 'acked' ? a.t - b.t : 0))
  const fault = { e: 'fault', nodes: [1], what: '' } as const
  events.push(
    { ...fault, t: 1000, id: 1, kind: 'kill' },
    { e: 'healed', t: 1500, id: 1 },
    { ...fault, t: 6050, id: 2, kind: 'kill' },
    { e: 'healed', t: 6060, id: 2 },
  )
  const { faults, longestMs } = check(events)
  assertMatch(
    t,
    faults,
    [
      { id: 1, unwritableMs: 2000 },
      { id: 2, unwritableMs: 5000 },
    ],
    'up to the next fault, or for some time after the last one',
  )
  t.equal(longestMs, 5000)
  assertMatch(t, byKind(faults), [{ kind: 'kill', count: 2, medianMs: 2000, worstMs: 5000 }])
  t.end()
})

t.test('records above the reported high watermark are an anomaly only for Samsa brokers', (t) => {
  const world = goodWorld(seed)
  world.events.push(readEvent(world, 'follow', 0, 0, 2, 1))
  const events = ended(world)
  assertMatch(t, check(events).anomalies, [{ kind: 'exposed' }], again)
  const ofPeer = events.map((event) => (event.e === 'begun' ? { ...event, isPeer: true } : event))
  t.equal(check(ofPeer).anomalyCount, 0, again)
  t.end()
})

t.test('records that are stored during the final read of an unsettled run are not a shrunk log', async (t) => {
  const world = goodWorld(1)
  const time = world.now + 1
  const highWatermark = world.logs[0].length + 5
  const mark = { e: 'mark', t: time, asked: time, broker: 1, partition: 0, epoch: 1000, highWatermark }
  const unsettled = { e: 'unsettled', t: time }
  const anomaliesAfter = (...events) =>
    check(ended({ ...world, events: [...world.events, ...events] })).anomalies.map(({ kind }) => kind)
  t.strictSame(anomaliesAfter(unsettled, mark), [])
  t.strictSame(anomaliesAfter(mark, unsettled), ['shrunk'], 'earlier observations still count')
  t.strictSame(anomaliesAfter(mark), ['shrunk'])
})
