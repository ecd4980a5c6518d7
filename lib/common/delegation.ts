/** The identity with which a node acts for a client of its HTTP server. See lib/node/rpc/delegation.ts. */
import { bool, message, optional, text, type ValueOf } from './message.ts'

export const delegation = message({
  clusterId: [1, text],
  /** The client listener whose limits and advertised addresses apply. */
  listener: [2, text],
  principal: [3, text],
  host: [4, text],
  /** The SASL mechanism whose credentials the sender has verified. */
  mechanism: [5, optional(text)],
  hasCertificate: [6, bool],
  /** True if the HTTP listener has its own authentication settings, which replace the client listener's. */
  hasOwnRules: [7, bool],
  /** Set for a user whose password the cluster stores. The receiver must have the same credentials for that user. */
  credentialVersion: [8, optional(text)],
})

/** A client, as the node that has authenticated it describes it. */
export type Delegation = ValueOf<typeof delegation>

/** The broker's reply. The length prefix of an introduction starts with 0 instead. */
export const delegationAccepted = Buffer.of(1)
