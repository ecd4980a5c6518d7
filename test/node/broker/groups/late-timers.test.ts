/** Tests group sessions when the timer fires late or the process was suspended. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { request, commit, committed, groupsWorld, join, advance, settled } from './groups-world.ts'

t.test('after a late timer, the broker reads pending heartbeats before it expires sessions', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await join(w, 1, 'm'), 'NONE')
  const described = await request(w, 1, 'describeGroup', { groupId: 'm' })
  if (typeof described === 'string') throw new Error(described)
  const memberId = described.members[0]?.memberId ?? ''
  const beat = () => request(w, 1, 'heartbeat', { groupId: 'm', generationId: 1, memberId, groupInstanceId: null })
  await advance(w, 8000)
  t.strictSame(await beat(), { error: 'NONE' })
  await advance(w, 8000)
  // This is longer than the remaining session time, but too short to count as a process suspension.
  w.clock.advance(4000)
  t.strictSame(await beat(), { error: 'NONE' })
  await advance(w, 9000)
  t.strictSame(await beat(), { error: 'NONE' })
  await advance(w, 11_000)
  t.strictSame(await beat(), { error: 'UNKNOWN_MEMBER_ID' }, 'a silent member expires')
})

t.test('members survive a process suspension, and the offsets of deleted topics are removed', async (t) => {
  const { w } = await groupsWorld()
  t.equal(await join(w, 1, 'm'), 'NONE')
  t.equal(await commit(w, 1, 'g', 1), 'NONE')
  w.clock.advance(600_000)
  await settled()
  assertMatch(t, await request(w, 1, 'describeGroup', { groupId: 'm' }), { members: { length: 1 } })
  w.remove('read')
  await settled()
  t.equal(await committed(w, 1, 'g'), -1)
})
