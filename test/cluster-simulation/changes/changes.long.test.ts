/** A change that has returned is in force on every healthy broker. Simulated time makes the limits exact. */
import t from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as Scenario from './scenario.ts'

const seed = chooseSeed()
const { makeChanges, nameRecreatedTopic, changeDuringShortPauses, writeAfterDeletion } = await loadSimulated<
  typeof Scenario
>('changes/scenario.ts', 'changes', [])
const staleIn = (results) => [...new Set(results.filter(({ isStale }) => isStale).map(({ name }) => name))]

for (const delayMs of [0, 60])
  t.test(`no use is stale with a broker that is ${delayMs} ms away`, async (t) => {
    t.strictSame(staleIn(await makeChanges(seed, delayMs)), [])
  })

for (const trouble of ['paused', 'dead'])
  t.test(`a ${trouble} broker delays changes only until its lease has ended, and fails none`, async (t) => {
    const results = await makeChanges(seed, trouble)
    t.strictSame(staleIn(results), [])
    // The rest of the lease is between half a second and a second, depending on the time of the last heartbeat.
    const delays = results.filter(({ tookMs }) => tookMs > 400).map(({ tookMs }) => Math.round(tookMs / 1000))
    t.strictSame(delays, [1, 1], 'the first change waits a second, and the first revocation for the rest of the lease')
  })

t.test('without the barrier, every kind of change is stale', async (t) => {
  const edit = {
    file: 'lib/node/membership/change-barrier.ts',
    find: 'if (!mayChangeMetadata(request)) return response',
    replace: 'return response',
  }
  const results = await (await loadSimulated('changes/scenario.ts', 'no barrier', [edit])).makeChanges(seed, 150)
  t.strictSame(staleIn(results).sort(), [...new Set(results.map(({ name }) => name))].sort())
})

t.test('a broker that is behind applies a change to the topic that has the name now', async (t) => {
  t.strictSame(await nameRecreatedTopic(seed), { DeleteTopics: 'NONE', DeleteRecords: 'POLICY_VIOLATION' })
})

t.test('nothing is acknowledged into a topic after its deletion has returned', async (t) => {
  for (const trouble of ['paused', 'cut link'])
    for (const replicas of [1, 3])
      for (const afterMs of [0, 3000, 8000]) {
        const scene = { trouble, replicas, afterMs }
        t.equal(await writeAfterDeletion(seed, scene), false, JSON.stringify(scene))
      }
})

t.test('short pauses that fence no broker close no connection', async (t) => {
  const results = []
  for (let round = 0; round < 12; round++) results.push(await changeDuringShortPauses(seed + round))
  const closed = results.filter(({ isFenced }) => !isFenced).map((result) => result.closed)
  t.strictSame([...new Set(closed)], [0])
})
