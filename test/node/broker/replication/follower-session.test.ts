/** The leader's session with a follower responds to every fetch request. */
import t from 'tap'
import { FollowerSession } from '../../../../lib/node/broker/replication/follower-session.ts'
import { decodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { SimulatedClock } from '../../quorum/simulated-time.ts'

const ids = { brokerEpoch: 1, sessionId: 1 }

function newSession() {
  const clock = new SimulatedClock()
  const session = new FollowerSession(2, {
    clock,
    logger: keepingLogger(),
    findReplica: () => undefined,
    throttle: () => undefined,
    scheduleResponse: () => undefined,
  })
  const responses: unknown[] = []
  const fetch = (sequence: number) => {
    const request = { ...ids, sequence, seen: -1, changed: [], forgotten: [] }
    void session
      .fetch({ request, limits: undefined })
      .then((payload) => responses.push(decodeResponse(payload).response))
  }
  return { clock, fetch, responses }
}

t.test('a session ends when the follower has not fetched for 30 seconds', async (t) => {
  const { clock, fetch, responses } = newSession()
  for (const [sequence, pauseMs] of [29_000, 29_000, 32_000, 1000].entries()) {
    fetch(sequence)
    await clock.pass(pauseMs)
  }
  t.strictSame(
    responses.map(({ unknown }) => unknown),
    [false, false, false, true],
  )
})

t.test('a pending fetch gets an empty response as soon as the next fetch supersedes it', async (t) => {
  const { clock, fetch, responses } = newSession()
  fetch(0)
  fetch(1)
  await clock.pass(0)
  t.strictSame(responses, [{ ...ids, sequence: 0, unknown: false, partitions: [] }])
})
