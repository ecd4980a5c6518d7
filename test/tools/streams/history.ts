/**
 * Generates random programs and input: partitions far apart in time, out-of-order and late records, and crashes and
 * commits at arbitrary points. The results must match a reference computation over all records.
 */
import { json } from '../../../lib/client/api/codecs.ts'
import { MemoryState } from '../../../lib/tools/streams/core/memory-state.ts'
import { program, type Stream } from '../../../lib/tools/streams/program.ts'
import { type Trial, trial } from '../../../lib/tools/streams/trial.ts'
import { type Seeded, seeded } from '../../support/seed.ts'

interface Event {
  readonly number: number
  readonly time: number
}

/** A value in the reference computation. `seen` is its partition's highest time when it arrived. */
interface Item {
  readonly key: string
  readonly value: number
  readonly time: number
  readonly seen: number
}

interface Result {
  readonly key: string
  readonly value: number
  readonly start?: number
}

// Make the store behave like the database: values come back as bytes, and a range must be loaded before it is returned.
const { get, range } = MemoryState.prototype
let isRead = false
Object.assign(MemoryState.prototype, {
  get(this: MemoryState, ...place: Parameters<typeof get>) {
    const value = get.apply(this, place)
    return typeof value === 'string' ? Buffer.from(value) : value
  },
  range(this: MemoryState, ...place: Parameters<typeof range>) {
    isRead = !isRead
    return isRead ? undefined : range.apply(this, place)
  },
})

const partitions = 3
const second = 1000
const minute = 60 * second

/** A stream together with its expected contents. Each step transforms both. */
interface Both {
  readonly stream: Stream<number>
  readonly items: readonly Item[]
}

const changes: readonly ((both: Both, name: string) => Both)[] = [
  ({ stream, items }) => ({
    stream: stream.filter((value) => value % 5 !== 0),
    items: items.filter(({ value }) => value % 5 !== 0),
  }),
  ({ stream, items }) => ({
    stream: stream.map((value) => value + 1),
    items: items.map((item) => ({ ...item, value: item.value + 1 })),
  }),
  ({ stream, items }) => ({
    stream: stream.flatMap((value) => [value, value * 2]),
    items: items.flatMap((item) => [item, { ...item, value: item.value * 2 }]),
  }),
  ({ stream, items }) => ({
    stream: stream.merge(stream.map((value) => value + 3)),
    items: [...items, ...items.map((item) => ({ ...item, value: item.value + 3 }))],
  }),
  rekey,
]

function rekey({ stream, items }: Both, name: string): Both {
  const keyOf = (value: number): string => `k${value % 3}`
  return { stream: stream.keyBy(name, keyOf), items: items.map((item) => ({ ...item, key: keyOf(item.value) })) }
}

const add = (sum: number, value: number): number => sum + value

/** Creates an item that `final` or a join emits. Such items are never late. */
function passedOn(key: string, value: number, time: number): Item {
  return { key, value, time, seen: -Infinity }
}

interface Ending {
  readonly results: readonly Result[]
  readonly late: number
  /** The input for further steps. */
  readonly both?: Both
}

function inWindows({ stream, items }: Both, size: number, every: number, grace: number, name: string): Ending {
  const sums = new Map<string, { readonly key: string; readonly start: number; value: number }>()
  let late = 0
  for (const { key, value, time, seen } of items) {
    let isLate = true
    for (let start = Math.floor(time / every) * every; start > time - size; start -= every) {
      if (start + size + grace <= seen) continue
      isLate = false
      const sum = sums.get(`${key} ${start}`) ?? { key, start, value: 0 }
      sum.value += value
      sums.set(`${key} ${start}`, sum)
    }
    if (isLate) late++
  }
  const windows = stream.window({ every: `${every}ms`, size: `${size}ms`, grace: `${grace}ms` })
  const results = [...sums.values()]
  const final = windows.aggregate(() => 0, add, name).final()
  return {
    results,
    late,
    both: {
      stream: final,
      items: results.map((result) => passedOn(result.key, result.value, result.start + size - 1)),
    },
  }
}

/**
 * Removes the records that are further out of order than the grace period. A session or join accepts such a record if
 * its partner has arrived, which depends on the speed of the partitions. The comparison with Kafka Streams covers them.
 */
function withinGrace({ stream, items }: Both, grace: number): Both {
  const excluded = new Set(items.flatMap(({ time, seen }) => (time + grace < seen ? time : [])))
  const keep = ({ time }: { readonly time: number }): boolean => !excluded.has(time)
  return { stream: stream.filter((_, about) => keep(about)), items: items.filter(keep) }
}

function inSessions({ stream, items }: Both, gap: number, grace: number, name: string): Ending {
  const results: { readonly key: string; readonly start: number; end: number; value: number }[] = []
  for (const { key, value, time } of [...items].sort((a, b) => a.time - b.time)) {
    const last = results.findLast((result) => result.key === key)
    if (last !== undefined && time <= last.end) {
      last.end = time + gap
      last.value += value
    } else results.push({ key, start: time, end: time + gap, value })
  }
  const sessions = stream.window({ gap: `${gap}ms`, grace: `${grace}ms` })
  const final = sessions.aggregate(() => 0, add, add, name).final()
  return {
    results: results.map(({ key, start, value }) => ({ key, start, value })),
    late: 0,
    both: { stream: final, items: results.map(({ key, value, end }) => passedOn(key, value, end - 1)) },
  }
}

