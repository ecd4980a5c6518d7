/** A change that has returned is in force on every healthy broker. Simulated time makes the limits exact. */
import t from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as Scenario from './scenario.ts'

const seed = chooseSeed()
const { makeChanges, nameRecreatedTopic } = await loadSimulated<typeof Scenario>('changes/scenario.ts', 'changes', [])
const staleIn = (results) => [...new Set(results.filter(({ isStale }) => isStale).map(({ name }) => name))]

for (const delayMs of [0, 60])
  t.test(`no use is stale with a broker that is ${delayMs} ms away`, async (t) => {
    t.strictSame(staleIn(await makeChanges(seed, delayMs)), [])
  })

for (const trouble of ['paused', 'dead'])
  t.test(`a ${trouble} broker delays one change by a second, and fails none`, async (t) => {
    const results = await makeChanges(seed, trouble)
    t.strictSame(staleIn(results), [])
    const seconds = results.filter(({ tookMs }) => tookMs > 900).map(({ tookMs }) => (tookMs / 1000).toFixed(1))
    t.strictSame(seconds, ['1.0'])
  })

t.test('without the barrier, every kind of change is stale', async (t) => {
  const edit = {
    file: 'lib/node/start/membership/change-barrier.ts',
    find: 'await this.#inForce(endOffset)',
    replace: '',
  }
  const results = await (await loadSimulated('changes/scenario.ts', 'no barrier', [edit])).makeChanges(seed, 150)
  t.strictSame(staleIn(results).sort(), [...new Set(results.map(({ name }) => name))].sort())
})

t.test('a broker that is behind applies a change to the topic that has the name now', async (t) => {
  t.strictSame(await nameRecreatedTopic(seed), { DeleteTopics: 'NONE', DeleteRecords: 'POLICY_VIOLATION' })
})
