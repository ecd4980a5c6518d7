/** A node that has exited is replaced without a grace period, and a node whose connections were reset stays. */
import t from 'tap'
import { assertMatch, between } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as scenario from './scenario.ts'

const { timeToFence, resetConnections } = await loadSimulated<typeof scenario>('exits/scenario.ts', 'exits', [])
const seed = chooseSeed()

for (const role of ['controller', 'voter', 'broker'])
  t.test(`a killed ${role} is fenced before its grace period ends, unless that period is configured`, async (t) => {
    assertMatch(t, await timeToFence(seed, role, {}), between(0, 149))
    assertMatch(t, await timeToFence(seed, role, { 'samsa.broker.disconnect.grace.ms': '150' }), between(150, 1000))
  })

t.test('resetting 1,000 connections between live nodes fences no broker', async (t) => {
  assertMatch(t, await resetConnections(seed, 60), { resets: between(1000, Infinity), fenced: [] })
})
