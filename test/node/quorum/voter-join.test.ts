/** Tests when a controller asks to join the voters, and what it remembers about having been a voter. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { generationSize } from '../../../lib/common/generations.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { openQuorum } from '../../../lib/node/quorum/open.ts'
import { encodeMessage, noAttachment } from '../../../lib/node/quorum/raft-codec.ts'
import { VoterJoin } from '../../../lib/node/quorum/voter-join.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { deferred } from '../../../storage/deferred.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { recordingLogger, voters } from './fake-replica.ts'
import { QuorumWorld } from './quorum-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'

const [self, ...others] = voters

/** Starts the auto-join of node 1, which by default is an observer that follows node 2. */
function start({ wasVoter = false, committed = others, ...overrides } = {}) {
  const [clock, logger, requests, writes, listeners] = [new SimulatedClock(), recordingLogger(), [], [], new Set()]
  const listen = (listener) => {
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
  const status = { leader: others[0], voters: others, isVoter: false, ...overrides }
  const quorum = {
    image: { epoch: 1, voters: { voters: committed } },
    raftStatus: () => status,
    onStatus: listen,
    subscribe: listen,
    request: ({ kind }) => {
      requests.push({ kind, ...deferred() })
      return requests.at(-1).promise
    },
  }
  const history = {
    wasVoter,
    setWasVoter: (value) => writes.push((history.wasVoter = value)),
    isRestored: (image) => image.isRestored === true,
  }
  const join = new VoterJoin({ self, autoJoin: true }, quorum, { clock, logger, votingHistory: history })
  const replay = (fields) => {
    quorum.image = { ...quorum.image, ...fields }
    for (const listener of listeners) listener({}, quorum.image)
  }
  return { join, clock, requests, writes, replay, lines: logger.lines, kinds: () => requests.map(({ kind }) => kind) }
}

t.test('an observer asks to join only once it knows the leader and the voters', async (t) => {
  await checkCombinations(t, { leader: [undefined, others[0]], voters: [[], others] }, (status) =>
    deepStrictEqual(start(status).kinds(), status.leader && status.voters === others ? ['addVoter'] : []),
  )
})

t.test('being a voter is recorded once, and only if both the committed and the latest voters agree', async (t) => {
  await checkCombinations(t, { committed: [voters, others], voters: [voters, others] }, (sets) => {
    const { writes, replay } = start(sets)
    replay({})
    deepStrictEqual(writes, sets.committed === voters && sets.voters === voters ? [true] : [])
  })
})

t.test('a removed voter logs that once, and rejoins only if its directory was restored', async (t) => {
  const { replay, lines, kinds } = start({ wasVoter: true })
  replay({})
  t.strictSame([lines.length, kinds()], [1, []])
  replay({ isRestored: true })
  t.strictSame(kinds(), ['addVoter'])
})

t.test('a removed voter rejoins after a quorum recovery only if it was a voter just before', async (t) => {
  await checkCombinations(t, { before: [voters, others] }, ({ before }) => {
    const { replay, kinds } = start({ wasVoter: true })
    replay({ voters: { voters: before } })
    replay({ epoch: generationSize, voters: { voters: others } })
    deepStrictEqual(kinds(), before === voters ? ['addVoter'] : [])
  })
})

t.test('a rejected request is not retried after closing', async (t) => {
  await checkCombinations(t, { isInFlight: booleans }, async ({ isInFlight }) => {
    const { join, clock, requests } = start()
    requests[0].reject(new ApiError('NOT_CONTROLLER'))
    if (!isInFlight) await turn()
    deepStrictEqual(clock.timers, isInFlight ? 0 : 1)
    join.close()
    await turn()
    deepStrictEqual(clock.timers, 0)
  })
})

t.test('a controller joins if that is configured, or by default if it is one of several listed voters', async (t) => {
  const choices = {
    isController: booleans,
    enable: [undefined, 'true', 'false'],
    listed: ['', '1@n1:1', '1@n1:1,2@n2:1', '2@n2:1,3@n3:1'],
  }
  const byDefault = configOf({})['controller.quorum.auto.join.enable']
  await checkCombinations(t, choices, async ({ isController, enable, listed }) => {
    const [clock, requests] = [new SimulatedClock(), []]
    const config = configOf({
      'node.id': '1',
      listeners: 'PLAINTEXT://n1:2,CONTROLLER://n1:1',
      'controller.quorum.voters': listed,
      ...(enable && { 'controller.quorum.auto.join.enable': enable }),
    })
    const quorum = await openQuorum(
      { self, isController, config, clusterId: 'cluster', epochId: 1, initialVoters: others, bootstrap: [] },
      {
        clock,
        turns: new Turns(clock),
        store: new SimulatedStore(emptyDisk(), clock, () => 1),
        peers: { send() {}, request: async (to) => Promise.reject(new Error(`request ${requests.push(to)}`)) },
        random: { below: () => 0 },
        logger: silentLogger,
        votingHistory: { wasVoter: false, isRestored: () => false },
      },
    )
    const announcement = { type: 'beginEpochRequest', epoch: 1, leader: others[0] }
    quorum.handlers.message({ nodeId: 2, ...others[0] }, 'raft', encodeMessage(self, announcement, noAttachment))
    await clock.pass(5)
    const joins = enable === undefined ? (listed.includes(',') ? listed.includes('1@') : byDefault) : enable === 'true'
    deepStrictEqual(requests.length, isController && joins ? 1 : 0)
    await quorum.close()
    deepStrictEqual(clock.timers, 0)
  })
})

t.test('a leader resigns after one and a half fetch timeouts without a majority', async (t) => {
  const world = new QuorumWorld(1, { 'controller.quorum.fetch.timeout.ms': '400' })
  await world.form(2)
  const id = await world.leader()
  await world.settled()
  const since = world.clock.monotonic()
  world.hang(3 - id)
  await world.clock.until('the resignation', () => world.quorum(id).raftStatus().role !== 'leader')
  t.equal(Math.round((world.clock.monotonic() - since) / 100), 6)
})
