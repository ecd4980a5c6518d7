/** Runs the seeds of the Raft simulator that have found bugs. The long tier runs thousands more. */
import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { simulate, usualEvents as events } from './run.ts'

const from = chooseSeed()

void test('seeds that failed in the past pass', (t) => {
  for (const line of readFileSync('test/raft/simulation/seeds.txt', 'utf8').split('\n')) {
    const seed = Number.parseInt(line, 10)
    if (!Number.isNaN(seed)) t.equal(simulate(seed, events).failure, undefined, line)
  }
  t.end()
})

void test('a seed always produces the same run', (t) => {
  for (let seed = from; seed < from + 20; seed++)
    t.equal(simulate(seed, 2000).hash, simulate(seed, 2000).hash, `seed ${seed}`)
  t.end()
})
