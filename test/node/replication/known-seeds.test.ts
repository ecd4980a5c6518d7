/** Runs the seeds of the replication simulator that have found bugs. The long tier runs thousands more. */
import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { simulate, usualSteps as steps } from './run.ts'

const from = chooseSeed()

void test('seeds that once exposed bugs in the core pass', (t) => {
  for (const line of readFileSync('test/node/replication/seeds.txt', 'utf8').split('\n')) {
    const seed = Number.parseInt(line, 10)
    if (!Number.isNaN(seed)) t.equal(simulate(seed, steps).failure, undefined, line)
  }
  t.end()
})

void test('a seed always produces the same run', (t) => {
  for (let seed = from; seed < from + 20; seed++)
    t.equal(simulate(seed, steps).hash, simulate(seed, steps).hash, `seed ${seed}`)
  t.end()
})
