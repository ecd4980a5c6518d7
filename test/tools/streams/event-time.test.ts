/** Tests that results depend on the records, and not on when they are processed. */
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { MemoryState } from '../../../lib/tools/streams/core/memory-state.ts'
import { lastBucket } from '../../../lib/tools/streams/core/types.ts'
import { WarningLog } from '../../../lib/tools/streams/core/warnings.ts'
import { type Program, program, type ProgramOptions, type Stream } from '../../../lib/tools/streams/program.ts'
import { type Trial, trial } from '../../../lib/tools/streams/trial.ts'
import { assertMatch } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { drivenTask } from './driven-task.ts'

type Build = (input: Stream<string>, streams: Program) => Stream<unknown>

function programOf(build: Build, options: ProgramOptions = {}): Program {
  const streams = program('test', options)
  build(streams.stream('in', text), streams).to('out', json())
  return streams
}

const values = (run: Trial, topic = 'out'): unknown[] => run.read(topic).map(({ value }) => value)
const pair = (a: string, b: string | undefined): string => `${a}+${b ?? ''}`
const rekeyed = (input: Stream<string>): Stream<string> => input.keyBy('k', (_, { key }) => `${key}!`)
const updates = {
  tumbling: (input) => input.window({ every: '1m' }).count().updates(),
  hopping: (input) => input.window({ every: '1m', size: '3m' }).count().updates(),
  session: (input) => input.window({ gap: '1m' }).count().updates(),
  join: (input, streams) => input.join(streams.stream('other', text), '1m', pair),
  table: (input, streams) => input.leftJoin(streams.table('other', text, { lookAhead: false }), pair),
  repartitionedTable: (input, streams) =>
    input.leftJoin(streams.table('other', text, { lookAhead: false, repartition: true }), pair),
} satisfies Record<string, Build>
const finals = {
  final: (input) => input.window({ every: '1m' }).count().final(),
  finalSession: (input) => input.window({ gap: '1m' }).count().final(),
  chained: (input) =>
    input
      .window({ every: '1m' })
      .count()
      .final()
      .keyBy('all', () => '')
      .window({ every: '2m' })
      .count()
      .final(),
  leftJoin: (input, streams) => input.leftJoin(streams.stream('other', text), '1m', pair),
  every: (input) => input.count().every('5m'),
} satisfies Record<string, Build>

t.test('pauses and crashes give the result of a replay', (t) => {
  for (const seed of range(rounds(2)).map((round) => chooseSeed() + round))
    for (const [name, build] of Object.entries<Build>({ ...updates, ...finals })) {
      const random = seeded(seed)
      const streams = programOf(
        (input, all) => build(seed % 2 === 0 ? input : input.keyBy('k', (_, { key }) => `${key}`), all),
        { strict: name in finals },
      )
      const topics = /join|table/i.test(name) ? ['in', 'other'] : ['in']
      const [paused, replayed] = [trial(streams), trial(streams)]
      let at = 1e9
      for (const number of range(40)) {
        const [topic, key] = [random.pick(topics), random.pick(['a', 'b', 'c', 'd'])]
        at += 1 + random.below(40_000)
        for (const run of [paused, replayed]) run.send(topic, `${number}`, { key, at })
        if (random.below(5) === 0) paused.crash()
        if (random.below(4) === 0) paused.advance('1h')
      }
      const [actual, expected] = [paused, replayed].map((run) => {
        run.advance('1h')
        return run
          .read<unknown>('out')
          .map(({ key, value, time }) => `${key} ${String(value)} ${time}`)
          .sort()
      })
      t.strictSame(
        { actual, late: paused.late, isEmpty: actual?.length === 0 },
        { actual: expected, late: 0, isEmpty: false },
        `${name}: ${repeatRoundCommand(seed)}`,
      )
    }
  t.end()
})

t.test('idleness advances from the last record, and emits each final result once', (t) => {
  for (const [build, result] of [
    [finals.final, 1],
    [finals.finalSession, 1],
    [finals.leftJoin, 'x+'],
  ] as const) {
    const run = trial(programOf((input, streams) => build(rekeyed(input), streams)))
    run.send('in', 'x', { key: 'a', at: 0 })
    run.advance('1m')
    t.strictSame(values(run), [], 'old records do not jump to the wall clock')
    run.advance('1h')
    t.strictSame(values(run), [result])
    run.crash()
    run.send('in', 'x', { key: 'a', at: 600_000 })
    run.advance('1h')
    t.strictSame([values(run), run.late], [[result, result], 0], 'a backlog is not late')
  }
  t.end()
})

