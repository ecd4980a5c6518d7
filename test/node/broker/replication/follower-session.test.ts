/** The leader's session with a follower responds to every fetch request. */
import t from 'tap'
import { FollowerSession } from '../../../../lib/node/broker/replication/follower-session.ts'
import { decodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { SimulatedClock } from '../../quorum/simulated-time.ts'

t.test('a pending fetch gets an empty response as soon as the next fetch supersedes it', async (t) => {
  const clock = new SimulatedClock()
  const session = new FollowerSession(2, {
    clock,
    logger: keepingLogger(),
    findReplica: () => undefined,
    throttle: () => undefined,
    scheduleResponse: () => undefined,
  })
  const ids = { brokerEpoch: 1, sessionId: 1 }
  const responses: unknown[] = []
  for (const sequence of [0, 1]) {
    const request = { ...ids, sequence, seen: -1, changed: [], forgotten: [] }
    void session
      .fetch({ request, limits: undefined })
      .then((payload) => responses.push(decodeResponse(payload).response))
  }
  await clock.pass(0)
  t.strictSame(responses, [{ ...ids, sequence: 0, unknown: false, partitions: [] }])
})
