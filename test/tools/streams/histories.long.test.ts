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
      const hadRow = new Set<string>()
      const expected: [number, number][] = []
      /**
       * Records whose key had no first row yet when sent. Their result is determined when the program processes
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
          if (!hadRow.has(key)) without.push({ key, result })
        } else if (random.below(4) === 0) {
          run.send('rows', null, { key, at })
          table.delete(key)
        } else {
          run.send('rows', value, { key, at })
          table.set(key, value)
          hadRow.add(key)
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
      // An empty partition does not hold back stream time, so each partition gets a record first.
      if (random.below(10) === 0 && count >= 2) run.read('out')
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
    file: `${core}/task-time.ts`,
    find: 'if (other.time < lowest)',
    replace: 'if (other.time > lowest)',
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
    file: `${core}/task-time.ts`,
    find: "if (text === '') continue",
    replace: 'if (text !== undefined) continue',
  },
  'closed windows stay in the state': {
    file: `${core}/windows.ts`,
    find: 'state.delete(name, entry.bucket, entry.key)',
    replace: '',
  },
  'final results do not hold back later windows': {
    file: `${core}/delays.ts`,
    find: 'from.graceMs + sessionStepMs : from.graceMs',
    replace: '0 : 0',
  },
  'joins do not hold back later windows': {
    file: `${core}/task.ts`,
    find: '+ ownDelay(step)',
    replace: "+ (step.kind === 'final' ? ownDelay(step) : 0)",
  },
  'sessions that a record connects are not merged': {
    file: `${core}/sessions.ts`,
    find: 'isEmitted !== true)',
    replace: 'isEmitted !== true).slice(0, 1)',
  },
  'an extended session is closed at its old end': {
    file: `${core}/sessions.ts`,
    find: 'this.#closesAt(session) > time',
    replace: 'session.end < 0',
  },
  'a join ignores the preceding time bucket': {
    file: `${core}/joins.ts`,
    find: 'buffer.bucketAt(from)',
    replace: 'buffer.bucketAt(from) + 1',
  },
  'a left join emits records as unmatched that were matched later': {
    file: `${core}/joins.ts`,
    find: 'other.isMatched = true',
    replace: 'other.isMatched ||= false',
  },
  'a left join emits an unmatched record again after a crash': {
    file: `${core}/unmatched-records.ts`,
    find: 'this.#time.closedTo = limit',
    replace: 'void limit',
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
