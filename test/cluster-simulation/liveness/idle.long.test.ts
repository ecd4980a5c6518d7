/** An idle node does its periodic work together, and sleeps in between. */
import t from 'tap'
import { assertMatch, between } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as scenario from './idle.ts'

const { idleWakeups, reportedPause, pauseAll } = await loadSimulated<typeof scenario>('liveness/idle.ts', 'idle', [])

t.test('an idle node wakes up for its heartbeats and its Raft fetches, and for little else', async (t) => {
  const wakeups = await idleWakeups(chooseSeed())
  t.comment(`${wakeups.toFixed(1)} wakeups per second`)
  assertMatch(t, wakeups, between(2, 7))
})

t.test('a node measures a short pause in full as soon as it serves requests again', async (t) => {
  assertMatch(t, await reportedPause(chooseSeed(), 300), between(300, 400))
})

const pauses = {
  'a long pause': { configs: {}, pauseMs: 2000, controllerLateMs: 400 },
  'a short pause with a short timeout': {
    configs: { 'controller.quorum.fetch.timeout.ms': '400' },
    pauseMs: 450,
    controllerLateMs: 20,
  },
}
for (const [name, pause] of Object.entries(pauses))
  t.test(`${name} of all idle nodes causes no election, although the controller resumes last`, async (t) => {
    t.strictSame(await pauseAll(chooseSeed(), pause), { elections: 0, fenced: [] })
  })
