/** Tests when a controller asks to join the voters, and what it remembers about having been a voter. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { generationSize } from '../../../lib/common/generations.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { openQuorum } from '../../../lib/node/quorum/open.ts'
import { encodeMessage, noAttachment } from '../../../lib/node/quorum/raft-codec.ts'
import { VoterJoin } from '../../../lib/node/quorum/voter-join.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { keepingLogger } from '../../storage/stores.ts'
import { assertMatch, between, checkMatch } from '../../support/assertions.ts'
import { pausesBetween } from '../../support/backoff.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { voters } from './fake-replica.ts'
import { QuorumWorld } from './quorum-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'

const [self, ...others] = voters

const replaced = { ...self, directoryId: 'lost' }

/**
 * Starts the auto-join of node 1, whose leader needs 10 ms for a request, and fails with `errors` in turn. `entry` is
 * the committed voter with the id of node 1, and `status` overrides what the local replica knows.
 */
function joining({ entry, autoJoin = true, wasVoter = false, isRestored = false, errors = [], status = {} }) {
  const [clock, logger, requests, onStatus, onImage] = [new SimulatedClock(), keepingLogger(), [], new Set(), new Set()]
  const history = { wasVoter, writes: 0, isRestored: () => isRestored }
  history.setWasVoter = (value) => Object.assign(history, { wasVoter: value, writes: history.writes + 1 })
  const subscribeTo = (listeners) => (listener) => (listeners.add(listener), () => listeners.delete(listener))
  const quorum = { onStatus: subscribeTo(onStatus), subscribe: subscribeTo(onImage) }
  const commit = (own, epoch = 1) => {
    const set = own === undefined ? others : [own, ...others]
    const isVoter = own?.directoryId === self.directoryId
    quorum.raftStatus = () => ({ leader: others[0], voters: set, isVoter, ...status })
    for (const listener of onStatus) listener()
    quorum.image = { epoch, voters: { voters: set } }
    for (const listener of onImage) listener(undefined, quorum.image)
  }
  quorum.request = async ({ kind, voter }) => {
    const error: unknown = errors[requests.push({ kind, at: clock.monotonic() }) - 1]
    await clock.sleep(10)
    if (error !== undefined) throw error as Error
    if (kind !== 'describeQuorum') commit(voter, quorum.image.epoch)
    return quorum.image.voters
  }
  commit(entry)
  const join = new VoterJoin({ self, autoJoin }, quorum, { clock, logger, votingHistory: history })
  const changes = () => requests.map(({ kind }) => kind).filter((kind) => kind !== 'describeQuorum')
  const subscriptions = () => onStatus.size + onImage.size
  return { join, clock, requests, changes, lines: logger.lines, history, commit, subscriptions }
}

t.test('a controller repairs its voter entry without pauses, unless an operator has removed it', async (t) => {
  const moved = { ...self, address: 'old:1' }
  const cases = {
    current: { entry: self, expected: [] },
    moved: { entry: moved, expected: ['updateVoter'] },
    movedWithoutAutoJoin: { entry: moved, autoJoin: false, expected: ['updateVoter'] },
    replaced: { entry: replaced, expected: ['removeVoter', 'addVoter'] },
    replacedFormerVoter: { entry: replaced, wasVoter: true, expected: ['removeVoter', 'addVoter'] },
    replacedWithoutAutoJoin: { entry: replaced, autoJoin: false, expected: [], isRecorded: false },
    new: { expected: ['addVoter'] },
    newWithoutAutoJoin: { autoJoin: false, expected: [], isRecorded: false },
    removed: { wasVoter: true, expected: [] },
    removedAndRestored: { wasVoter: true, isRestored: true, expected: ['addVoter'] },
    restoredWithoutAutoJoin: { wasVoter: true, isRestored: true, autoJoin: false, expected: [] },
  }
  await checkCases(t, cases, async ({ expected, isRecorded = true, ...settings }) => {
    const { clock, requests, changes, history } = joining(settings)
    await clock.pass(5000)
    deepStrictEqual({ changes: changes(), wasVoter: history.wasVoter }, { changes: expected, wasVoter: isRecorded })
    for (const request of requests) checkMatch(request, { at: between(0, 50) })
  })
})

t.test('an observer asks to join only once it knows the leader and the voters', async (t) => {
  t.strictSame(joining({ status: { leader: undefined } }).changes(), [])
  t.strictSame(joining({ status: { voters: [] } }).changes(), [])
  t.strictSame(joining({}).changes(), ['addVoter'])
})

t.test('being a voter is recorded once, and only if both the committed and the latest voters agree', async (t) => {
  await checkCombinations(t, { isCommitted: booleans, isLatest: booleans }, ({ isCommitted, isLatest }) => {
    const entry = isCommitted ? self : undefined
    const { history, commit } = joining({ entry, status: { voters: isLatest ? voters : others } })
    commit(entry)
    checkMatch(history, isCommitted && isLatest ? { wasVoter: true, writes: 1 } : { wasVoter: false, writes: 0 })
  })
})

t.test('a removed voter logs that once, and rejoins when it learns that its directory was restored', async (t) => {
  const { commit, lines, changes, history } = joining({ wasVoter: true })
  commit(undefined)
  assertMatch(t, { lines, changes: changes() }, { lines: [{ message: /was removed from the voter set/ }], changes: [] })
  history.isRestored = () => true
  commit(undefined)
  t.strictSame(changes(), ['addVoter'])
})

t.test('a running voter rejoins only if a quorum recovery has removed it', async (t) => {
  const choices = { isRecovery: booleans, wasRemoved: booleans, isRestored: booleans }
  await checkCombinations(t, choices, async ({ isRecovery, wasRemoved, isRestored }) => {
    const { clock, changes, commit } = joining({ entry: self, isRestored })
    await clock.pass(100)
    if (wasRemoved) commit(undefined)
    commit(undefined, isRecovery ? generationSize : 2)
    await clock.pass(50)
    deepStrictEqual(changes(), isRecovery && !wasRemoved ? ['addVoter'] : [])
  })
})

t.test('a controller retries failed requests after a pause, and logs only new reasons', async (t) => {
  const [a, b] = ['a', 'b'].map((reason) => new ApiError('REQUEST_TIMED_OUT', reason))
  const errors = [a, a, b, new Error('bug'), undefined, b, undefined, a]
  const { clock, requests, changes, lines } = joining({ entry: replaced, errors })
  await clock.pass(60_000)
  t.strictSame(changes(), [...Array(5).fill('removeVoter'), 'addVoter', 'addVoter'])
  const pauses = errors.map((error) => (error === undefined ? 10 : between(100, 2000)))
  assertMatch(t, pausesBetween(requests.map(({ at }) => at)), pauses)
  const levels = lines.map(({ level }) => level).filter((level) => level !== 'info')
  t.strictSame(levels, ['warn', 'warn', 'error', 'warn'])
})

t.test('a closed controller sends no more requests, and leaves no timer or subscription', async (t) => {
  const choices = { error: [undefined, new ApiError('NOT_CONTROLLER')], closedAt: [5, 15] }
  await checkCombinations(t, choices, async ({ error, closedAt }) => {
    const { join, clock, requests, subscriptions } = joining({ entry: replaced, errors: [error] })
    await clock.pass(closedAt)
    join.close()
    requests.length = 0
    await clock.pass(10)
    const left = { requests, timers: clock.timers, subscriptions: subscriptions() }
    deepStrictEqual(left, { requests: [], timers: 0, subscriptions: 0 })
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
