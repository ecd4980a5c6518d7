/** A broker catches up with the active controller before it describes the cluster, unless that takes too long. */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { MetadataBarrier } from '../../../lib/node/membership/metadata-barrier.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { turns } from '../broker/fixture.ts'
import { Turns } from '../../../lib/io/turns.ts'

/** Broker 1, whose Metadata handler responds with the end offset of its image. */
function broker() {
  const clock = new SimulatedClock()
  const listeners = new Set()
  const requests = []
  const quorum = {
    image: { endOffset: 1 },
    leader: 2,
    request: () => new Promise((resolve, reject) => requests.push({ resolve, reject })),
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
  const barrier = new MetadataBarrier(1, { quorum, clock, turns: new Turns(clock), logger: silentLogger })
  const responses = []
  const api = barrier.wrap({ schema: metadata, handle: () => responses.push(quorum.image.endOffset) })
  const replay = (endOffset) => {
    quorum.image = { endOffset }
    for (const listener of listeners) listener(undefined, quorum.image)
    return turns(3)
  }
  const answer = (highWatermark) => {
    requests.shift().resolve({ highWatermark })
    return turns(3)
  }
  return { clock, quorum, barrier, requests, responses, replay, answer, ask: () => void api.handle() }
}

t.test('a response waits until the broker has replayed what the controller had committed', async (t) => {
  const { ask, answer, replay, responses } = broker()
  ask()
  await answer(3)
  await replay(2)
  t.strictSame(responses, [])
  await replay(3)
  t.strictSame(responses, [3])
})

t.test('requests that arrive during a request to the controller share the next one', async (t) => {
  const { ask, answer, replay, requests, responses } = broker()
  for (let i = 0; i < 3; i++) ask()
  await answer(1)
  t.strictSame([responses, requests.length], [[1], 1])
  await answer(2)
  await replay(2)
  t.strictSame([responses, requests.length], [[1, 2, 2], 0])
})

t.test('after the controller has failed to respond, requests do not wait until it responds again', async (t) => {
  const { ask, answer, requests, responses } = broker()
  ask()
  ask()
  requests.shift().reject(new ApiError('REQUEST_TIMED_OUT'))
  await turns(3)
  ask()
  t.strictSame([responses, requests.length], [[1, 1, 1], 1])
  await answer(1)
  ask()
  t.equal(responses.length, 3, 'the broker waits again')
})

t.test('a broker that cannot replay the changes in time responds from its current metadata', async (t) => {
  const { ask, answer, clock, responses } = broker()
  ask()
  await answer(2)
  clock.advance(400)
  await turns(3)
  ask()
  t.strictSame(responses, [1, 1])
  clock.advance(2000)
  ask()
  t.strictSame(responses, [1, 1], 'later requests wait again')
})

t.test('the active controller, a broker without one, and other APIs do not wait', async (t) => {
  const { ask, barrier, quorum, requests, responses } = broker()
  for (const leader of [1, undefined]) {
    quorum.leader = leader
    ask()
  }
  t.strictSame([responses, requests.length], [[1, 1], 0])
  const api = { schema: produce }
  t.equal(barrier.wrap(api), api)
})
