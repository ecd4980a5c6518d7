/** In random histories, every transaction ends atomically, with the outcome that was reported to its producer. */
import t from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { runTransactionHistory } from './transaction-history.ts'

t.test('every transaction ends atomically, with the outcome that was reported to its producer', async (t) => {
  const seed = chooseSeed()
  const histories = rounds(100)
  let ended = 0
  for (let number = 0; number < histories; number++) {
    try {
      ended += await runTransactionHistory((seed + number) | 0)
    } catch (error) {
      t.fail(`SEED=${(seed + number) | 0}: ${String(error)}`)
    }
  }
  t.ok(ended > histories / 2, `${ended} transactions ended`)
})
