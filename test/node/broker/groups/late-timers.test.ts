/** Tests group sessions when the process was suspended. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { request, commit, committed, groupsWorld, join, advance, settled } from './groups-world.ts'

t.test('members survive a process suspension, and the offsets of deleted topics are removed', async (t) => {
  const { w } = await groupsWorld({}, { hasRunningClock: true })
  t.equal(await join(w, 1, 'm'), 'NONE')
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.clock.advance(600_000)
  await settled()
  assertMatch(t, await request(w, 1, 'describeGroup', { groupId: 'm' }), { members: { length: 1 } })
  w.remove('read')
  await settled()
  t.equal(await committed(w, 1, 'g'), -1)
  await advance(w, 30_000)
  assertMatch(t, await request(w, 1, 'describeGroup', { groupId: 'm' }), { members: { length: 0 } })
})
