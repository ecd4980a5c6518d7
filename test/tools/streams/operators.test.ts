/** Tests each operator on its own through the public API. */
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { keyBytes, keyText } from '../../../lib/common/key-text.ts'
import { program, type ProgramOptions, type Program } from '../../../lib/tools/streams/program.ts'
import { type Trial, trial, type TrialOptions } from '../../../lib/tools/streams/trial.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { range } from '../../support/range.ts'

interface Order {
  readonly id: number
  readonly customer: string
}

/** Builds a program and starts it in a trial. */
function start(build: (streams: Program) => void, options: ProgramOptions & TrialOptions = {}): Trial {
  const streams = program('test', options)
  build(streams)
  return trial(streams, options)
}

const values = (run: Trial, topic = 'out'): unknown[] => run.read(topic).map(({ value }) => value)

t.test('filter, map, flatMap and merge preserve the key and timestamp', (t) => {
  const run = start((streams) => {
    const words = streams.stream('in', text).flatMap((line) => line.split(' '))
    const long = words.filter((word, { key }) => word.length > 3 && key === 'k')
    long.merge(words.map((word) => word.toUpperCase())).to('out', text)
  })
  run.send('in', 'some words or', { key: 'k', at: '12:00' })
  t.strictSame(values(run).sort(), ['OR', 'SOME', 'WORDS', 'some', 'words'])
  assertMatch(t, run.read('out')[0], { key: 'k', time: Date.parse('2026-01-01T12:00:00Z') })
  t.end()
})

t.test('keeps binary keys distinct and unchanged', (t) => {
  const run = start((streams) => {
    const words = streams.stream('in', text)
    words.to('out', text)
    words.count().to('counts', json())
  })
  const keys = ['\uDC80\0', '\uDC81\0', 'é', '\uFFFD', '']
  for (const key of [...keys, ...keys]) run.send('in', 'x', { key })
  t.strictSame(new Set(run.read('out').map(({ key }) => key)), new Set(keys))
  t.strictSame(values(run, 'counts').sort(), [...keys.map(() => 1), ...keys.map(() => 2)])
  t.strictSame(keyBytes(keyText(Buffer.from('ff00c3a9', 'hex'))).toString('hex'), 'ff00c3a9')
  t.end()
})

t.test('rejects only the record whose timestamp is too far in the future', (t) => {
  const run = start(
    (streams) => void streams.stream('in', text).window({ every: '1m' }).count().final().to('out', json()),
    { errors: { topic: 'errors' } },
  )
  const time = Date.parse('2026-01-01T12:00:00Z')
  run.send('in', 'a', { key: 'k', at: time })
  run.send('in', 'in nanoseconds', { key: 'k', at: time * 1e6 })
  t.strictSame(values(run), [1])
  t.strictSame(values(run, 'errors'), ['in nanoseconds'])
  t.end()
})

t.test('counts a key separately in each partition unless keyBy is used', (t) => {
  const lines = (isKeyed: boolean): Trial =>
    start((streams) => {
      const words = streams.stream('lines', text)
      const counts = isKeyed ? words.keyBy('word', (word) => word).count() : words.count()
      counts.to('out', json())
    })
  const [right, wrong] = [lines(true), lines(false)]
  for (const run of [right, wrong])
    for (const partition of [0, 1, 2]) run.send('lines', 'word', { key: 'a', partition })
  t.strictSame(values(right), [1, 2, 3])
  t.strictSame(values(wrong), [1, 1, 1], 'a trial exposes the missing keyBy')
  t.end()
})

t.test('updates() receives the previous value even if the aggregate is mutated in place', (t) => {
  const run = start((streams) => {
    const sums = streams.stream('in', json<number>()).aggregate(
      () => ({ sum: 0 }),
      (total, value) => {
        total.sum += value
        return total
      },
    )
    sums.updates((now, before) => now.sum > 5 && (before?.sum ?? 0) <= 5).to('out', json())
  })
  for (const value of [3, 3, 3]) run.send('in', value, { key: 'a' })
  t.strictSame(values(run), [{ sum: 6 }])
  t.end()
})

