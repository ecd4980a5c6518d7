import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../../support/seed.ts'
import { runShareHistory } from './history.ts'

t.test('a share partition follows the model, skips no record, and never redelivers a confirmed record', async (t) => {
  const totals = {}
  const first = chooseSeed()
  for (let seed = first; seed < first + rounds(150); seed++) {
    try {
      for (const [name, count] of Object.entries(runShareHistory(seed))) totals[name] = (totals[name] ?? 0) + count
    } catch (cause) {
      throw new Error(`${String(cause)}\nRepeat it with: ${repeatRoundCommand(seed)}`, { cause })
    }
  }
  t.strictSame(
    Object.keys(totals).filter((name) => totals[name] === 0),
    [],
    'every kind of event has occurred',
  )
})