t.test('a record whose final result was emitted during a pause is reported, with strict mode as the remedy', (t) => {
  for (const build of [finals.final, finals.finalSession]) {
    const run = trial(programOf(build))
    for (const value of ['x', 'y']) {
      run.send('in', value, { key: 'a', at: '12:00' })
      run.advance('1h')
    }
    t.strictSame([values(run), run.late], [[1], 1])
    assertMatch(t, run.warnings, [/1 record missed a final result .*offset 1 of in.*strict: true/])
  }
  t.end()
})

t.test('in strict mode, a quiet partition does not hold back a busy one, and the last window stays open', (t) => {
  const run = trial(programOf((input) => finals.final(rekeyed(input)), { strict: true }))
  run.send('in', 'x', { key: 'a', at: '12:00', partition: 0 })
  for (const at of ['12:00', '12:02', '12:04']) run.send('in', 'x', { key: 'a', at, partition: 1 })
  t.strictSame(values(run), [2, 1])
  run.advance('1d')
  t.strictSame(values(run), [2, 1])
  t.end()
})

t.test('the final result of a quiet partition is not late for the next window', (t) => {
  const run = trial(programOf(finals.chained))
  run.send('in', 'x', { key: 'a', at: 0, partition: 0 })
  run.send('in', 'x', { key: 'b', at: 1e9, partition: 1 })
  for (const pause of ['20s', '1h'] as const) run.advance(pause)
  t.strictSame([values(run), run.late], [[1, 1], 0])
  t.end()
})

t.test('the partition of a backlog that is read first does not make the others late', (t) => {
  const { send, results } = drivenTask(programOf((input) => finals.final(rekeyed(input))))
  const topic = 'test-k-repartition'
  const mark = (marker: string): void => send(topic, '', null, 0, marker)
  const hour = (3_600_000).toString(36)
  for (const marker of ['0 - 60000', '1 - 60000']) mark(marker)
  send(topic, 'a', '"x"', 0)
  for (const marker of [`0 ${hour}`, '1 - 70000', '1 - 74000']) mark(marker)
  send(topic, 'a', '"x"', 0)
  mark(`1 ${hour}`)
  t.strictSame(results, ['2'])
  t.end()
})

