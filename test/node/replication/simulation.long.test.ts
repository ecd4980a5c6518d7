/**
 * Runs the replication core in simulated clusters, with a simple controller and with the real one. A failing seed
 * prints a command that reproduces it with a trace.
 */
import { test } from 'tap'
import { chooseSeed, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { simulate, usualSteps as steps } from './run.ts'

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
