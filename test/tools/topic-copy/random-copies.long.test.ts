/**
 * Compares random copies with a model, under compaction, transactions, live producers, groups and kills.
 * `ROUNDS_FACTOR=10` runs 200 copies.
 */
import t from 'tap'
import { withoutSignals } from '../../support/children.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { startCopies } from './copies.ts'
import { checkRandomCopy } from './model.ts'

t.test('the target of a random copy equals the model', { skip: withoutSignals }, async (t) => {
  const copies = await startCopies(t, { 'log.cleaner.backoff.ms': 20 })
  const counts = {}
  for (const seed of range(chooseSeed(), chooseSeed() + rounds(20)))
    await t.resolves(async () => {
      for (const event of new Set(await checkRandomCopy(copies, seed))) counts[event] = (counts[event] ?? 0) + 1
    }, repeatRoundCommand(seed))
  t.comment(`copies by event: ${JSON.stringify(counts)}`)
})
