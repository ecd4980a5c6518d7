/** A node that has exited is replaced without a grace period, and a node whose connections were reset stays. */
import t from 'tap'
import { assertMatch, between } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as scenario from './exits.ts'

const { timeToFence, resetConnections, restartProxy, handOverAfterRestarts } = await loadSimulated<typeof scenario>(
  'liveness/exits.ts',
  'exits',
  [],
)
const seed = chooseSeed()

for (const role of ['controller', 'voter', 'broker'])
  t.test(`a killed ${role} is fenced before its grace period ends, unless that period is configured`, async (t) => {
    assertMatch(t, await timeToFence(seed, role, {}), between(0, 149))
    assertMatch(t, await timeToFence(seed, role, { 'samsa.broker.disconnect.grace.ms': '150' }), between(150, 1000))
  })

t.test('resetting 1,000 connections between live nodes fences no broker', async (t) => {
  assertMatch(t, await resetConnections(seed, 60), { resets: between(1000, Infinity), fenced: [] })
})

t.test('a refusal is distrusted while most peers are lost: restarts of a proxy fence no broker', async (t) => {
  t.strictSame(await restartProxy(seed, 20, 20), [])
})

t.test('evidence does not outlive a restart: brokers shut down gracefully, and no handover fences them', async (t) => {
  for (const restarted of ['brokers', 'all'])
    t.strictSame(await handOverAfterRestarts(seed, restarted), ['shutDown', 'shutDown', 'shutDown'], restarted)
})
