/** Random histories of groups of both protocols (history.ts). */
import t from 'tap'
import { chooseSeed, isSample, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { type Flavour, flavours, History, type Stickiness } from './history.ts'

const seed = chooseSeed()
const histories = rounds(60)

t.test(
  'no partition has two owners, no commit is lost, groups become stable, and a reload restores their state',
  async (t) => {
    const stickiness = new Map<Flavour, Stickiness>()
    const sums = { steps: 0, records: 0, coordinators: 0, lostRecords: 0, commits: 0 }
    for (let number = 0; number < histories; number++) {
      const own = (seed + number) | 0
      const history = new History(seeded(own))
      try {
        for (let phase = 0; phase < 4; phase++) {
          for (let step = 0; step < 120; step++) history.step()
          history.settle()
        }
      } catch (error) {
        t.comment(`repeat with: ${repeatRoundCommand(own)}`)
        throw error
      }
      for (const key of Object.keys(sums) as (keyof typeof sums)[]) sums[key] += history.counts[key]
      for (const [flavour, { stayed, couldStay }] of history.stickiness) {
        const all = stickiness.get(flavour) ?? { stayed: 0, couldStay: 0 }
        stickiness.set(flavour, { stayed: all.stayed + stayed, couldStay: all.couldStay + couldStay })
      }
    }
    t.comment(`seeds ${seed} to ${seed + histories - 1}: ${JSON.stringify(sums)}`)
    for (const [flavour, { stayed, couldStay }] of stickiness)
      t.comment(`${flavour}: ${stayed} of ${couldStay} partitions stayed, of those that could`)
    t.equal(sums.steps, histories * 4 * 120)
    // A few histories cover only some flavours, and may have no lost records.
    const needed =
      histories === 1 || isSample()
        ? [sums.steps, sums.records]
        : [...Object.values(sums), ...flavours.map((flavour) => stickiness.get(flavour)?.couldStay ?? 0)]
    t.ok(
      needed.every((times) => times > 0),
      'all flavours, commits and lost records occurred',
    )
  },
)
