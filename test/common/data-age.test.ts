/** Compares the age of stored state with a model that counts every millisecond. */
import t from 'tap'
import { agingTime, timestampOfAge, withPeriod } from '../../lib/common/data-age.ts'
import { range } from '../support/range.ts'

const spans = [
  { from: 10, to: 20 },
  { from: 20, to: 23 },
  { from: 26, to: 26, countsAsMs: 7 },
  { from: 30, to: 40 },
]
const countedAt = (time) => (spans.some(({ from, to }) => from <= time && time < to) ? 0 : 1) + (time === 25 ? 7 : 0)
const ageOf = (timestamp, now) => range(now - timestamp).reduce((sum, ms) => sum + countedAt(timestamp + ms), 0)

t.test('state counts as older than an age only if it is, at every time and with a clock that is behind', async (t) => {
  const wrong = range(50).flatMap((now) =>
    range(40).flatMap((ageMs) =>
      range(now + 1).flatMap((timestamp) => {
        const [isOlder, age] = [timestamp < timestampOfAge(now, ageMs, spans), ageOf(timestamp, now)]
        return age === ageMs || isOlder === age > ageMs ? [] : { now, ageMs, timestamp }
      }),
    ),
  )
  t.strictSame(wrong, [])
  t.strictSame(
    range(50).map((now) => agingTime(now, spans)),
    range(50).map((now) => ageOf(0, now)),
  )
})

t.test('a period never overlaps an earlier one', async (t) => {
  const first = { from: 10, to: 20 }
  t.strictSame(withPeriod([first], { from: 30, to: 25 }), [first])
  t.strictSame(withPeriod([first], { from: 15, to: 30 }), [first, { from: 20, to: 30 }])
})
