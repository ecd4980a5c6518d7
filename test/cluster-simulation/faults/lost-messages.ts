/**
 * Loses single requests and responses, which faults of the simulated TCP network cannot do. Each message is a step
 * whose name begins with its kind: `client`, `peer` or `controller`.
 */
import { release } from '../../../lib/common/buffer-pool.ts'
import { ApiError } from '../../../lib/common/errors.ts'
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import { Later } from '../../../lib/io/later.ts'
import type { ControllerRequest } from '../../../lib/node/controller/requests.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { ClusterQuorum } from '../../../lib/node/quorum/quorum.ts'
import { isFromClient } from '../../../lib/node/quorum/request-kinds.ts'
import { PeerConnection } from '../../../lib/node/rpc/peer-connection.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { Dispatcher, type Reply } from '../../../lib/node/server/network/dispatch.ts'
import { currentWorld } from '../world/world.ts'

/** Reports a message of the current process, and returns whether it is lost. */
type IsLost = (step: string, peers: readonly NodeId[]) => boolean

let isLost: IsLost | undefined

/** Replaces the rule of the previous simulation. Without a rule, messages are not intercepted. */
export function loseMessages(rule: IsLost | undefined): void {
  isLost = rule
}

/** A lost exchange with the controller fails after this time, so that a short fault includes several retries. */
const controllerTimeoutMs: Millis = 300
/** The longest delay of a request that reaches the controller after its sender has given up. */
const longestDelayMs: Millis = 10_000

const failAfter = (delayMs: Millis, error: Error): Promise<never> =>
  new Promise((_, reject) => currentWorld().after(delayMs, () => reject(error)))

const { dispatch } = Dispatcher.prototype
Dispatcher.prototype.dispatch = function (frame, connection) {
  const api = this.traitsOf(frame)?.schema.name
  const reply = dispatch.call(this, frame, connection)
  if (isLost === undefined) return reply
  const send = (value: Reply): Reply => (isLost?.(`client response to ${api}`, []) === true ? 'close' : value)
  return reply instanceof Later ? reply.map(send) : reply instanceof Promise ? reply.then(send) : send(reply)
}

const { request: requestFromPeer } = PeerConnection.prototype
PeerConnection.prototype.request = function (service, payload, timeoutMs) {
  if (isLost === undefined) return requestFromPeer.call(this, service, payload, timeoutMs)
  const peers = this.peer === undefined ? [] : [this.peer.nodeId]
  const timeOut = (): Promise<never> => failAfter(timeoutMs, new PeerError('timeout', 'the message was lost'))
  if (isLost(`peer request to ${service}`, peers)) return timeOut()
  return requestFromPeer.call(this, service, payload, timeoutMs).then((response) => {
    if (isLost?.(`peer response of ${service}`, peers) !== true) return response
    // The caller never gets this response, so it cannot release the buffer.
    release(response.header)
    return timeOut()
  })
}

const { request: requestFromController } = ClusterQuorum.prototype
ClusterQuorum.prototype.request = function (this: ClusterQuorum, request, timeoutMs) {
  const send = () => requestFromController.call(this, request, timeoutMs) as Promise<never>
  if (isLost === undefined) return send()
  const peers = addedToIsr(request, this.image)
  const step = `controller ${peers.length > 0 ? 'ISR expansion' : request.kind}`
  const timeOut = () => failAfter(controllerTimeoutMs, new ApiError('REQUEST_TIMED_OUT', 'the message was lost'))
  if (!isLost(`${step} request`, peers))
    return send().then((response) => (isLost?.(`${step} response`, peers) === true ? timeOut() : response))
  const world = currentWorld()
  // The request may be only delayed, so that its retries overtake it.
  if (!isFromClient(request) && world.random.below(8) === 0)
    world.after(world.random.below(longestDelayMs), () => void send().catch(() => undefined))
  return timeOut()
}

function addedToIsr(request: ControllerRequest, { topicsById }: MetadataImage): readonly NodeId[] {
  return (request.kind === 'alterPartition' ? request.partitions : []).flatMap(({ topicId, partition, isr }) =>
    isr.map(({ id }) => id).filter((id) => topicsById.get(topicId)?.partitions[partition]?.isr.includes(id) === false),
  )
}
