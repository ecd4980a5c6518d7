/** Compares every window and join with the recorded results of Kafka Streams. ROUNDS_FACTOR=8 runs all 2,000. */
import { readFileSync } from 'node:fs'
import { brotliDecompressSync } from 'node:zlib'
import t from 'tap'
import { range } from '../../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../../support/seed.ts'
import { historyOf, runInSamsa } from './histories.ts'

const file = readFileSync('test/tools/streams/kafka-streams/results.txt.br')
const recorded = brotliDecompressSync(file).toString().split('\n').slice(0, -1)

/** The histories whose results differ, by the reason that docs/streams.md gives. */
const differences = {
  sessionBoundary: [
    44, 224, 275, 414, 464, 554, 745, 814, 845, 1104, 1145, 1384, 1404, 1475, 1494, 1544, 1615, 1704, 1744, 1864, 1945,
    1975,
  ],
  joinWaitsForRepartition: [287, 477, 726, 1346, 1486, 1567, 1846],
  unmatchedAtWindowClose: [187, 527, 1047, 1277, 1337],
  finalAfterFilter: [11, 153, 355, 403, 761, 783, 795, 903, 1203, 1313, 1381, 1383, 1541, 1655, 1763, 1955],
}
const different = Object.values(differences).flat()

/** Sorts results, and removes those of the last record, which only closes the windows of the others. */
function comparable(results: readonly string[]): readonly string[] {
  return results.filter((result) => !/^(z |99\+|$)/.test(result)).sort()
}

function compare(seed: number): { samsa: readonly string[]; kafka: readonly string[]; late: readonly string[] } {
  const { results, late } = runInSamsa(historyOf(seed))
  return { samsa: comparable(results), kafka: comparable(recorded[seed]?.split(';') ?? []), late }
}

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
    const { samsa, kafka } = compare(seed)
    if (!t.strictSame(samsa, kafka, repeatRoundCommand(seed))) break
  }
  t.end()
})

t.test('the documented differences lose no record and no pair, except for reported ones after a filter', (t) => {
  for (const [reason, seeds] of Object.entries(differences))
    for (const seed of seeds) {
      const { samsa, kafka, late } = compare(seed)
      const present = new Set([...contents(samsa), ...(reason === 'finalAfterFilter' ? late : [])])
      const lost = contents(kafka).filter((content) => !present.has(content))
      t.strictSame({ lost, differs: samsa.join() !== kafka.join() }, { lost: [], differs: true }, `${reason}: ${seed}`)
    }
  t.end()
})
