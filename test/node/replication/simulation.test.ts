/**
 * Runs the replication core in simulated clusters, with a simple controller and with the real one. A failing seed
 * prints a command that reproduces it with a trace.
 */
import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { simulate } from './run.ts'

const steps = 1500
const count = rounds(1500)
const from = chooseSeed()

/** Events that a run of many seeds must contain to be meaningful. */
const sometimes = [
  'leader',
  'follower',
  'idle',
  'truncate',
  'reset',
  'committed',
  'pendingExpand',
  'pendingShrink',
  'withdrawing',
  'wipe',
  'reassign',
  'alter NONE',
  'alter INELIGIBLE_REPLICA',
  'alter INVALID_UPDATE_VERSION',
  'alter FENCED_LEADER_EPOCH',
  'lost by an unclean election',
]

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

/** Additional events that runs with the real controller must contain. */
const sometimesLost = [
  'moved',
  'cancelled',
  'elected inSync',
  'elected eligible',
  'elected lastKnown',
  'elected unclean',
]

for (const hasElr of [false, true]) {
  const seeds = hasElr ? Math.ceil(count / 3) : count
  void test(`${seeds} seeds${hasElr ? ' with the real controller' : ''} violate no invariant`, (t) => {
    const marks = new Map<string, number>()
    for (let seed = from; seed < from + seeds; seed++) {
      const outcome = simulate(seed, steps, process.env['REPLICATION_TRACE'] === '1', hasElr)
      for (const line of outcome.trace) t.comment(line)
      if (outcome.failure !== undefined)
        t.fail(`seed ${seed}: ${outcome.failure}\nrepeat with: REPLICATION_TRACE=1 ${repeatRoundCommand(seed)}`)
      for (const [name, times] of outcome.marks) marks.set(name, (marks.get(name) ?? 0) + times)
    }
    if (count >= 1000)
      for (const name of hasElr ? [...sometimes, ...sometimesLost] : sometimes)
        t.ok(marks.get(name), `the run contains: ${name}`)
    t.end()
  })
}
