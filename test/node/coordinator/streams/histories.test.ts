/** Random histories of streams groups (history.ts). */
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { StreamsHistory } from './history.ts'

t.test('no task has two active owners, no process holds a task twice, and all tasks run in the end', async (t) => {
  const sums = {}
  for (let seed = chooseSeed(); seed < chooseSeed() + rounds(20); seed++) {
    const history = new StreamsHistory(seeded(seed))
    try {
      for (let phase = 0; phase < 2; phase++) {
        for (let step = 0; step < 300; step++) history.step()
        history.settle()
      }
    } catch (error) {
      t.comment(`repeat with: ${repeatRoundCommand(seed)}`)
      throw error
    }
    for (const [name, count] of Object.entries(history.counts)) sums[name] = (sums[name] ?? 0) + count
  }
  t.strictSame(
    Object.keys(sums).filter((name) => sums[name] === 0 && rounds(20) > 1),
    [],
    'every kind of event has occurred',
  )
})
