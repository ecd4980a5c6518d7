/** Random histories: in the end no transaction may be torn, and none may end otherwise than its producer was told. */
import t from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { runTransactionHistory } from './transaction-history.ts'

t.test('no transaction is torn, and each ends as its producer was told', async (t) => {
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
