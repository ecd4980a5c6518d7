/** Tests local times and day-based windows across DST changes. */
import t from 'tap'
import { TimeZone } from '../../lib/common/time-zone.ts'
import { windowGrid } from '../../lib/tools/streams/core/window-grid.ts'
import { assertThrows } from '../support/assertions.ts'
import { chooseSeed, seeded } from '../support/seed.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const iso = (time: number): string => new Date(time).toISOString().slice(0, 16)

t.test('a day starts at local midnight, or at the DST transition if that skips midnight', (t) => {
  const starts = (zone: string, day: string): string => iso(new TimeZone(zone).fromLocal(Date.parse(`${day}T00:00Z`)))
  t.equal(starts('Europe/Copenhagen', '2026-03-29'), '2026-03-28T23:00')
  t.equal(starts('Europe/Copenhagen', '2026-03-30'), '2026-03-29T22:00')
  t.equal(starts('Europe/Copenhagen', '2026-10-26'), '2026-10-25T23:00')
  t.equal(starts('Asia/Kathmandu', '2026-01-01'), '2025-12-31T18:15')
  t.equal(starts('Africa/Cairo', '2026-04-24'), '2026-04-23T22:00', 'the day begins at 01:00')
  t.equal(starts('America/Havana', '2026-11-01'), '2026-11-01T04:00', 'midnight occurs twice')
  t.equal(starts('UTC', '1969-12-31'), '1969-12-31T00:00')
  assertThrows(t, () => new TimeZone('Europe/Kopenhagen'), RangeError)
  t.end()
})

t.test('time windows have no gaps, and each timestamp lies within the window it is assigned to', (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  const zones = [
    'UTC',
    'Europe/Copenhagen',
    'America/Havana',
    'Africa/Cairo',
    'Australia/Lord_Howe',
    'America/Sao_Paulo',
  ]
  let fault: string | undefined
  for (let round = 0; round < 1000 && fault === undefined; round++) {
    const every = random.pick([1, 1, 2, 7])
    const size = every * random.pick([1, 1, 3])
    const offsetMs = random.pick([0, 0, 5 * hourMs, 30 * 60_000])
    const zone = random.pick(zones)
    const grid = windowGrid({ everyMs: every * dayMs, sizeMs: size * dayMs, offsetMs, zone })
    const time = Date.UTC(2008, 0) + random.below(18 * 365) * dayMs + random.below(dayMs)
    const windows = grid.at(time)
    const ends = windows.map(({ end }) => end)
    const rules: Readonly<Record<string, boolean>> = {
      count: windows.length === size / every,
      'contain the time': windows.every(({ start, end }) => start <= time && time < end),
      'have one start for an end': windows.every(({ start, end }) => grid.startOf(end) === start),
      'next end': grid.endAfter(time) === Math.min(...ends),
      'no gap': size !== every || grid.at(ends[0] ?? 0)[0]?.start === ends[0],
      length: windows.every(({ start, end }) => Math.abs(end - start - size * dayMs) <= hourMs),
    }
    const broken = Object.entries(rules).find(([, holds]) => !holds)
    if (broken !== undefined)
      fault = `SEED=${seed}, ${broken[0]}: ${every} ${size} days from ${offsetMs} ms, ${zone}, ${iso(time)}`
  }
  t.equal(fault, undefined)
  t.end()
})
