/** Runs seeded histories in which every replica of a compacted, transactional partition loses blocks or files. */
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { History } from './history.ts'

const first = chooseSeed()
/** The long tier runs a sample, and a soak test with its default factor of 2 runs 1,000 histories. */
const count = rounds(1) > 1 ? rounds(500) : rounds(80)

/** The events that a run must reach, because the rules of the repair exist for them. */
const requiredEvents = [
  'corruption: journal block',
  'corruption: segment block',
  'corruption: segment file',
  'a repair used a less compacted source',
  'a repair used a source that had purged more',
  'a source was compacted on request',
]

t.setTimeout(600_000 + 5000 * count)

t.test('a repair keeps the latest value of every key, and brings back no deleted or aborted record', async (t) => {
  const events = new Map<string, number>()
  const record = (event: string): void => void events.set(event, (events.get(event) ?? 0) + 1)
  for (let seed = first; seed < first + count; seed++) {
    const history = new History(seeded(seed), record)
    try {
      const outcome = await history.run()
      record(`histories with ${history.purgesOften ? 'frequent' : 'rare'} purges: ${outcome}`)
    } catch (error) {
      t.comment(`repeat: ${repeatRoundCommand(seed)}`)
      throw error
    }
  }
  for (const [event, times] of [...events].sort()) t.comment(`${event}: ${times}`)
  // Each history checks its own result and throws. A single repeated history cannot reach all events.
  if (count === 1) return t.pass('the history ended with the expected table')
  t.strictSame(
    requiredEvents.filter((event) => !events.has(event)),
    [],
  )
  const inPlace = [...events].reduce((sum, [event, times]) => sum + (event.endsWith('in place') ? times : 0), 0)
  t.ok(inPlace >= 0.65 * count, `${inPlace} of ${count} histories were repaired in place`)
})
