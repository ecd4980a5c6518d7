/** Tests the parsing of times and durations on the command line. */
import t from 'tap'
import { durationMs, InvalidValue } from '../../../../lib/tools/common/values.ts'
import { isoTime, time } from '../../../../lib/tools/cli/shared/time.ts'
import { parseTime } from '../../../../lib/common/time-text.ts'
import { assertThrows } from '../../../support/assertions.ts'

const noon = Date.UTC(2026, 0, 31, 12)

t.test('parses absolute and relative times', async (t) => {
  const times: readonly (readonly [string, number])[] = [
    ['2026-01-31T12:00:00Z', noon],
    ['2026-01-31T12:00:00', noon],
    ['2026-01-31 12:00', noon],
    ['2026-01-31 12:00:00 UTC', noon],
    ['2026-01-31T13:00+01:00', noon],
    ['2026-01-31 17:30:00.000+0530', noon],
    ['2026-01-31 07:00:00-05', noon],
    ['2026-01-31T12:00:00.272956Z', noon + 272],
    ['2026-01-31T12:00:00,5', noon + 500],
    ['2026-01-31', noon - 43_200_000],
    ['Sat, 31 Jan 2026 12:00:00 GMT', noon],
    [String(noon), noon],
    [`${noon}.9`, noon],
    [String(noon / 1000), noon],
    [`@${noon / 1000}`, noon],
    [`${noon / 1000}.272`, noon + 272],
    [`${noon}123`, noon],
    [`${noon}123456`, noon],
    ['1.7698608E12', noon],
    ['10m', noon - 600_000],
    ['1.5h', noon - 5_400_000],
    ['2h ago', noon - 7_200_000],
    ['10 minutes ago', noon - 600_000],
    ['PT10M', noon - 600_000],
    ['1 day', noon - 86_400_000],
  ]
  for (const [text, ms] of times) t.equal(parseTime(text, noon), ms, text)
  for (const wrong of [
    '',
    '10',
    '12',
    'm',
    'yesterday',
    '-5m',
    '10 months',
    '2026-02-30',
    '2026-13-01',
    '01/02/2026',
    '12:00',
  ]) {
    t.equal(parseTime(wrong, noon), undefined, wrong)
    assertThrows(t, () => time(wrong), { message: /Expected a time/ }, wrong)
  }
})

t.test('parses durations', async (t) => {
  const durations: readonly (readonly [string, number])[] = [
    ['90s', 90_000],
    ['1.5h', 5_400_000],
    ['3d', 259_200_000],
    ['PT10M', 600_000],
    ['P1DT2H', 93_600_000],
    ['PT0.5S', 500],
    ['P2D', 172_800_000],
  ]
  for (const [text, ms] of durations) t.equal(durationMs(text), ms, text)
  for (const wrong of ['', 'P', 'PT', '10', '-5m', 'P1H']) assertThrows(t, () => durationMs(wrong), InvalidValue, wrong)
})

t.test('timestamps outside the range of Date are printed as numbers', async (t) => {
  t.equal(isoTime(noon), '2026-01-31T12:00:00.000Z')
  t.equal(isoTime(1e18), '1000000000000000000')
})
