/** Introduction requests, before and after a node knows its cluster, and alongside ordinary connections. */
import t from 'tap'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import type { Introduction } from '../../../lib/node/rpc/introduction.ts'
import { createPeers } from '../../../lib/node/rpc/peers.ts'
import { pacedClock } from '../../support/clock.ts'
import { until } from '../../support/waiting.ts'
import { silentLogger, startPeer, testCluster } from './peer-nodes.ts'
import { RawPeer } from './raw-peer.ts'

const own: Introduction = {
  nodeId: 1,
  directoryId: systemRandom.uuid(),
  clusterId: undefined,
  isFormatted: false,
  voters: [{ id: 1, directoryId: systemRandom.uuid(), address: 'a:1' }],
}
const asker = createPeers({}, { clock: pacedClock(), random: systemRandom, logger: silentLogger })
const ask = (port: number): Promise<Introduction | undefined> => asker.askIntroduction(`127.0.0.1:${port}`)

t.test('a node responds to identity requests from peers both before and after serve()', async (t) => {
  const peers = createPeers({}, { clock: pacedClock(), random: systemRandom, logger: silentLogger })
  t.teardown(() => peers.cut())
  const port = await peers.listen('127.0.0.1', 0)
  const early = ask(port)
  peers.introduce(() => own)
  t.strictSame(await early, own)
  t.strictSame(await ask(port), own)

  const [first, second] = [await RawPeer.open(t.teardown, port), await RawPeer.open(t.teardown, port)]
  first.hello({ nodeId: 2 })
  t.strictSame(await ask(port), own)
  const connected: number[] = []
  const local = { nodeId: 1, clusterId: testCluster, directoryId: own.directoryId, release: '0.1.0' }
  peers.serve(
    { ...local, incarnationId: systemRandom.uuid() },
    {
      message: () => undefined,
      request: (_, __, payload) => Promise.resolve(payload),
      connected: ({ nodeId }) => connected.push(nodeId),
      disconnected: () => undefined,
    },
  )
  await first.next('hello')
  await second.greet(3)
  t.strictSame(connected, [2, 3], 'early connections work regardless of when their first message arrives')
  t.notOk(first.closed || second.closed)
  const formatted = { ...own, clusterId: testCluster, isFormatted: true }
  peers.introduce(() => formatted)
  t.strictSame(await ask(port), formatted)
})

t.test('connections abandoned before serve() do not block new connections', async (t) => {
  const deps = { clock: pacedClock(), random: systemRandom, logger: silentLogger }
  const peers = createPeers({ maxPendingHandshakes: 2, handshakeTimeoutMs: 100 }, deps)
  t.teardown(() => peers.cut())
  const port = await peers.listen('127.0.0.1', 0)
  for (const nodeId of [2, 3]) {
    const left = await RawPeer.open(t.teardown, port)
    left.hello({ nodeId })
    left.socket.end()
  }
  peers.introduce(() => own)
  t.strictSame(await until('a connection slot is free', () => ask(port)), own)
})

t.test('a request for the identity of a peer fails if the peer does not respond', async (t) => {
  const { port, peers } = await startPeer(t.teardown)
  t.equal(await ask(port), undefined, 'the node does not introduce itself, like those of earlier releases')
  peers.cut()
  t.equal(await ask(port), undefined)
  t.equal(await asker.askIntroduction('nonsense'), undefined)
})
