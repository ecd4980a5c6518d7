/**
 * The identity of a data directory: formatted for an initial voter of a new cluster, for a node that joins one, or for
 * a single-node cluster. Mismatches are rejected.
 */
import t from 'tap'
import type { NodeId } from '../../../lib/common/ids.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import type { BootstrapDeps } from '../../../lib/node/membership/cluster-bootstrap.ts'
import { establishIdentity, isFormatted, type ConfiguredIdentity } from '../../../lib/node/membership/identity.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { quorumSettings } from '../../../lib/node/start/settings.ts'
import { startNode } from '../../../lib/node/start/start.ts'
import { StartError } from '../../../lib/common/start-error.ts'
import { defaultPeerLimits } from '../../../lib/node/rpc/deps.ts'
import type { Introduction } from '../../../lib/node/rpc/introduction.ts'
import { openStore } from '../../../storage/open.ts'
import type { Identity, Store } from '../../../storage/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { VirtualClock } from '../../support/clock.ts'
import { until } from '../../support/waiting.ts'

const clusterId = systemRandom.uuid()
const voters = [1, 2, 3].map((id) => ({ id, directoryId: systemRandom.uuid(), address: `127.0.0.1:${9090 + id}` }))
const wanted: ConfiguredIdentity = {
  nodeId: 2,
  clusterId,
  dataDir: '/d',
  isController: true,
  address: '127.0.0.1:9092',
  initialVoters: [],
  voters: [],
  bootstrap: [],
}

/** Introductions of running nodes by address. */
type Network = Map<string, () => Introduction>

const portsOf = (network: Network = new Map(), address = '', isStopped = (): boolean => false): BootstrapDeps => ({
  // Unlike a node's timers, these keep the process alive.
  clock: {
    ...systemClock,
    after: (delayMs, callback) => {
      const timer = setTimeout(callback, delayMs / 100)
      return { cancel: () => clearTimeout(timer) }
    },
  },
  random: systemRandom,
  logger: silentLogger,
  introduce: (own) => network.set(address, own),
  ask: (other) => Promise.resolve(network.get(other)?.()),
  callingClusters: () => [],
  isStopped,
})

const freshStore = (): Promise<Store> =>
  openStore({
    directory: undefined,
    logger: silentLogger,
    clock: systemClock,
    onFailure: () => undefined,
    tailCacheBytes: 1000,
  })

async function refusal(changes: Partial<ConfiguredIdentity>): Promise<string> {
  return establishIdentity(await freshStore(), { ...wanted, ...changes }, portsOf()).then(
    () => 'none',
    (error: unknown) => (error instanceof StartError ? error.message : String(error)),
  )
}

t.test('formats empty directories', async (t) => {
  const store = await freshStore()
  const first = await establishIdentity(store, { ...wanted, initialVoters: voters }, portsOf())
  t.strictSame(
    first,
    { clusterId, nodeId: 2, directoryId: voters[1]?.directoryId, initialVoters: voters },
    'an initial voter takes its directory id from the voter list',
  )
  t.strictSame(
    await establishIdentity(store, { ...wanted, initialVoters: [], bootstrap: ['h:1'] }, portsOf()),
    first,
    'and keeps it',
  )
  const joining = await establishIdentity(await freshStore(), { ...wanted, bootstrap: ['h:1'] }, portsOf())
  assertMatch(t, joining, { clusterId, initialVoters: [] })
  const alone = await establishIdentity(await freshStore(), { ...wanted, clusterId: undefined }, portsOf())
  t.strictSame(alone.initialVoters, [{ id: 2, directoryId: alone.directoryId, address: '127.0.0.1:9092' }])
  const broker = await establishIdentity(
    await freshStore(),
    { ...wanted, nodeId: 7, isController: false, initialVoters: voters, bootstrap: ['h:1'] },
    portsOf(),
  )
  t.strictSame(broker.initialVoters, [], 'a broker finds the voters at its bootstrap addresses')
})

t.test('rejects a directory that does not match the config', async (t) => {
  assertMatch(
    t,
    await refusal({ clusterId: undefined, initialVoters: voters }),
    /cluster.id is not set.\n.*same new id on all initial voters/,
  )
  assertMatch(
    t,
    await refusal({ nodeId: 9, initialVoters: voters }),
    /node 9 is not among the initial voters \(1, 2, 3\)/,
  )
})

t.test('derives bootstrap addresses from controller.quorum.voters, unless the node is the only voter', (t) => {
  const listeners = 'PLAINTEXT://:9092,CONTROLLER://:9093'
  const several = quorumSettings(configOf({ listeners, 'controller.quorum.voters': '1@a:1,2@b:1' }))
  t.strictSame(several.bootstrap, ['a:1', 'b:1'])
  const alone = quorumSettings(configOf({ listeners, 'controller.quorum.voters': '1@localhost:9093' }))
  t.strictSame(alone.bootstrap, [], 'the only voter is the node itself')
  t.end()
})