t.test('joins records with the current table rows while rows are updated and deleted', (t) => {
  const run = start((streams) => {
    const names = streams.table('customers', text)
    const orders = streams.stream('orders', json<Order>()).keyBy('customer', ({ customer }) => customer)
    orders.join(names, ({ id }, name) => `${id} ${name}`).to('out', text)
    orders.leftJoin(names, ({ id }, name) => `${id} ${name ?? '?'}`).to('left', text)
    names.updates().to('names', text)
    names.to('copy', text)
  })
  const order = (id: number): void => run.send('orders', { id, customer: 'a' }, { partition: id % 3 })
  order(1)
  run.advance('1s')
  run.send('customers', 'Ann', { key: 'a' })
  order(2)
  run.advance('1s')
  run.send('customers', null, { key: 'a' })
  order(3)
  t.strictSame(values(run), ['2 Ann'])
  t.strictSame(values(run, 'left').sort(), ['1 ?', '2 Ann', '3 ?'])
  t.strictSame(values(run, 'names'), ['Ann'])
  t.strictSame(values(run, 'copy'), ['Ann', null])
  t.end()
})

t.test('joins topics that have different partition counts', (t) => {
  const build = (streams: Program): void => {
    const names = streams.table('customers', text)
    streams
      .stream('orders', text)
      .join(names, (order, name) => `${order} ${name}`)
      .to('out', text)
  }
  const run = start(build, { partitions: { orders: 5, customers: 2 } })
  for (const key of ['a', 'b', 'c', 'd', 'e']) {
    run.send('customers', key.toUpperCase(), { key })
    run.send('orders', key, { key })
  }
  t.strictSame(values(run).sort(), ['a A', 'b B', 'c C', 'd D', 'e E'])
  t.end()
})

t.test('joins a stream with an aggregate of itself', (t) => {
  const run = start((streams) => {
    const orders = streams.stream('orders', text)
    const counts = orders.keyBy('all', (_, { key }) => key ?? '').count()
    orders.leftJoin(counts, (order, count) => `${order} ${count === undefined ? 'none' : 'some'}`).to('out', text)
    counts.updates().window({ every: '1m' }).count().final().to('closed', json())
  })
  run.send('orders', 'x', { key: 'a' })
  t.equal(values(run).length, 1)
  run.advance('2m')
  t.strictSame(values(run, 'closed'), [1], 'stream time still advances')
  t.end()
})

t.test('finds all join matches for a key that has many buffered records', (t) => {
  const run = start((streams) => {
    const orders = streams.stream('orders', json<number>())
    orders.leftJoin(streams.stream('views', json<number>()), '1m', (order, view) => [order, view]).to('out', json())
  })
  const numbers = range(170)
  for (const number of numbers) run.send('orders', number, { key: 'a.b' })
  run.send('views', 1, { key: 'a.b' })
  run.send('orders', 170, { key: 'a.c' })
  run.advance('10m')
  t.strictSame(values(run), [...numbers.map((number) => [number, 1]), [170, null]])
  t.end()
})

t.test('every("1h") emits a table row each hour until the row is deleted', (t) => {
  const run = start((streams) => {
    streams
      .stream('sensors', json<boolean>())
      .aggregate(
        () => 0,
        (readings, isUp) => (isUp ? undefined : readings + 1),
      )
      .every('1h')
      .map((readings, { key, time }) => `${key} ${readings} ${new Date(time).toISOString().slice(11, 19)}`)
      .to('out', text)
  })
  const send = (isUp: boolean, at: string, key = 'a'): void => run.send('sensors', isUp, { key, at })
  send(false, '12:00:10')
  send(false, '12:30')
  send(true, '12:30', 'b')
  run.crash()
  t.strictSame(values(run), [])
  run.advance('60m')
  t.strictSame(values(run), ['a 2 13:00:10'])
  run.crash()
  send(false, '14:00:10')
  send(true, '14:30')
  run.advance('1d')
  t.strictSame(values(run), ['a 2 13:00:10', 'a 2 14:00:10'], 'reminders stop once the sensor is up')
  const ofWindows = (streams: Program): unknown => streams.stream('in', text).window({ every: '1m' }).count().every()
  assertThrows(t, () => start(ofWindows), { message: /several rows per key/ })
  assertThrows(t, () => start((streams) => streams.table('in', text).every('1500ms')), { message: /whole seconds/ })
  t.end()
})

