/** An idle node does its periodic work together, and sleeps in between. */
import t from 'tap'
import { assertMatch, between } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as scenario from './idle.ts'

const { idleWakeups, reportedPause } = await loadSimulated<typeof scenario>('liveness/idle.ts', 'idle', [])

t.test('an idle node wakes up for its heartbeats and its Raft fetches, and for little else', async (t) => {
  const wakeups = await idleWakeups(chooseSeed())
  t.comment(`${wakeups.toFixed(1)} wakeups per second`)
  assertMatch(t, wakeups, between(2, 7))
})

t.test('a node measures a short pause in full as soon as it serves requests again', async (t) => {
  assertMatch(t, await reportedPause(chooseSeed(), 300), between(300, 400))
})
