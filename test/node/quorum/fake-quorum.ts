/** The quorum of one node, with a fake replica, a fake controller and a fake network. */
import { Turns } from '../../../lib/io/turns.ts'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { decodeRequest, encodeOutcome } from '../../../lib/node/quorum/controller-codec.ts'
import { ClusterQuorum } from '../../../lib/node/quorum/quorum.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { FakeReplica } from './fake-replica.ts'

export const unregister = { kind: 'unregisterBroker', brokerId: 3 }
export const answered = { kind: 'answered', response: {}, endOffset: 0 }
export const never = () => new Promise(() => {})

/**
 * Creates the quorum of node 1, which by default leads epoch 5. `decide` acts as the local and the remote controller,
 * and returns an outcome or a raw payload. As the remote one, it receives the encoded request.
 * `told` has the arguments with which each neighbour was last notified.
 */
export function quorumOf(status, decide = async () => answered) {
  const [clock, replica, told, sent] = [
    new SimulatedClock(),
    new FakeReplica(status),
    { replica: {}, controller: {} },
    [],
  ]
  const listeners = (owner, ...names) =>
    Object.fromEntries(names.map((name) => [name, (...values) => void (told[owner][name] = values)]))
  Object.assign(replica, listeners('replica', 'message', 'connected', 'disconnected', 'close'))
  const controller = {
    ...listeners('controller', 'peerFailed', 'close'),
    describeQuorum: () => 'the view',
    request: (request, timeoutMs) => (sent.push({ request, timeoutMs }), decide()),
  }
  const request = async (to, _, { header, attachments }) => {
    sent.push({ to, at: clock.monotonic(), attachments, ...decodeRequest(header) })
    const outcome = await decide(header)
    return { header: outcome.header ?? encodeOutcome(unregister.kind, outcome), attachments: [] }
  }
  const deps = { replica, controller, clock, peers: { request }, peerView: new PeerView(2000), turns: new Turns(clock) }
  const quorum = new ClusterQuorum(
    { nodeId: 1, requestTimeoutMs: 5000 },
    { ...deps, logger: { warn: () => undefined } },
  )
  return { quorum, clock, replica, told, sent, peerView: deps.peerView, change: (fields) => replica.change(fields) }
}