t.test('closes a window exactly once when its topic is idle', (t) => {
  const run = start((streams) => {
    const windows = streams.stream('in', text).window({ every: '1m', grace: '10s', late: 'late' }).count()
    windows.final().to('final', json())
    windows.to('out', json())
  })
  run.send('in', 'a', { key: 'k', at: '12:00:30' })
  run.send('in', 'b', { key: 'k', at: '12:01:05' })
  run.send('in', 'c', { key: 'k', at: '12:00:59' })
  t.strictSame(values(run, 'final'), [])
  t.strictSame(values(run), [1, 1, 2], 'updates are emitted immediately')
  run.advance('5s')
  t.strictSame(values(run, 'final'), [], 'time follows the clock only after 5 s without records')
  run.advance('5s')
  t.strictSame(values(run, 'final'), [2])
  run.advance('2m')
  run.send('in', 'd', { key: 'k', at: '12:00:59' })
  t.strictSame(values(run, 'final'), [2, 1])
  t.equal(run.late, 1)
  assertMatch(t, run.read('late'), [{ key: 'k', value: 'd' }])
  t.equal(run.read('final')[0]?.headers['window'], '2026-01-01T12:00:00.000Z/2026-01-01T12:01:00.000Z')
  t.end()
})

t.test('closes a window for all of its keys', (t) => {
  const run = start((streams) => streams.stream('in', text).window({ every: '1m' }).count().final().to('out', json()))
  for (let key = 0; key < 20_000; key++) run.send('in', 'a', { key: String(key) })
  run.advance('2m')
  t.equal(new Set(run.read('out').map(({ key }) => key)).size, 20_000)
  t.end()
})

t.test('keeps a window closed after a crash, even if the only input is a table', (t) => {
  const run = start((streams) => {
    const changes = streams.table('in', text).updates()
    changes.window({ every: '1m' }).count().final().to('out', json())
  })
  run.send('in', 'a', { key: 'k', at: '12:00' })
  run.advance('2m')
  run.crash()
  run.send('in', 'b', { key: 'k', at: '12:00:30' })
  run.advance('2m')
  t.strictSame(values(run), [1])
  t.equal(run.late, 1)
  t.end()
})

t.test('advances stream time only from record timestamps if idleAfter is false', (t) => {
  const build = (streams: Program): void =>
    streams
      .stream('in', text)
      .keyBy('k', () => 'k')
      .window({ every: '1m' })
      .count()
      .final()
      .to('out', json())
  const run = start(build, { idleAfter: false })
  run.send('in', 'a', { at: '12:00', partition: 0 })
  run.advance('1h')
  t.strictSame(values(run), [])
  run.send('in', 'b', { at: '12:02', partition: 0 })
  t.strictSame(values(run), [1], 'empty partitions do not hold back stream time')
  t.end()
})

t.test('stops at a failing record, or sends it to the dead-letter topic', (t) => {
  const build = (streams: Program): void => streams.stream('in', json<number>()).count().to('out', json())
  const stopped = start(build)
  stopped.send('in', 1, { partition: 1 })
  assertThrows(t, () => stopped.read('out'), {
    message: 'Record 0 of partition 1 of "in": The record has no key. Give it one with keyBy.',
  })
  const run = start(build, { errors: { topic: 'errors' } })
  run.send('in', 1, { partition: 1 })
  run.send('in', 2, { key: 'a' })
  t.strictSame(values(run), [1])
  t.equal(run.failed, 1)
  assertMatch(t, run.read('errors'), [{ value: 1, headers: { '__streams.errors.topic': 'in' } }])
  t.end()
})

