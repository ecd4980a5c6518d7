/**
 * Sends well-framed but invalid messages to the inter-node and HTTP listeners. The node must survive and keep serving
 * its clients.
 */
import t, { type Test } from 'tap'
import { encodePeerRequest } from '../../lib/node/broker/transactions/peer-messages.ts'
import { encodeRequest as encodeFollowerRequest } from '../../lib/node/broker/replication/replica-codec.ts'
import { errorCode } from '../../lib/common/errors.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { emptyImage } from '../../lib/node/metadata/image.ts'
import { describeCluster } from '../../lib/protocol/schemas/60-describe-cluster.ts'
import { encodeRequest } from '../../lib/node/quorum/controller-codec.ts'
import { encodeMessage, noAttachment } from '../../lib/node/quorum/raft-codec.ts'
import { frameKinds } from '../../lib/node/rpc/peer-frames.ts'
import type { Payload, PeerService } from '../../lib/node/rpc/types.ts'
import { randomRequest } from '../node/controller/random-request.ts'
import { askAt } from '../web/http/node-http.ts'
import { RawPeer } from '../node/rpc/raw-peer.ts'
import { type NodeProcess, removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { chooseSeed, rounds, seeded, type Seeded } from '../support/seed.ts'
import { ResponseError, createTopic } from '../support/topics.ts'
import { Wire } from '../support/wire.ts'

const requests = rounds(2000)
const random = seeded(chooseSeed())

async function start(t: Test, set: Readonly<Record<string, string>>, port?: number): Promise<NodeProcess> {
  const dataDir = await temporaryFolder()
  const node = await startNodeProcess({ dataDir, set, ...(port === undefined ? {} : { port }) })
  t.teardown(async () => {
    await node.kill()
    await removeFolder(dataDir)
  })
  return node
}

async function stillWorks(t: Test, node: NodeProcess, mayLackBroker = false): Promise<void> {
  t.equal(node.child.ending(), undefined, `the node is still running ${node.child.stderr().slice(-2000)}`)
  const wire = await Wire.open(node.port)
  // A fuzzed request may have replaced the broker's registration, in which case no topic can be created.
  const hasNoBroker = (error: unknown): boolean =>
    mayLackBroker && error instanceof ResponseError && error.code === errorCode('INVALID_REPLICATION_FACTOR')
  const failure = await createTopic(wire, 'afterwards', 1).then(
    () => undefined,
    (error) => (hasNoBroker(error) ? undefined : String(error)),
  )
  t.equal(failure, undefined, 'it serves its clients')
  wire.close()
}

/** Overwrites a few bytes with extreme values, and sometimes truncates the result. */
function corrupt(bytes: Uint8Array, random: Seeded): Buffer {
  const copy = Buffer.from(bytes)
  for (let i = random.below(4); i > 0 && copy.length > 0; i--)
    copy[random.below(copy.length)] = random.pick([0, 1, 0x7f, 0x80, 0xff, random.below(256)])
  return random.below(4) === 0 ? copy.subarray(0, random.below(copy.length + 1)) : copy
}

function peerRequest(random: Seeded): { readonly service: PeerService; readonly payload: Payload } {
  switch (random.below(4)) {
    case 0: {
      const header = encodeRequest(randomRequest(emptyImage, random), 100)
      return { service: 'controller', payload: { header, attachments: [] } }
    }
    case 1: {
      const request = { brokerEpoch: 1, sessionId: random.below(3), sequence: random.below(3), seen: -1 }
      return {
        service: 'replica',
        payload: encodeFollowerRequest({ ...request, changed: [], forgotten: [] }, undefined),
      }
    }
    case 2: {
      const joins = [{ transactionalId: 't', producerId: 1, producerEpoch: 0, partitions: [], how: 'verify' as const }]
      return { service: 'transaction', payload: encodePeerRequest({ kind: 'join', joins }) }
    }
    default: {
      const position = { offset: random.below(9), epoch: 1 }
      const message = { type: 'fetchRequest', epoch: 1, position, highWatermark: 0 } as const
      return { service: 'raft', payload: encodeMessage({ id: 1, directoryId: undefined }, message, noAttachment) }
    }
  }
}

t.test('a node survives corrupt inter-node messages', async (t) => {
  const [port, peerPort] = [await freePort(), await freePort()]
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${peerPort}`
  const node = await start(t, { listeners, 'controller.listener.names': 'CONTROLLER' }, port)
  const wire = await Wire.open(port)
  const { clusterId } = await wire.request(describeCluster, 1, { includeClusterAuthorizedOperations: false })
  wire.close()
  let peer: RawPeer | undefined
  for (let sent = 0; sent < requests && node.child.ending() === undefined; sent++) {
    if (peer === undefined || peer.closed) {
      peer = await RawPeer.open((close) => t.teardown(close), peerPort)
      peer.hello({ clusterId })
      await peer.next('hello')
    }
    const { service, payload } = peerRequest(random)
    const attachments = [...payload.attachments, ...(random.below(5) === 0 ? [random.bytes(random.below(50))] : [])]
    const kind = service === 'raft' ? frameKinds.message : frameKinds.request
    peer.write(kind, service, sent, { header: corrupt(payload.header, random), attachments })
    if (sent % 50 === 0) await new Promise((resolve) => setTimeout(resolve, 5))
  }
  await stillWorks(t, node, true)
})

const paths = ['topics', 'groups', 'configs', 'cluster', 'records', 'live', 'topics/a', 'topics/a/records', 'groups/g']
const restPaths = ['/topics', '/topics/a', '/topics/a/partitions/0', '/consumers/g', '/consumers/g/instances/i/records']
const bodies = [
  '',
  'null',
  '[]',
  '{"records":null}',
  '{"records":[{"value":{"a":1e999}}]}',
  '{"records":[{"partition":-5,"value":"x"}]}',
  '{"name":"\\ud800","partitions":1e99}',
  '{"name":{"__proto__":1}}',
  '{"offsets":[{"topic":"a","partition":1e20,"offset":-9}]}',
  `${'['.repeat(5000)}`,
]

t.test('a node survives invalid HTTP requests', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`
  const node = await start(t, { 'samsa.http.listener': url })
  const ask = askAt(url)
  const types = [
    'application/json',
    'application/vnd.kafka.json.v2+json',
    'application/vnd.kafka.binary.v2+json',
    'x/y',
  ]
  const one = async (): Promise<void> => {
    const path = random.below(2) === 0 ? `/api/${random.pick(paths)}` : random.pick(restPaths)
    const query = random.pick(['', '', '?partition=1e9&offset=-1', '?timeout=0&max_bytes=0', '?%ff=%00', '?limit=NaN'])
    const headers = { 'content-type': random.pick(types), accept: random.pick(types) }
    const method = random.pick(['GET', 'POST', 'PUT', 'PATCH', 'DELETE'])
    // Do not wait for streaming responses, which never end.
    const given = new Promise((resolve) => setTimeout(resolve, 200))
    await Promise.race([ask(method, `${path}${query}`, random.pick(bodies), headers).catch(() => undefined), given])
  }
  for (let sent = 0; sent < requests / 10 && node.child.ending() === undefined; sent += 10)
    await Promise.all(Array.from({ length: 10 }, one))
  await stillWorks(t, node)
})
