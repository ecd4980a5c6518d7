/** The rule that decides whether a broker may speak for the cluster, and its effect on clients. */
import t from 'tap'
import { authorityOf, AuthorityWatch } from '../../../../lib/node/broker/leadership/authority.ts'
import { isRequestWithin } from '../../../../lib/node/server/network/request-scope.ts'
import { ClientRedirects } from '../../../../lib/node/start/membership/client-redirects.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { SimulatedClock } from '../../../support/clock.ts'

t.test('a broker without a lease is outdated only if the cluster may have moved on', async (t) => {
  const lost = { hasLease: false, ownEndOffset: 10, witnesses: [], isConnected: true, hasWaited: true }
  const cases = [
    ['a lease', { hasLease: true, witnesses: [11] }, 'leased'],
    ['a peer with newer metadata', { witnesses: [undefined, 10, 11] }, 'outdated'],
    ['a peer with the same metadata', { witnesses: [10] }, 'unconfirmed'],
    ['a peer without a controller', { witnesses: [undefined] }, 'survivor'],
    ['dead peers', { isConnected: false }, 'survivor'],
    ['connections that closed during a pause', { isConnected: false, hasWaited: false }, 'unconfirmed'],
    ['silent peers', {}, 'outdated'],
    ['peers that were just asked', { hasWaited: false }, 'unconfirmed'],
  ]
  for (const [name, evidence, expected] of cases) t.equal(authorityOf({ ...lost, ...evidence }), expected, name)
})

t.test('a survivor keeps its clients for one session after a peer has reconnected', async (t) => {
  const clock = new SimulatedClock()
  const watch = new AuthorityWatch({
    nodeId: 1,
    sessionTimeoutMs: 2000,
    clock,
    session: { isSessionExpired: true, isHeartbeatOverdue: true },
    image: () => ({ endOffset: 10, brokers: new Map([[2, { brokerId: 2, fenced: false }]]) }),
    isConnected: () => clock.monotonic() > 5000,
    ping: async () => undefined,
  })
  const changes = {}
  let latest
  watch.onCheck = (authority) => {
    if (authority !== latest) changes[clock.monotonic()] = latest = authority
  }
  watch.check()
  await clock.pass(10_000)
  t.strictSame(changes, { 0: 'unconfirmed', 500: 'survivor', 5100: 'unconfirmed', 7000: 'outdated' })
})

t.test('a broker keeps its clients while it reaches a new controller', async (t) => {
  const session = { isSessionExpired: true, isHeartbeatOverdue: true, isFailingOver: true }
  const image = () => ({ endOffset: 10, brokers: new Map() })
  const watch = new AuthorityWatch({ nodeId: 1, sessionTimeoutMs: 2000, clock: new SimulatedClock(), session, image })
  watch.controllerResponded(11)
  watch.check()
  t.equal(watch.current, 'unconfirmed')
  session.isFailingOver = false
  watch.check()
  t.equal(watch.current, 'outdated')
})

t.test('each request needs the scope of the state that it relies on', async (t) => {
  const cases = [
    ['DescribeHealth', 0, {}, 'node'],
    ['Metadata', 1, { topics: [] }, 'node'],
    ['Metadata', 0, { topics: [] }, 'cluster'],
    ['Metadata', 1, { topics: null }, 'cluster'],
    ['DescribeConfigs', 1, { resources: [{ resourceType: 4, resourceName: '1' }] }, 'node'],
    ['DescribeConfigs', 1, { resources: [{ resourceType: 2, resourceName: 'a' }] }, 'cluster'],
    ['ShareFetch', 1, {}, 'node'],
    ['Fetch', 4, {}, 'partitions'],
    ['FindCoordinator', 1, {}, 'cluster'],
    ['AnApiOfTheFuture', 0, {}, 'cluster'],
  ] as const
  for (const [api, version, request, expected] of cases) {
    const narrowest = ['node', 'partitions', 'cluster'].find((scope) => isRequestWithin(scope, api, version, request))
    t.equal(narrowest, expected, `${api} ${version} ${JSON.stringify(request)}`)
  }
})

t.test('an outdated broker disconnects its clients once, and serves the partitions that it must lead', async (t) => {
  let [leaders, scope, disconnects] = [{}, 'cluster', []]
  const redirects = new ClientRedirects({
    logger: silentLogger,
    countLeaders: () => leaders,
    serve: (served) => (scope = served),
    disconnectOutside: (kept) => disconnects.push(kept),
  })
  const after = (authority, certain, doubtful) => {
    leaders = { certain, doubtful }
    disconnects = []
    redirects.update(authority)
    return { scope, disconnects }
  }
  t.strictSame(after('unconfirmed', 0, 2), { scope: 'cluster', disconnects: [] })
  t.strictSame(after('outdated', 2, 0), { scope: 'partitions', disconnects: ['partitions'] })
  t.strictSame(after('outdated', 1, 1), { scope: 'partitions', disconnects: ['node'] })
  t.strictSame(after('outdated', 1, 1), { scope: 'partitions', disconnects: [] })
  t.strictSame(after('survivor', 0, 2), { scope: 'cluster', disconnects: [] })
  t.strictSame(after('outdated', 0, 0), { scope: 'node', disconnects: ['node'] })
})

t.test('only a prompt response shows that a peer has no lease either', async (t) => {
  for (const [roundTripMs, expected] of [
    [100, 'survivor'],
    [1200, 'unconfirmed'],
  ]) {
    const clock = new SimulatedClock()
    const watch = new AuthorityWatch({
      nodeId: 1,
      sessionTimeoutMs: 2000,
      clock,
      session: { isSessionExpired: true, isHeartbeatOverdue: true },
      image: () => ({ endOffset: 10, brokers: new Map([[2, { brokerId: 2, fenced: false }]]) }),
      isConnected: () => true,
      ping: () => new Promise((resolve) => clock.after(roundTripMs, () => resolve({}))),
    })
    watch.check()
    await clock.pass(3000)
    t.equal(watch.current, expected)
  }
})
