/** Runs random programs on random input, and checks that this detects planted bugs. */
import t from 'tap'
import { json } from '../../../lib/client/api/codecs.ts'
import { program } from '../../../lib/tools/streams/program.ts'
import { trial } from '../../../lib/tools/streams/trial.ts'
import { type Edit, loadMutant } from '../../support/mutation.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, isSample, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { findMismatch } from './history.ts'

t.test('random programs produce the same results as a reference computation', (t) => {
  const first = chooseSeed()
  const seeds = Array.from({ length: rounds(100) }, (_, index) => first + index)
  for (const seed of seeds) if (!t.equal(findMismatch(seed), undefined, repeatRoundCommand(seed))) break
  t.end()
})

t.test(
  'a record is joined with the table row that was valid at its timestamp, or with a later row if none existed yet',
  (t) => {
    const random = seeded(chooseSeed())
    for (let round = 0; round < 50; round++) {
      const streams = program('random')
      const rows = streams.table('rows', json<number>())
      streams
        .stream('in', json<number>())
        .leftJoin(rows, (value, row = 0) => [value, row])
        .to('out', json())
      const run = trial(streams)
      const table = new Map<string, number>()
      const expected: [number, number][] = []
      /**
       * Records whose key had no table row when they were sent. Their result is determined when the program processes
       * them.
       */
      let without: { readonly key: string; readonly result: [number, number] }[] = []
      const read = (): readonly [number, number][] => {
        for (const { key, result } of without) result[1] = table.get(key) ?? 0
        without = []
        return run.read<[number, number]>('out').map((record) => record.value)
      }
      for (let value = 1; value < 60; value++) {
        const [key, at] = [`k${random.below(5)}`, value * 1000 + 1e12]
        if (random.below(2) === 0) {
          run.send('in', value, { key, at })
          const result: [number, number] = [value, table.get(key) ?? 0]
          expected.push(result)
          if (!table.has(key)) without.push({ key, result })
        } else if (random.below(4) === 0) {
          run.send('rows', null, { key, at })
          table.delete(key)
        } else {
          run.send('rows', value, { key, at })
          table.set(key, value)
        }
        if (random.below(10) === 0) run.crash()
        if (random.below(10) === 0) read()
      }
      const actual = [...read()].sort(([a], [b]) => a - b)
      const isSame = JSON.stringify(actual) === JSON.stringify(expected)
      t.ok(isSame, `SEED=${random.seed}, round ${round}`)
    }
    t.end()
  },
)

t.test('every() emits at the same times regardless of how far other partitions have advanced', (t) => {
  const random = seeded(chooseSeed())
  const minute = 60_000
  const base = Date.parse('2026-01-01')
  for (let round = 0; round < 50; round++) {
    const streams = program('random')
    streams
      .stream('in', json<{ readonly key: string; readonly row: number }>())
      .keyBy('key', ({ key }) => key)
      .aggregate(
        () => 0,
        (_, { row }) => (row === 0 ? undefined : row),
      )
      .every('10m')
      .map((row, { time }) => [row, time])
      .to('out', json())
    const run = trial(streams)
    const expected: string[] = []
    const reminders = Array.from({ length: 6 }, () => ({ row: 0, due: Infinity }))
    const clocks = Array.from({ length: 3 }, () => base + random.below(300) * minute)
    const remind = (key: number, time: number): void => {
      const reminder = reminders[key] as (typeof reminders)[number]
      for (; reminder.due <= time; reminder.due += 10 * minute) expected.push(`k${key} ${reminder.row} ${reminder.due}`)
    }
    for (let count = 0; count < 60; count++) {
      const key = count < 3 ? count : random.below(reminders.length)
      const [partition, row] = [key % 3, random.pick([0, 1 + random.below(9), 1 + random.below(9)])]
      const at = (clocks[partition] ?? 0) + random.below(15 * minute)
      clocks[partition] = at
      remind(key, at)
      const reminder = reminders[key] as (typeof reminders)[number]
      if (row === 0) reminder.due = Infinity
      else if (reminder.due === Infinity) reminder.due = Math.ceil(at / 1000) * 1000 + 10 * minute
      reminder.row = row
      run.send('in', { key: `k${key}`, row }, { at, partition })
      if (random.below(10) === 0) run.crash()
      if (random.below(10) === 0) run.read('out')
    }
    run.advance('1h')
    const end = Math.max(...clocks) + 60 * minute - 5000
    reminders.forEach((_, key) => remind(key, end))
    const actual = run.read<[number, number]>('out').map(({ key, value }) => `${key} ${value.join(' ')}`)
    t.strictSame(actual.sort(), expected.sort(), `SEED=${random.seed}, round ${round}`)
  }
  t.end()
})

