/** Tests replication over real loopback connections, including after restarts. */
import t, { type Test } from 'tap'
import { ReplicationService } from '../../../../lib/node/broker/replication/replication-service.ts'
import { PeerRouter } from '../../../../lib/node/start/listeners/peer-router.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { createPeers } from '../../../../lib/node/rpc/peers.ts'
import { PeerError, type PeerHandlers } from '../../../../lib/node/rpc/types.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { healthyBroker } from '../../metadata/plain-records.ts'
import { newIdentity, silentLogger, text } from '../../rpc/peer-nodes.ts'
import { until } from '../../../support/waiting.ts'
import { ModelReplica, numbered, plainSettings } from './replication-world.ts'

const quorum: PeerHandlers = {
  message: () => undefined,
  request: (_, service) => Promise.resolve(text(`${service} of the quorum`)),
  connected: () => undefined,
  disconnected: () => undefined,
}

/** Starts a node that connects to node 1 at `leaderPort`. */
async function startNode(t: Test, nodeId: number, leaderPort: number, brokerEpoch = 1, port = 0) {
  const peers = createPeers({}, { clock: systemClock, random: systemRandom, logger: silentLogger })
  const taken = await peers.listen('127.0.0.1', port)
  const replicas: ModelReplica[] = []
  const broker = {
    ...healthyBroker,
    brokerId: 1,
    brokerEpoch: 1,
    incarnationId: 'x',
    directoryId: 'x',
    endpoints: [
      { listener: 'CLIENTS', host: 'nowhere', port: 1 },
      { listener: 'PEER', host: '127.0.0.1', port: leaderPort },
    ],
  }
  const image = { ...emptyImage, brokers: new Map([[1, broker]]) }
  const replication = new ReplicationService(
    { nodeId, brokerEpoch, peerListener: 'PEER', settingsOf: () => plainSettings },
    {
      peers,
      clock: systemClock,
      logger: silentLogger,
      metadata: { image, subscribe: () => () => undefined },
      findReplica: ({ partition }) => replicas[partition],
    },
  )
  const home = { clock: systemClock, replicationOf: () => replication }
  for (let p = 0; p < 3; p++) replicas.push(new ModelReplica(p, nodeId, home))
  const services = new PeerRouter(quorum)
  peers.serve(newIdentity(nodeId), services)
  services.serveReplicas(replication)
  const stop = (): void => {
    replication.close()
    peers.cut()
  }
  t.teardown(stop)
  return { port: taken, peers, services, replicas, stop }
}

const lead = (replicas: readonly ModelReplica[]): void => replicas.forEach((replica) => replica.lead())
const follow = (replicas: readonly ModelReplica[]): void => replicas.forEach((replica) => replica.follow(1))

t.test('small and large batches are replicated unchanged', async (t) => {
  const leader = await startNode(t, 1, 0)
  lead(leader.replicas)
  const followers = [await startNode(t, 2, leader.port), await startNode(t, 3, leader.port)]
  for (const { replicas } of followers) follow(replicas)
  const [first, second, third] = leader.replicas as [ModelReplica, ModelReplica, ModelReplica]
  for (let n = 0; n < 100; n++) first.append(numbered(n, 70 + 13 * n))
  second.append(numbered(0, 5 << 20), numbered(1, 61))
  for (let n = 0; n < 40; n++) third.append(numbered(n, 300_000))
  await until(
    'everything is acknowledged',
    () => (first.highWatermark === 100 && second.highWatermark === 2 && third.highWatermark === 40) || undefined,
  )
  for (const { replicas } of followers) {
    for (const [p, replica] of replicas.entries())
      t.ok(Buffer.concat(replica.log).equals(Buffer.concat(leader.replicas[p]?.log ?? [])), `partition ${p}`)
  }
})

t.test('replication continues after a restart of the leader, or of a follower', async (t) => {
  const leader = await startNode(t, 1, 0)
  lead(leader.replicas)
  leader.replicas[0]?.append(numbered(0))
  const follower = await startNode(t, 2, leader.port)
  follow(follower.replicas)
  await until('it is replicated', () => leader.replicas[0]?.highWatermark === 1 || undefined)
  leader.stop()
  const again = await startNode(t, 1, 0, 2, leader.port)
  again.replicas[0]?.append(numbered(0), numbered(1))
  lead(again.replicas)
  await until(
    'the follower fetches from the restarted leader',
    () => again.replicas[0]?.highWatermark === 2 || undefined,
  )
  follower.stop()
  const restarted = await startNode(t, 2, leader.port, 3)
  follow(restarted.replicas)
  await until('the restarted follower has everything', () => restarted.replicas[0]?.log.length === 2 || undefined)
  again.replicas[2]?.append(numbered(7))
  await until('node 2 counts again', () => again.replicas[2]?.highWatermark === 1 || undefined)
})

t.test('a node serves follower fetches once its broker is running, and quorum requests at all times', async (t) => {
  const leader = await startNode(t, 1, 0)
  const other = await startNode(t, 2, leader.port)
  const target = { nodeId: 1, address: `127.0.0.1:${leader.port}` }
  leader.services.serveReplicas(undefined)
  const refused = await other.peers.request(target, 'replica', text(''), 30_000).then(
    () => undefined,
    (error: unknown) => error,
  )
  t.ok(refused instanceof PeerError)
  assertMatch(t, refused, { kind: 'failed', message: 'no broker is running on this node' })
  t.equal(
    Buffer.from((await other.peers.request(target, 'controller', text(''), 30_000)).header).toString(),
    'controller of the quorum',
  )
})