t.test('a join emits an unmatched record when its grace period ends, and keeps late records in a topic', (t) => {
  const window = { within: '1h', grace: '5m', late: 'late' } as const
  const run = trial(
    programOf((input, streams) => input.leftJoin(streams.stream('other', text), window, pair)),
    { partitions: 1 },
  )
  const send = (topic: string, key: string, at: string): unknown[] => {
    run.send(topic, key, { key, at })
    return values(run)
  }
  send('in', 'a', '12:00')
  t.strictSame([send('other', 'b', '13:05'), send('other', 'b', '13:05:01')], [[], ['a+']])
  send('other', 'c', '11:00:02')
  send('other', 'd', '11:00:01')
  t.strictSame(values(run, 'late'), ['d'])
  assertMatch(t, run.warnings, [
    /1 record arrived too late for "in-other-join" \(offset 3 of other\/0, .*"grace".*topic "late"/,
  ])
  t.end()
})

t.test('a longer grace period, which the warning advises, does not emit results again', (t) => {
  const builds: readonly ((grace: '1s' | '1h') => Build)[] = [
    (grace) => (input) => input.window({ every: '1m', grace }).count().final(),
    (grace) => (input, streams) => input.leftJoin(streams.stream('other', text), { within: '1m', grace }, () => 1),
  ]
  for (const [index, build] of builds.entries()) {
    const first = drivenTask(programOf(build('1s')))
    for (const time of [0, 70_000]) first.send('in', 'a', 'x', time)
    const second = drivenTask(programOf(build('1h')), first.committed)
    for (const time of index === 0 ? [0, 1e8] : [1e8]) second.send('in', 'a', 'x', time)
    t.strictSame([first.results, second.results], [['1'], ['1']])
  }
  t.end()
})

t.test('a replay through keyBy joins each record with the row of its time', (t) => {
  const run = trial(
    programOf((input, streams) => input.keyBy('k', () => 'EUR').join(streams.table('rates', text), pair)),
  )
  for (const n of range(600)) {
    run.send('rates', `${n}`, { key: 'EUR', at: n * 60_000 })
    run.send('in', `${n}`, { at: n * 60_000 + (n % 2) })
  }
  t.strictSame(
    values(run).sort(),
    range(600)
      .map((n) => `${n}+${n}`)
      .sort(),
  )
  t.end()
})

t.test('row versions are kept for the length of the history', (t) => {
  const { send, results } = drivenTask(programOf(updates.table))
  for (const minute of range(400)) {
    send('other', 'a', `${minute}`, minute * 60_000)
    send('in', 'b', 'now', minute * 60_000)
    if (minute >= 60) send('in', 'a', 'old', (minute - 60) * 60_000)
  }
  t.strictSame(
    results.filter((result) => result.includes('old')),
    range(340).map((minute) => `"old+${minute}"`),
  )
  t.end()
})

t.test('the state of every operator expires', (t) => {
  const stores = { tumbling: 'in-count', session: 'in-count', join: 'in-other-join', table: 'other.versions' }
  for (const [name, store] of Object.entries(stores)) {
    const { send, committed } = drivenTask(programOf(updates[name as keyof typeof stores]))
    const hasOld = (): boolean => committed.state.range(store, 0, lastBucket).some(({ key }) => key.endsWith('old'))
    const sendAll = (key: string, time: number): void => {
      for (const topic of store === 'in-count' ? ['in'] : ['in', 'other']) send(topic, key, 'x'.repeat(300), time)
    }
    for (const time of range(10)) sendAll('old', time)
    const before = hasOld()
    for (const time of [1e7, 2e7]) sendAll('new', time)
    t.strictSame([before, hasOld()], [true, false], name)
  }
  t.end()
})

t.test('a table from another partitioner is reported, and the advised option joins every record', (t) => {
  const run = (repartition: boolean, streamPartitioner: 'same' | 'murmur2'): Trial => {
    const started = trial(programOf((input, streams) => input.join(streams.table('rows', text, { repartition }), pair)))
    for (const n of range(150)) started.send('rows', 'row', { key: `${n}`, partition: n % 3 })
    started.send('rows', null, { key: '0', partition: 0 })
    for (const n of range(150))
      started.send('in', 'x', { key: `${n}`, ...(streamPartitioner === 'same' && { partition: n % 3 }) })
    return started
  }
  const outcomes = [run(false, 'murmur2'), run(false, 'same'), run(true, 'murmur2'), run(true, 'same')].map(
    (started) => [values(started).length === 149, started.warnings.join().includes('repartition: true')],
  )
  t.strictSame(outcomes, [
    [false, true],
    [true, false],
    [true, false],
    [true, false],
  ])
  t.end()
})

t.test('a warning appears immediately, and its repetitions are added up', (t) => {
  const log = new WarningLog()
  const add = (offset: number, now: number): readonly string[] => {
    log.add([
      { summary: 'dropped', remedy: 'Fix.', count: 1, behindMs: 0, first: { topic: 't', partition: 0, offset } },
    ])
    return log.due(now)
  }
  t.strictSame(
    [add(1, 0), add(2, 1), add(3, Infinity)],
    [
      ['Warning: 1 record dropped (offset 1 of t/0). Fix.'],
      [],
      ['Warning: 2 records dropped (first: offset 2 of t/0). Fix.'],
    ],
  )
  t.end()
})

t.test('state and times in the formats of version 0.6 continue', (t) => {
  const state = new MemoryState()
  state.put('k-count', 120_000, 'a', '5')
  const topic = 'test-k-repartition'
  // "+" stands for an upstream task without records.
  const positions = [{ topic, partition: 0, nextOffset: 9, metadata: `${(100_000).toString(36)} +` }]
  const windows = drivenTask(
    programOf((input) => updates.tumbling(rekeyed(input))),
    { state, positions },
  )
  for (const time of [0, 100_000]) windows.send(topic, 'a', '"x"', time)
  t.strictSame(windows.results, ['6'], 'the closed window stays closed, and the open one continues')

  for (const [bucket, key, time] of [
    [1, 'a', 0],
    [2, 'b', 90_000],
  ] as const)
    state.put(
      'in-other-join',
      bucket,
      `0.${key}`,
      `{"index":0,"waiting":[{"time":${time},"value":"${key}","isMatched":false}]}`,
    )
  const metadata = (100_000).toString(36)
  const join = drivenTask(programOf(finals.leftJoin), {
    state,
    positions: [{ topic: 'in', partition: 0, nextOffset: 9, metadata }],
  })
  for (const time of [100_000, 1e7]) join.send('other', 'b', 'paid', time)
  t.strictSame(join.results, ['"a+"', '"b+paid"'], 'an overdue unmatched record is emitted')
  t.end()
})
