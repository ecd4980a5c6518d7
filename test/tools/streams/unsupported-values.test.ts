/** Tests that stream programs either preserve a value or reject it, and never change it silently. */
import { isDeepStrictEqual } from 'node:util'
import { runInNewContext } from 'node:vm'
import fc from 'fast-check'
import t from 'tap'
import { type Codec, json, text } from '../../../lib/client/api/codecs.ts'
import { parseState, serializeState } from '../../../lib/tools/streams/core/state-format.ts'
import { program, type Program, type ProgramOptions, type Stream } from '../../../lib/tools/streams/program.ts'
import { type Trial, trial } from '../../../lib/tools/streams/trial.ts'
import { assertThrows } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'

type Build = (input: Stream<string>, streams: Program) => void

/** Runs a program on records that all have the same key. */
function run(build: Build, inputs = ['a'], options: ProgramOptions = {}): Trial {
  const streams = program('test', options)
  build(streams.stream('in', text), streams)
  const started = trial(streams)
  for (const input of inputs) {
    started.send('in', input, { key: 'k' })
    started.crash()
  }
  started.advance('1h')
  return started
}

const values = (started: Trial, topic = 'out'): unknown[] => started.read(topic).map(({ value }) => value)

t.test('every operator rejects a callback that is async or returns a promise', async (t) => {
  const operators: Readonly<Record<string, (callback: () => never) => Build>> = {
    filter: (callback) => (input) => input.filter(callback).to('out', text),
    map: (callback) => (input) => input.map(callback).to('out', json()),
    flatMap: (callback) => (input) => input.flatMap(callback).to('out', json()),
    keyBy: (callback) => (input) => input.keyBy('key', callback).count().to('out', json()),
    aggregate: (callback) => (input) => input.aggregate(() => 0, callback).to('out', json()),
    'aggregate in windows': (callback) => (input) =>
      input
        .window({ every: '1m' })
        .aggregate(callback, () => 0)
        .to('out', json()),
    updates: (callback) => (input) => input.count().updates(callback).to('out', json()),
    leftJoin: (callback) => (input, streams) => input.leftJoin(streams.table('rows', text), callback).to('out', json()),
    join: (callback) => (input) => input.join(input.map(String), '1m', callback).to('out', json()),
  }
  for (const [name, build] of Object.entries(operators)) {
    const source = `The callback of "${name.split(' ')[0]}"`
    const [declared, rejecting] = [async () => true, () => Promise.reject(new Error('unhandled'))] as (() => never)[]
    assertThrows(t, () => run(build(declared!), []), new RegExp(`^${source} is an async function`), name)
    assertThrows(t, () => run(build(rejecting!)), new RegExp(`of "in": ${source} returned a promise`), name)
  }
})

t.test('promises in elements, in fields and from codecs are rejected', async (t) => {
  const later = <T>(value: T) => Promise.resolve(value) as T
  const elements: Build = (input) => input.flatMap((word) => [later(word)]).to('out', text)
  assertThrows(t, () => run(elements), /"flatMap" returned a promise/)
  const fields: Build = (input) => input.map((word) => ({ price: later(word) })).to('out', json())
  assertThrows(t, () => run(fields), /A Promise in the field "price" cannot be sent as JSON/)
  const through =
    (codec: Partial<Codec<string>>): Build =>
    (input) =>
      input
        .keyBy('key', String, { ...text, ...codec })
        .count()
        .to('out', json())
  assertThrows(t, () => run(through({ encode: (word) => later(Buffer.from(word)) })), /The codec returned a promise/)
  assertThrows(t, () => run(through({ decode: (bytes) => later(String(bytes)) })), /The codec returned a promise/)
  assertThrows(t, () => run(through({ encode: String as never })), /must return a Buffer .* not a value of type string/)
})

t.test('the type checker rejects async callbacks, but accepts generic ones', async (t) => {
  const twice = <T>(stream: Stream<T>, change: (value: T) => T): Stream<T> => stream.map(change).map(change)
  t.strictSame(values(run((input) => twice(input, (word) => `${word}!`).to('out', text))), ['a!!'])
  const builds: readonly Build[] = [
    // @ts-expect-error The result is a promise.
    (input) => void input.map(async (word) => word).to('out', json()),
    // @ts-expect-error Some results are promises.
    (input) => void input.map((word) => (word === '' ? word : Promise.resolve(word))).to('out', json()),
    // @ts-expect-error The elements are promises.
    (input) => void input.flatMap((line) => line.split(' ').map(async (word) => word)).to('out', json()),
    // @ts-expect-error The result is a promise.
    (input, streams) => void input.join(streams.table('rows', text), async (word) => word).to('out', json()),
  ]
  for (const build of builds) assertThrows(t, () => run(build), /Stream operators are synchronous/)
})

