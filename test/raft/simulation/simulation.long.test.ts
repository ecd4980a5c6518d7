/** Runs the Raft core in thousands of simulated clusters. These seeds detect all planted bugs. */
import { test } from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { simulate, usualEvents as events } from './run.ts'

const count = rounds(2000)
const from = chooseSeed()

/** Events that a run of many seeds must contain to be meaningful. */
const sometimes = [
  'leader',
  'candidate',
  'prospective',
  'resigned',
  'truncation',
  'diverging',
  'snapshot',
  'snapshot needed',
  'snapshot installed',
  'log start moved',
  'addVoter',
  'removeVoter',
  'removed itself',
  'transfer',
  'crash within a write',
  'failed write',
  'wipe',
  'damage',
  'recovered',
  'partition both',
  'partition in',
  'partition out',
  'core made progress',
]

void test(`${count} seeds violate no invariant`, (t) => {
  const marks = new Map<string, number>()
  let stuck = 0
  for (let seed = from; seed < from + count; seed++) {
    const outcome = simulate(seed, events)
    if (outcome.failure !== undefined)
      t.fail(`seed ${seed}: ${outcome.failure}\nrepeat with: npm run simulate -- --seed ${seed} --trace`)
    for (const [name, n] of outcome.marks) marks.set(name, (marks.get(name) ?? 0) + n)
    stuck += outcome.marks.get('no core left') ?? 0
  }
  if (count >= 500) for (const name of sometimes) t.ok(marks.get(name), `the run contains: ${name}`)
  t.ok(stuck * 20 <= count, `${stuck} clusters had no majority left to make progress`)
  t.end()
})
