/** Changes wait for the leases of brokers, and for a controller. */
import t from 'tap'
import { between, assertMatch } from '../../support/assertions.ts'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as changes from './changes.ts'

const scenes = await loadSimulated<typeof changes>('liveness/changes.ts', 'liveness', [])
const seed = chooseSeed()
/** With a lease, a broker forwards a change immediately. Without one, it must first confirm its ACLs. */
const leases = [{}, { 'broker.session.timeout.ms': '120000' }]

t.test('a revocation waits for a broker that a firewall rejects, although it is fenced and disconnected', async (t) => {
  for (const revoked of ['topic', 'topic, repeated', 'permission', 'denial', 'password'])
    for (const through of ['controller', 'third'])
      for (const afterMs of [300, 6010]) {
        const scene = { revoked, through, afterMs }
        t.strictSame(await scenes.revokeBehindFirewall(seed, scene), { before: true, after: 0 }, JSON.stringify(scene))
      }
})

t.test('followers that also lack a deletion do not let their leader acknowledge writes', async (t) => {
  for (const fault of ['reject', 'cut'])
    for (const [replicas, isLastFenced] of [
      [2, false],
      [5, false],
      [2, true],
    ])
      t.strictSame(
        await scenes.deleteBehindFault(seed, { fault, replicas, isLastFenced }),
        { before: 'NONE', after: 0 },
        `${fault}, ${replicas} replicas${isLastFenced ? ', and a restarted peer' : ''}`,
      )
})

t.test('the deletion of one topic does not stop the other topics of a broker without a lease', async (t) => {
  for (const replicas of [2, 5])
    t.strictSame(
      await scenes.deleteBehindFault(seed, { fault: 'reject', replicas, deleted: 'other' }),
      { before: 'NONE', after: 12 },
      `${replicas} replicas`,
    )
})

t.test('a change that waits for the controller does not outlive a revocation for its user', async (t) => {
  const faults = [
    { fault: 'reject', healed: 'all links' },
    { fault: 'reject', healed: 'the link to a peer' },
    { fault: 'cut', healed: 'all links' },
    { fault: 'reject', healed: 'all links', configs: { 'allow.everyone.if.no.acl.found': 'true' } },
  ]
  for (const fault of faults)
    for (const revoked of ['permission', 'denial', 'user', 'password', 'nothing of this user']) {
      // A session outlives a change of its password, as in Kafka. Without any ACL, the last setting allows the change.
      const isChanged = ['password', 'nothing of this user', fault.configs && 'permission'].includes(revoked)
      const result = await scenes.holdChangeDuringRevocation(seed, { ...fault, revoked })
      // A broker closes the connections of a deleted user, and all connections once it knows that it is cut off.
      const mayClose = revoked === 'user' || fault.fault === 'cut'
      t.strictSame(
        result,
        {
          error: mayClose && result.error === 'closed' ? 'closed' : isChanged ? 'NONE' : 'REQUEST_TIMED_OUT',
          isChanged,
        },
        `${revoked}, ${JSON.stringify(fault)}`,
      )
    }
})

t.test('a deletion of a topic, for which its broker catches up first, does not outlive its user', async (t) => {
  for (const revoked of ['user', 'nothing of this user']) {
    const scene = { fault: 'reject', healed: 'all links', revoked, kind: 'deletion' }
    t.equal((await scenes.holdChangeDuringRevocation(seed, scene)).isChanged, revoked !== 'user', revoked)
  }
})

t.test('the automatic creation of a topic does not outlive a revocation for its user', async (t) => {
  for (const revoked of ['permission', 'denial', 'user', 'nothing of this user']) {
    const configs = { 'auto.create.topics.enable': 'true' }
    const scene = { fault: 'cut', healed: 'all links', revoked, configs, kind: 'automatic creation' }
    const { isChanged } = await scenes.holdChangeDuringRevocation(seed, scene)
    t.equal(isChanged, revoked === 'nothing of this user', revoked)
  }
})

t.test('a new connection with a replaced password changes nothing through a broker that is cut off', async (t) => {
  for (const kind of ['config', 'deletion', 'automatic creation']) {
    const configs = { 'auto.create.topics.enable': 'true' }
    const scene = { fault: 'reject', healed: 'all links', revoked: 'password', configs, kind, isLate: true }
    t.equal((await scenes.holdChangeDuringRevocation(seed, scene)).isChanged, false, kind)
  }
})

t.test("a deleted user's open connection changes nothing through a relay", async (t) => {
  for (const kind of ['config', 'deletion', 'automatic creation'])
    for (const isDeleted of [false, true])
      t.equal(await scenes.changeThroughRelay(seed, { kind, isDeleted }), !isDeleted, `${kind}, deleted: ${isDeleted}`)
})

t.test('an automatic creation waits for a controller, also for a client that has just authenticated', async (t) => {
  t.strictSame(await scenes.createWithoutQuorum(seed), { error: 'LEADER_NOT_AVAILABLE', hasWaited: true })
})

t.test('an automatic creation that fails writes nothing to the metadata log', async (t) => {
  t.equal(await scenes.failToCreateAutomatically(seed), 0)
})

t.test("another client's change waits for a quorum that returns after 40 seconds", async (t) => {
  const rejections = {
    unregisterBroker: ['BROKER_ID_NOT_REGISTERED'],
    addRaftVoter: ['INVALID_REQUEST'],
    removeRaftVoter: ['VOTER_NOT_FOUND'],
  }
  for (const configs of leases) {
    const results = await scenes.changeWithoutQuorum(seed, { downMs: 40_000, isSamsa: false, configs })
    for (const [name, result] of Object.entries(results))
      assertMatch(t, result, { errors: rejections[name] ?? [], seconds: between(37, 45) }, name)
  }
})

t.test("without a quorum, Samsa's client gets the reason in 5 seconds, and another within a minute", async (t) => {
  for (const configs of leases)
    for (const isSamsa of [true, false]) {
      const results = await scenes.changeWithoutQuorum(seed, { downMs: 100_000, isSamsa, configs })
      const seconds = isSamsa ? between(1, 5) : between(50, 59)
      for (const [name, result] of Object.entries(results))
        assertMatch(t, result, { errors: ['NOT_CONTROLLER'], seconds }, name)
    }
})

t.test('a change is dropped if its client leaves while there is no quorum', async (t) => {
  for (const configs of leases)
    t.strictSame(await scenes.leaveWithoutQuorum(seed, configs), { hasController: true, isChanged: false })
})

t.test('a broker that stops fails the changes that wait for a controller or for a lease', async (t) => {
  for (const [awaited, error] of Object.entries({ controller: 'NOT_CONTROLLER', lease: 'REQUEST_TIMED_OUT' }))
    assertMatch(
      t,
      await scenes.stopWhileWaiting(seed, awaited),
      { errors: [error], afterMs: between(0, 4000) },
      awaited,
    )
})
