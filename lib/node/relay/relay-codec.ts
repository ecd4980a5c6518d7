/** The messages with which a broker relays requests. An encoded request and its response travel as attachments. */
import { bool, message, oneOf, optional, sint32, sint64, text, uint32, uint64, wordOf } from '../../common/message.ts'
import { messageCodec } from '../rpc/message-codec.ts'

/** The limit for each kind of request, so that a storm of clients does not displace Raft on the same connection. */
export const maxInFlight = 32

/** A Kafka request, and the client as the sender has authenticated it. */
const client = message({
  principal: [1, text],
  host: [2, text],
  listener: [3, text],
  remote: [4, text],
  /** Set if the sender had no lease during authentication. The receiver must have the same credentials for the user. */
  credentialVersion: [5, optional(text)],
  /** Whether the client has authenticated with a stored password. Release 0.8.0 and earlier ones omit it. */
  isStoredUser: [6, optional(bool)],
  /** See `StoredLogin.confirmedAt`. Release 0.8.0 and earlier ones omit it. */
  loginOffset: [7, optional(uint64)],
})

/** A request to the active controller, and the node that has made it. */
const change = message({
  nodeId: [1, sint32],
  directoryId: [2, text],
  incarnationId: [3, text],
  timeoutMs: [4, uint32],
  /** True if the receiver must not pass the request on. */
  isLastHop: [5, bool],
})

/** A lookup of the start or the end of a log, for which the sender has authorized its client. */
const offset = message({
  topicId: [1, text],
  partition: [2, sint32],
  timestamp: [3, sint64],
  isolation: [4, wordOf('readUncommitted', 'readCommitted')],
  isLastHop: [5, bool],
})

/** The response to a lookup. */
export const offsetCodec = messageCodec(
  message({ errorCode: [1, sint32], offset: [2, sint64], leaderEpoch: [3, sint32] }),
)

export const requestCodec = messageCodec(
  message({ origin: oneOf('kind', { client: [1, client], change: [2, change], offset: [3, offset] }) }),
)

/** `pauseMs` is the time for which the client must be throttled. */
export const responseCodec = messageCodec(message({ pauseMs: [1, uint32] }))
