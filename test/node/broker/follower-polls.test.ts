/** Runs polls against followers whose roles change while requests and responses are in flight. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { FollowerPolls, type PollResult, respondToPoll } from '../../../lib/node/broker/leadership/follower-polls.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'

const failures = [new PeerError('unsupported', 'an earlier release'), new PeerError('timeout', 'no response')]

t.test('each question gets the answer to the first request that is sent after it', async (t) => {
  const random = seeded(chooseSeed())
  const drawRole = () =>
    random.pick([
      undefined,
      ...['leader', 'follower', 'follower'].map((kind) => ({ kind, leaderEpoch: random.below(2) })),
    ])
  const drawAnswer = () => ({ roles: [drawRole(), drawRole()], failure: failures[random.below(8)] })
  const followers = [0, 1].map(() => ({ next: drawAnswer(), inFlight: [] as (() => void)[] }))
  let mostInFlight = 0
  const polls = new FollowerPolls(async (id, request) => {
    const { next, inFlight } = followers[id]
    followers[id].next = drawAnswer()
    await new Promise<void>((resolve) => (mostInFlight = Math.max(mostInFlight, inFlight.push(resolve))))
    if (next.failure !== undefined) throw next.failure
    return respondToPoll(request, ({ partition }) => next.roles[partition])
  })
  const results: PollResult[] = []
  const expected: PollResult[] = []
  for (let step = 0; step < 500 * rounds(1); step++) {
    const [id, partition, leaderEpoch] = [random.below(2), random.below(2), random.below(2)]
    const { roles, failure } = followers[id].next
    const follows =
      failure === undefined && roles[partition]?.kind === 'follower' && roles[partition].leaderEpoch === leaderEpoch
    if (failure?.kind === 'unsupported') expected.push('unsupported')
    else expected.push(follows ? 'follows' : 'unconfirmed')
    void polls.ask(id, { topicId: 'a', partition, leaderEpoch }).then((result) => (results[step] = result))
    if (random.below(2) === 0) random.pick(followers).inFlight.shift()?.()
    if (random.below(3) > 0) await turn()
  }
  await turn()
  for (const { inFlight } of followers) for (; inFlight.length > 0; await turn()) inFlight.shift()?.()
  t.equal(
    expected.findIndex((result, step) => results[step] !== result),
    -1,
    'no question has a wrong answer',
  )
  t.strictSame({ mostInFlight, kinds: new Set(results).size }, { mostInFlight: 1, kinds: 3 })
})

t.test('a broker without connections to other nodes gets no confirmation', async (t) => {
  t.equal(await new FollowerPolls(undefined).ask(2, { topicId: 'a', partition: 0, leaderEpoch: 1 }), 'unconfirmed')
})