t.test('the listed voters bootstrap a cluster together', async (t) => {
  const network: Network = new Map()
  const listed = voters.map(({ id, address }) => ({ id, address }))
  const bootstrap = listed.map(({ address }) => address)
  const stores = await Promise.all(listed.map(freshStore))
  const start = async (id: NodeId, store: Store, changes: Partial<ConfiguredIdentity> = {}): Promise<Identity> => {
    const address = bootstrap[id - 1] ?? ''
    const identity = await establishIdentity(
      store,
      { ...wanted, nodeId: id, clusterId: undefined, voters: listed, bootstrap, address, ...changes },
      portsOf(network, address, () => {
        attempts.push(store)
        return stopped.has(store)
      }),
    )
    network.set(address, () => ({ ...identity, isFormatted: true, voters: identity.initialVoters }))
    return identity
  }
  const stopped = new Set<Store>()
  /** The store of each attempt to find the cluster. A node checks after every attempt whether it was stopped. */
  const attempts: Store[] = []
  const untilAttempts = (store: Store, count: number) => {
    const from = attempts.length
    const made = () => attempts.slice(from).filter((other) => other === store).length
    return until(`${count} more attempts`, () => made() >= count || isFormatted(store))
  }
  const [first, second, third] = stores as [Store, Store, Store]
  const firstStart = start(1, first)
  void start(2, second)
  await Promise.all([untilAttempts(first, 30), untilAttempts(second, 30)])
  t.notOk(isFormatted(first), 'two of three wait for the third')
  t.notOk(isFormatted(second))
  const stored = second.identity?.directoryId
  stopped.add(second)
  await untilAttempts(second, 1)
  network.delete(bootstrap[1] ?? '')

  const starts = [start(3, third)]
  await untilAttempts(third, 30)
  t.notOk(isFormatted(third), 'and for the second, which has stopped')
  stopped.clear()
  starts.push(start(2, second))
  const [c, b] = await Promise.all(starts)
  await firstStart
  const a = first.identity
  t.equal(b?.directoryId, stored, 'a restart does not change the directory id')
  assertMatch(t, a?.clusterId, /^[\w][\w-]{21}$/)
  t.strictSame([b?.clusterId, c?.clusterId], [a?.clusterId, a?.clusterId])
  t.strictSame([b?.initialVoters, c?.initialVoters], [a?.initialVoters, a?.initialVoters])
  t.strictSame(
    a?.initialVoters.map(({ directoryId }) => directoryId),
    [a?.directoryId, b?.directoryId, c?.directoryId],
  )

  network.delete(bootstrap[0] ?? '')
  const wiped = await start(2, await freshStore())
  t.equal(wiped.clusterId, a?.clusterId, 'a voter without its data joins the cluster of the others')
  t.strictSame(wiped.initialVoters, [], 'and has no vote')
  t.not(wiped.directoryId, b?.directoryId)
  const other = start(1, await freshStore(), { clusterId })
  await assertRejects(t, other, { name: 'StartError', message: /belong to cluster .* but this node is configured for/ })
})

for (const count of [1, 3])
  t.test(`a quorum of ${count} listens for an existing cluster before it bootstraps a new one`, async (t) => {
    const network: Network = new Map()
    const listed = voters.slice(0, count).map(({ id, address }) => ({ id, address }))
    const bootstrap = listed.map(({ address }) => address)
    const stores = await Promise.all(listed.map(freshStore))
    const clock = new VirtualClock()
    const identities = await Promise.all(
      listed.map(async ({ id, address }, index) => {
        const identity = await establishIdentity(
          stores[index],
          { ...wanted, nodeId: id, clusterId: undefined, voters: listed, bootstrap, address },
          {
            ...portsOf(network, address),
            clock,
            // A broker of the existing cluster reaches only the last voter, and only after its longest backoff.
            callingClusters: () =>
              id === count && clock.monotonic() >= defaultPeerLimits.maxBackoffMs ? [clusterId] : [],
          },
        )
        network.set(address, () => ({ ...identity, isFormatted: true, voters: identity.initialVoters }))
        return [identity.clusterId, identity.initialVoters]
      }),
    )
    t.strictSame(identities, Array(count).fill([clusterId, []]))
  })

t.test('a voter that stopped before its directory was formatted is still one of the initial voters', async (t) => {
  const network: Network = new Map()
  const store = await freshStore()
  const directoryId = voters[1]?.directoryId ?? ''
  await store.saveIdentity({ clusterId: 'AAAAAAAAAAAAAAAAAAAAAA', nodeId: 2, directoryId, initialVoters: [] })
  network.set('a:1', () => ({ nodeId: 1, directoryId: 'x', clusterId, isFormatted: true, voters }))
  const identity = await establishIdentity(
    store,
    {
      ...wanted,
      voters: [
        { id: 1, address: 'a:1' },
        { id: 2, address: 'b:1' },
      ],
      bootstrap: ['a:1', 'b:1'],
    },
    portsOf(network, 'b:1'),
  )
  t.strictSame(identity, { clusterId, nodeId: 2, directoryId, initialVoters: voters })
})

t.test(
  'nodes bootstrap or join a cluster through controller.quorum.bootstrap.servers without cluster.id',
  async (t) => {
    const network: Network = new Map()
    const changes = { ...wanted, clusterId: undefined, bootstrap: ['a:1'] }
    const alone = await establishIdentity(await freshStore(), changes, portsOf(network, 'a:1'))
    t.equal(alone.initialVoters[0]?.id, 2, 'a controller that finds only itself bootstraps a cluster')
    network.set('a:1', () => ({ ...alone, isFormatted: true, voters: alone.initialVoters }))
    const joined = await establishIdentity(await freshStore(), { ...changes, nodeId: 3 }, portsOf(network, 'b:1'))
    assertMatch(t, joined, { clusterId: alone.clusterId, initialVoters: [] }, 'another node joins it')
  },
)

t.test('a node can be stopped while it waits for its cluster', async (t) => {
  const stop = new AbortController()
  const config = configOf({
    listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'controller.quorum.bootstrap.servers': '127.0.0.1:1',
    'cluster.id': clusterId,
  })
  const starting = startNode({
    config,
    logger: silentLogger,
    storage: 'memory',
    onFailure: (error) => t.error(error),
    stop: stop.signal,
  })
  setImmediate(() => stop.abort())
  await assertRejects(t, starting, { name: 'StartError', message: /stopped while it was starting/ })
})
