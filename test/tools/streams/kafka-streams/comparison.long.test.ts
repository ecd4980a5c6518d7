/** Compares every window and join with the recorded results of Kafka Streams. ROUNDS_FACTOR=8 runs all 2,000. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { range } from '../../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../../support/seed.ts'
import { historyOf, runInSamsa } from './histories.ts'
import { differences, different, lineOf, resultsFile } from './results.ts'

const recorded = readFileSync(resultsFile, 'utf8').trimEnd().split(/\r?\n/)

/** Returns the numbers of the records in these results, and the pairs of a join. */
function contents(results: readonly string[]): readonly string[] {
  return results.flatMap((result) => {
    const [left = '', right] = result.split('+')
    return right === undefined ? result.split(',').slice(1) : right === 'null' ? [left] : [left, result]
  })
}

t.test('generated histories give exactly the results of Kafka Streams', (t) => {
  for (const round of range(Math.min(rounds(250), recorded.length))) {
    const seed = (chooseSeed() + round) % recorded.length
    if (different.includes(seed)) continue
    const { results } = runInSamsa(historyOf(seed))
    if (!t.equal(lineOf(seed, results), recorded[seed], repeatRoundCommand(seed), { results })) break
  }
  t.end()
})

t.test('the documented differences lose no record and no pair, except for reported ones after a filter', (t) => {
  for (const [reason, seeds] of Object.entries(differences))
    for (const seed of seeds) {
      const { results, late } = runInSamsa(historyOf(seed))
      const [samsa, kafka] = [lineOf(seed, results).split(';'), String(recorded[seed]).split(';')]
      const present = new Set([...contents(samsa), ...(reason === 'finalAfterFilter' ? late : [])])
      const lost = contents(kafka).filter((content) => !present.has(content))
      t.strictSame({ lost, differs: samsa.join() !== kafka.join() }, { lost: [], differs: true }, `${reason}: ${seed}`)
    }
  t.end()
})