t.test('every supported value is read back unchanged', async (t) => {
  const types = { withBigInt: true, withDate: true, withMap: true, withSet: true, withNullPrototype: true }
  const key = fc.oneof(fc.string(), fc.constantFrom('__proto__', 'constructor', 'toJSON'))
  // A property that is undefined may be omitted, so undefined is tested only as an element.
  const leaves = [
    fc.double(),
    fc.string(),
    fc.boolean(),
    fc.constantFrom(null, 'Set', '!', [undefined]),
    fc.uint8Array(),
  ]
  const preserved = fc.property(fc.anything({ ...types, key, values: leaves }), (value) => {
    const stored = serializeState(value)
    const read = parseState(Buffer.from(stored))
    // Compare only the serialized form if the value contains an invalid date, because invalid dates are never deeply
    // equal.
    return serializeState(read) === stored && (stored.includes('["Date",["number"') || isDeepStrictEqual(read, value))
  })
  t.equal(fc.check(preserved, { seed: chooseSeed(), numRuns: 1000 }).counterexample, null)
  const foreign: unknown = runInNewContext('({ ids: new Set([1]), at: new Date(5) })')
  t.strictSame(parseState(serializeState(foreign)), { ids: new Set([1]), at: new Date(5) }, 'as in Jest')
})

t.test('JSON values keep the format in which earlier versions stored them', async (t) => {
  const stored = '{"names":["Set",1],"nested":[["bigint","2"]],"text":"!"}'
  t.strictSame(parseState(stored), JSON.parse(stored))
  t.equal(serializeState({ ...JSON.parse(stored), omitted: undefined }), stored)
  t.equal(serializeState([new Set([1]), 2n]), '!["Array",["Set",1],["bigint","2"]]')
})

t.test('sets, infinity and dates survive aggregates, sessions, joins and repartitioning', async (t) => {
  const start = () => ({ seen: new Set<string>(), min: Infinity })
  type Sum = ReturnType<typeof start>
  const add = ({ seen, min }: Sum, word: string): Sum => ({
    seen: seen.add(word),
    min: Math.min(min, Number(word) || min),
  })
  const show = ({ seen, min }: Sum): string => `${[...seen].join()} ${min}`
  const started = run(
    (input) => {
      input.aggregate(start, add, 'rows').updates().map(show).to('rows', text)
      input
        .window({ gap: '1m' })
        .aggregate(start, add, (a) => a)
        .final()
        .map(show)
        .to('sessions', text)
      const dates = input.map(() => new Date(7)).keyBy('date', () => 'k')
      dates
        .leftJoin(
          dates.filter(() => false),
          '1m',
          (date) => date.getTime(),
        )
        .to('joined', json())
    },
    ['a', '5'],
  )
  t.strictSame(values(started, 'rows'), ['a Infinity', 'a,5 5'])
  t.strictSame(values(started, 'sessions'), ['a,5 5'])
  t.strictSame(values(started, 'joined'), [7, 7])
})

t.test('dates survive the repartitioning that a join adds automatically', async (t) => {
  const started = run((input) => {
    const dates = input.map(() => new Date(7))
    dates
      .join(
        input.keyBy('key', () => 'k'),
        '1m',
        (date) => date.getTime(),
      )
      .to('out', json())
  })
  t.strictSame(values(started), [7])
})

t.test(
  'a value that cannot be stored unchanged makes its record fail, with an error that names the field',
  async (t) => {
    class Money {
      readonly cents = 1
      toJSON = () => '0.01'
    }
    const circular: unknown[] = []
    circular.push(circular)
    const storing =
      (value: unknown): Build =>
      (input) =>
        input
          .aggregate(
            (): unknown => 0,
            () => value,
          )
          .to('out', json())
    assertThrows(t, () => run(storing({ sums: [new Money()] })), /An instance of Money at "sums\[0\]" cannot be stored/)
    assertThrows(t, () => run(storing({ format: String })), /A function at "format" cannot be stored/)
    assertThrows(t, () => run(storing(circular)), /A circular structure cannot be stored/)
    assertThrows(t, () => run(storing({ ids: new Set([1]) })), /A Set in the field "ids" cannot be sent as JSON/)
    const sets: Build = (input) =>
      input
        .window({ every: '1m' })
        .aggregate(
          () => new Set(),
          (set, word) => set.add(word),
        )
        .final()
        .to('out', json())
    t.strictSame(values(run(sets, ['a'], { errors: { topic: 'errors' } }), 'errors'), [['a']], 'dead letters are JSON')
  },
)

t.test('an event time that is not a valid time is rejected', async (t) => {
  const windowOf = (at: unknown): unknown => {
    const streams = program('test')
    streams
      .stream('in', text, { time: () => at as string })
      .window({ every: '1h' })
      .count()
      .final()
      .to('out', json())
    const started = trial(streams)
    started.send('in', 'a', { key: 'k' })
    started.advance('3h')
    return started.read('out')[0]?.headers['window']
  }
  const time = Date.parse('2026-03-01T10:10:00Z')
  for (const at of [time, new Date(time), BigInt(time), '2026-03-01T11:10:00+01:00'])
    t.equal(windowOf(at), '2026-03-01T10:00:00.000Z/2026-03-01T11:00:00.000Z', String(at))
  for (const at of [undefined, null, true, [], '', '0s', 'today', NaN, Infinity, -1, time * 1000, new Date(NaN)])
    assertThrows(t, () => windowOf(at), /of "in": The result of "time" is not a time: .*ISO 8601/, String(at))
  assertThrows(t, () => windowOf(Promise.resolve(time)), /"time" returned a promise/)
})
