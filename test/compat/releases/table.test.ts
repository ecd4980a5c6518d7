/** The verdicts of the comparison with releases. */
import t from 'tap'
import { range } from '../../support/range.ts'
import { Ledger } from './ledger.ts'
import { summarize } from './table.ts'

const call = (clients, error) => ({ clients, name: 'write', durationMs: 1500, error })
const round = (errors, wrong = []) => ({
  calls: [call('running'), call('new'), ...range(errors).map(() => call('running', 'failed'))],
  wrong,
})

t.test('a build is flagged for a wrong result, and for more errors than any round of a correct build', async (t) => {
  const { table, flagged } = summarize({
    kill: {
      best: [round(1), round(2)],
      overlapping: [round(2), round(9)],
      worse: [round(3), round(3)],
      wrong: [round(0), round(0, ['lost'])],
    },
  })
  t.strictSame([...flagged], ['worse', 'wrong'])
  t.equal(
    table.split('\n')[2],
    '| kill | running | 1-2 / 1.5 s | 2-9 / 1.5 s | **3** / 1.5 s | **1 wrong**, 0 / 1.5 s |',
  )
})

t.test('the ledger finds lost records, and transactions that differ from their reported outcome', async (t) => {
  const ledger = new Ledger()
  ledger.acknowledged.push('a', 'b', 'c')
  ledger.consumed.add('a')
  const outcomes = { d: 'committed', e: 'committed', f: 'aborted', g: 'aborted', h: 'unknown', i: 'unknown' }
  for (const [value, outcome] of Object.entries(outcomes)) ledger.transactions.set(value, outcome)
  t.strictSame(ledger.check('aabdddggghhhi'.split('')), [
    'the consumer has not received b',
    'the acknowledged record c is lost',
    'the committed transaction e has 0 visible records',
    'the aborted transaction g has 3 visible records',
    'the unknown transaction i has 1 visible records',
  ])
})