const core = 'lib/tools/streams/core'

const bugs: Readonly<Record<string, Edit>> = {
  'a task that reads a repartition topic uses the highest upstream time instead of the lowest': {
    file: `${core}/time.ts`,
    find: 'if (time < lowest) lowest = time',
    replace: 'if (lowest === Infinity || time > lowest) lowest = time',
  },
  'repartitioned records get a shifted time': {
    file: `${core}/input-queue.ts`,
    find: 'let time = Math.max(0, record.timestamp)',
    replace: 'let time = Math.max(0, record.timestamp) + (kind === "repartition" ? 7000 : 0)',
  },
  'late records are aggregated': {
    file: `${core}/steps.ts`,
    find: 'seen > time ?',
    replace: 'seen > time + 1e12 ?',
  },
  'stream time is lost in a crash': {
    file: `${core}/time.ts`,
    find: "if (text === '') return",
    replace: 'if (text !== undefined) return',
  },
  'closed windows stay in the state': {
    file: `${core}/windows.ts`,
    find: 'state.delete(name, bucket, key)\n        const about',
    replace: 'const about',
  },
  'final results do not hold back later windows': {
    file: `${core}/windows.ts`,
    find: "return 'gapMs' in windows ? graceMs + sessionStepMs : graceMs",
    replace: 'return 0 * graceMs',
  },
  'joins do not hold back later windows': {
    file: `${core}/joins.ts`,
    find: 'return 2 * withinMs + joinGraceMs',
    replace: 'return 0 * withinMs',
  },
  'sessions that a record connects are not merged': {
    file: `${core}/windows.ts`,
    find: 'stored.filter((session) => touch(session, window))',
    replace: 'stored.filter((session) => touch(session, window)).slice(0, 1)',
  },
  'an extended session is closed at its old end': {
    file: `${core}/windows.ts`,
    find: 'stored.filter((session) => closesAt(session) > closedTo)',
    replace: 'stored.slice(0, 0)',
  },
  'a join ignores the preceding time bucket': {
    file: `${core}/joins.ts`,
    find: 'let bucket = bucketAt(time - withinMs)',
    replace: 'let bucket = bucketAt(time)',
  },
  'a left join emits records as unmatched that were matched later': {
    file: `${core}/joins.ts`,
    find: 'other.isMatched = true',
    replace: 'other.isMatched ||= false',
  },
  'the committed offset is one too low': {
    file: `${core}/input-queue.ts`,
    find: 'this.#end = nextOffset',
    replace: 'this.#end = nextOffset - 1',
  },
}

if (!isSample())
  t.test('the random programs detect every planted bug', async (t) => {
    for (const [title, edit] of Object.entries(bugs)) {
      const { findMismatch: findMutantMismatch } = (await loadMutant(
        title,
        [edit],
        'test/tools/streams/history.ts',
      )) as {
        readonly findMismatch: typeof findMismatch
      }
      const isFound = range(400).some((seed) => {
        try {
          return findMutantMismatch(seed) !== undefined
        } catch {
          return true
        }
      })
      t.ok(isFound, title)
    }
  })
