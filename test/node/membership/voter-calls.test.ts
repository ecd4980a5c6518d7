/** A node without a quorum leader keeps connecting to every voter. */
import t from 'tap'
import { callIntervalMs, callVotersWhileLeaderless } from '../../../lib/node/membership/voter-calls.ts'
import { SimulatedClock } from '../../support/clock.ts'

t.test('connects to every voter by its id, only while there is no leader', (t) => {
  const voters = [2, 3].map((id) => ({ id, address: `host:${id}` }))
  const everyVoter = voters.map(({ id, address }) => ({ nodeId: id, address }))
  const [clock, listeners, calls] = [new SimulatedClock(), new Set(), []]
  let leader
  const setLeader = (next) => {
    leader = next
    for (const listener of listeners) listener()
  }
  const callsOfNextInterval = () => {
    clock.advance(callIntervalMs)
    return calls.splice(0)
  }
  const onStatus = (listener) => {
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
  const quorum = { raftStatus: () => ({ leader, voters }), onStatus }
  const stop = callVotersWhileLeaderless(quorum, { connect: (to) => calls.push(to) }, clock)
  t.strictSame([callsOfNextInterval(), callsOfNextInterval()], [everyVoter, everyVoter], 'at startup')
  setLeader(voters[0])
  t.strictSame([callsOfNextInterval(), clock.timers], [[], 0], 'a node with a leader is idle')
  setLeader(undefined)
  setLeader(undefined)
  t.strictSame([callsOfNextInterval(), callsOfNextInterval()], [everyVoter, everyVoter], 'after the leader is lost')
  stop()
  setLeader(undefined)
  t.strictSame([callsOfNextInterval(), clock.timers], [[], 0], 'after it is stopped')
  t.end()
})