function joined({ stream, items }: Both, within: number, isLeft: boolean, name: string): Ending {
  // In a left join, the right side is sparse, so that many records stay unmatched.
  const isOnLeft = (value: number): boolean => value % (isLeft ? 8 : 2) !== 0
  const merge = (left: number, right: number | undefined): number => left * 1000 + (right ?? 0)
  const [left, right] = [stream.filter(isOnLeft), stream.filter((value) => !isOnLeft(value))]
  const pairs = items
    .filter(({ value }) => isOnLeft(value))
    .flatMap((own) => {
      const matches = items.filter(
        ({ key, value, time }) => !isOnLeft(value) && key === own.key && Math.abs(time - own.time) <= within,
      )
      if (matches.length === 0 && isLeft) return passedOn(own.key, merge(own.value, undefined), own.time)
      return matches.map((other) => passedOn(own.key, merge(own.value, other.value), Math.max(own.time, other.time)))
    })
  const result = isLeft
    ? left.leftJoin(right, `${within}ms`, merge, name)
    : left.join(right, `${within}ms`, merge, name)
  return { results: pairs, late: 0, both: { stream: result, items: pairs } }
}

function counted({ stream, items }: Both): Ending {
  const counts = new Map<string, number>()
  const results = items.map(({ key }) => {
    counts.set(key, (counts.get(key) ?? 0) + 1)
    return { key, value: counts.get(key) as number }
  })
  return { results, late: 0, both: { stream: stream.count().updates(), items: [] } }
}

/** Appends one or two stateful steps. */
function ending(random: Seeded, both: Both): Ending {
  const addStep = (from: Both, name: string): Ending => {
    const grace = random.pick(name === 'first' ? [1, 5, 20, 100] : [1, 5]) * second
    switch (random.below(4)) {
      case 0: {
        const every = random.pick([minute, 90 * second])
        return inWindows(from, every * random.pick([1, 1, 3]), every, grace, name)
      }
      case 1:
        return inSessions(withinGrace(from, grace), random.pick([20, 45]) * second, grace, name)
      default:
        return joined(withinGrace(from, 10 * second), random.pick([10, 30, 90]) * second, random.below(2) === 0, name)
    }
  }
  if (random.below(6) === 0) return counted(both)
  const first = addStep(both, 'first')
  if (first.both === undefined || random.below(2) === 0) return first
  const isAgain = random.below(2) === 0
  const next = addStep(isAgain ? rekey(first.both, 'again') : first.both, 'second')
  return { ...next, late: first.late + next.late }
}

/** Generates input whose partitions are up to 300 days apart, as when some are read faster than others. */
function randomEvents(random: Seeded): readonly (Event & { readonly partition: number })[] {
  const base = Date.parse('2025-01-10')
  const far = random.pick([0, 5 * minute, 300 * 24 * 60 * minute])
  const clocks = Array.from({ length: partitions }, () => base + random.below(far + 1))
  const step = random.pick([second, 15 * second])
  return Array.from({ length: 20 + random.below(60) }, (_, number) => {
    // Start with one record per partition, because an empty partition does not hold back stream time.
    const partition = number < partitions ? number : random.below(partitions)
    const clock = (clocks[partition] ?? 0) + random.below(step)
    clocks[partition] = clock
    const behind = random.pick([0, 0, 0, 3 * second, 12 * second, 3 * minute])
    return { partition, number: 1 + random.below(50), time: clock - behind }
  })
}

const textOf = (results: readonly Result[]): string[] =>
  results.map(({ key, value, start }) => `${key} ${value} ${start ?? ''}`).sort()

function resultsOf(run: Trial): Result[] {
  return run.read<number>('out').map(({ key, value, headers: { window } }) => {
    const start = window === undefined ? {} : { start: Date.parse(window.split('/')[0] ?? '') }
    return { key: key ?? '', value, ...start }
  })
}

/** Runs the history of a seed. Returns a description of the mismatch, or undefined if the results are correct. */
export function findMismatch(seed: number): string | undefined {
  const random = seeded(seed)
  const events = randomEvents(random)
  const highest = new Map<number, number>()
  const items = events.map(({ partition, number, time }): Item => {
    const seen = Math.max(time, highest.get(partition) ?? 0)
    highest.set(partition, seen)
    return { key: '', value: number, time, seen }
  })
  const streams = program('random')
  const options = random.below(2) === 0 ? {} : { time: ({ time }: Event) => time }
  const numbers = streams.stream('in', json<Event>(), options).map(({ number }) => number)
  let both: Both = { stream: numbers, items }
  for (let step = random.below(4); step > 0; step--) both = random.pick(changes)(both, `change-${step}`)
  const expected = ending(random, rekey(both, 'last'))
  expected.both?.stream.to('out', json())

  const run = trial(streams, { partitions })
  for (const [index, { partition, number, time }] of events.entries()) {
    run.send('in', { number, time }, { partition, ...('time' in options ? {} : { at: time }) })
    if (index < partitions) continue
    if (random.below(6) === 0) run.read('out')
    if (random.below(12) === 0) run.crash()
  }
  run.read('out')
  run.crash()
  run.advance('1h')
  const [actual, reference] = [textOf(resultsOf(run)), textOf(expected.results)]
  const difference = [
    ...actual.filter((line) => !reference.includes(line)).map((line) => `+ ${line}`),
    ...reference.filter((line) => !actual.includes(line)).map((line) => `- ${line}`),
  ]
  if (difference.length > 0 || actual.length !== reference.length)
    return `${actual.length} results instead of ${reference.length}\n${difference.slice(0, 10).join('\n')}`
  return run.late === expected.late ? undefined : `${run.late} late records instead of ${expected.late}`
}
