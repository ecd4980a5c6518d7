/** Tests the requests that the leader of the quorum handles itself, against a fake replica. */
import t from 'tap'
import { QuorumRequests } from '../../../lib/node/quorum/quorum-requests.ts'
import { assertMatch, between } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { range } from '../../support/range.ts'
import { FakeReplica, voters } from './fake-replica.ts'

const removal = { kind: 'removeVoter', ...voters[2] }

t.test('a rejected voter change says why, and names the voters', async (t) => {
  const names = '1 (directory-1), 2 (directory-2), 3 (directory-3)'
  const messages = {
    changePending: 'the previous voter change is not committed yet',
    transferring: 'leadership is being transferred',
    voterNotFound: `4 (new) is not among the voters: ${names}`,
  }
  for (const [kind, message] of Object.entries(messages)) {
    const replica = Object.assign(new FakeReplica(), { updateVoter: () => ({ kind }) })
    const request = { kind: 'updateVoter', voter: { id: 4, directoryId: 'new' } }
    const { error } = await new QuorumRequests(1, replica, new SimulatedClock()).request(request, 0)
    t.equal(error.message, message)
  }
})

t.test('a node that has lost its leadership does not wait for the remaining voters', async (t) => {
  const replica = Object.assign(new FakeReplica({ role: 'follower' }), { removeVoter: () => ({ kind: 'notLeader' }) })
  t.strictSame(await new QuorumRequests(1, replica, new SimulatedClock()).request(removal, 0), { kind: 'notActive' })
})

t.test('the leader keeps a limited number of fork reports, and prefers the newest', async (t) => {
  const requests = new QuorumRequests(1, new FakeReplica(), new SimulatedClock())
  for (const brokerId of range(1000)) await requests.request({ kind: 'reportFork', brokerId, message: '' }, 0)
  const { response } = await requests.request({ kind: 'listForks' }, 0)
  const ids = response.forks.map(({ nodeId }) => nodeId)
  assertMatch(t, ids.length, between(30, 500))
  t.strictSame(ids, range(1000 - ids.length, 1000))
})