t.test('rolls back the effects of a record that fails partway through', (t) => {
  const build = (streams: Program): void => {
    const numbers = streams.stream('in', json<number>())
    const windows = numbers.window({ every: '1m', late: 'late' }).count('in-windows')
    windows.to('windows', json())
    const counts = numbers.count()
    counts.to('out', json())
    counts.updates().to('even', {
      encode(count) {
        if (count % 2 === 0) throw new RangeError('even')
        return text.encode(String(count))
      },
    })
  }
  const run = start(build, { errors: { topic: 'errors' } })
  for (const value of [1, 2, 3]) run.send('in', value, { key: 'a', at: '12:00' })
  run.crash()
  run.send('in', 4, { key: 'b', at: '13:00', partition: 0 })
  run.send('in', 5, { key: 'b', at: '12:00', partition: 0 })
  t.strictSame(
    [values(run), values(run, 'windows')],
    [
      [1, 1],
      [1, 1],
    ],
  )
  t.strictSame(values(run, 'errors').sort(), [2, 3, 5])
  t.equal(run.late, 0, 'a failed record is not also counted as late')
  t.strictSame(values(run, 'late'), [])

  const stopped = start(build)
  for (const value of [1, 2]) stopped.send('in', value, { key: 'a' })
  for (const attempt of ['first', 'second'])
    assertThrows(t, () => stopped.read('out'), { message: /Record 1 .*: even/ }, `the ${attempt} time`)
  t.end()
})

t.test('reports invalid programs before anything runs', (t) => {
  const mistakes: readonly (readonly [RegExp, (streams: Program) => void])[] = [
    [
      /Two steps use the name "in-count"/,
      (streams) => {
        const numbers = streams.stream('in', text)
        numbers.count()
        numbers.count()
      },
    ],
    [/Two steps use the name "in"/, (streams) => [streams.stream('in', text), streams.table('in', text)]],
    [
      /sum" .* merges two values/,
      (streams) =>
        streams
          .stream('sum', text)
          .window({ gap: '1m' })
          .aggregate(
            () => 0,
            (sum) => sum,
          ),
    ],
    [
      /belong to different programs/,
      (streams) => streams.stream('in', text).merge(program('other').stream('in', text)),
    ],
    [/"10" is not a duration/, (streams) => streams.stream('in', text).window({ every: '10' as '10m' })],
    [/name is invalid/, (streams) => streams.stream('in', text).count('a b')],
    [/No step uses .*keyBy\("x"\)/, (streams) => streams.stream('in', text).keyBy('x', (value) => value)],
    [
      /its records come from that table/,
      (streams) => {
        const counts = streams.stream('in', text).count()
        counts
          .updates()
          .keyBy('x', () => 'x')
          .join(counts, (a, b) => a + b)
      },
    ],
  ]
  for (const [message, build] of mistakes) assertThrows(t, () => start(build), { message }, String(message))
  t.end()
})

t.test('produces the same results when old data is replayed', (t) => {
  const build = (streams: Program): void =>
    streams
      .stream('in', text)
      .keyBy('word', (word) => word)
      .window({ every: '1m', grace: '5s' })
      .count()
      .final()
      .to('out', json())
  // A record arrives every ten seconds, and every seventh one is 90 seconds late.
  const records = Array.from({ length: 300 }, (_, index) => ({
    partition: index % 3,
    at: Date.parse('2025-01-01') + index * 10_000 - (index % 7 === 0 ? 90_000 : 0),
  }))
  const send = (run: Trial, list: typeof records): void => list.forEach((record) => run.send('in', 'word', record))
  const fresh = start(build, { start: '2025-01-01' })
  for (const record of records) {
    send(fresh, [record])
    fresh.read('out')
  }
  const replayed = start(build)
  for (const partition of [2, 0, 1]) {
    // Give every partition its first record, as if the other partitions had data that is not read yet.
    if (partition === 2)
      send(
        replayed,
        records.filter((_, index) => index < 3),
      )
    send(
      replayed,
      records.filter((record, index) => index >= 3 && record.partition === partition),
    )
    replayed.read('out')
  }
  for (const run of [fresh, replayed]) run.advance('1h')
  t.ok(fresh.late > 0, 'some records are late')
  t.equal(replayed.late, fresh.late, 'the same number of records is late')
  t.strictSame(
    replayed.read('out').map(({ value, time }) => [time, value]),
    fresh.read('out').map(({ value, time }) => [time, value]),
  )
  t.end()
})
