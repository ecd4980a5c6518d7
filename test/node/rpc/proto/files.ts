/** The messages of each file in docs/proto. */
import { message, oneOf, optional } from '../../../../lib/common/message.ts'
import * as leadership from '../../../../lib/node/broker/leadership/follower-polls.ts'
import * as replica from '../../../../lib/node/broker/replication/replica-codec.ts'
import * as controller from '../../../../lib/node/quorum/controller-codec.ts'
import { raftCodec } from '../../../../lib/node/quorum/raft-codec.ts'
import { entryCodec } from '../../../../lib/node/quorum/record-codec.ts'
import { helloCodec, refusalCodec, rejectionCodec } from '../../../../lib/node/rpc/handshake.ts'
import { introductionCodec } from '../../../../lib/node/rpc/introduction.ts'
import * as batches from '../../../../lib/node/broker/corruption/batch-copies.ts'
import * as repair from '../../../../lib/node/broker/inherited-state/repair-queries.ts'
import { appliedCodec } from '../../../../lib/node/membership/change-barrier.ts'
import { delegationCodec } from '../../../../lib/node/rpc/delegation.ts'
import * as relay from '../../../../lib/node/relay/relay-codec.ts'

/** A node has one codec for each kind of request. They differ only in their response, so one message describes all. */
function controllerOutcome() {
  const tables = [...controller.outcomeCodecs].map(([kind, { type }]) => [kind, type.shape.fields])
  const responses = Object.fromEntries(tables.map(([kind, { response }]) => [kind, response]))
  return message({ ...tables[0][1], response: optional(oneOf('kind', responses)) })
}

/** Returns the type as it is on the wire, without the conversions and checks that the files cannot express. */
function onWire(type) {
  const { shape } = type
  const field = (one) => ('shape' in one ? onWire(one) : [one[0], onWire(one[1])])
  const all = (fields) => Object.fromEntries(Object.entries(fields).map(([name, one]) => [name, field(one)]))
  if (shape.kind === 'mapped' || shape.kind === 'checked') return { ...type, shape: onWire(shape.of).shape }
  if (shape.kind === 'list') return { ...type, shape: { ...shape, of: onWire(shape.of) } }
  if (shape.kind === 'message') return { ...type, shape: { ...shape, fields: all(shape.fields) } }
  return shape.kind === 'oneOf' ? { ...type, shape: { ...shape, members: all(shape.members) } } : type
}

const file = (name, description, roots) => ({
  name,
  description,
  roots: Object.entries(roots).map(([root, { type }]) => [root, onWire(type)]),
})

export const protoFiles = [
  file('connection', 'The handshake of a connection between nodes, and its error responses.', {
    Hello: helloCodec,
    Rejection: rejectionCodec,
    Introduction: introductionCodec,
    Refusal: refusalCodec,
  }),
  file('raft', 'The messages of the metadata quorum.', { Message: raftCodec }),
  file('controller', 'Requests to the active controller, and their outcomes.', {
    Request: controller.requestCodec,
    Outcome: { type: controllerOutcome() },
  }),
  file('metadata', 'The entries and snapshots of the metadata log.', { Entry: entryCodec }),
  file('replica', 'The fetches of followers. Pushes and their acknowledgements are not protobuf.', {
    Request: replica.requestCodec,
    Response: replica.responseCodec,
  }),
  file('leadership', 'The polls with which a leader confirms that its followers still follow it.', {
    Request: leadership.requestCodec,
    Response: leadership.responseCodec,
  }),
  file('relay', 'The requests that a broker relays to a peer.', {
    Request: relay.requestCodec,
    Response: relay.responseCodec,
    OffsetResponse: relay.offsetCodec,
    Delegation: delegationCodec,
  }),
  file('applied', 'The request with which a broker waits until a peer has applied a change.', {
    Request: appliedCodec,
    Response: appliedCodec,
  }),
  file('batches', 'The request with which a replica copies corrupt batches from another replica.', {
    Request: batches.requestCodec,
    Response: batches.responseCodec,
  }),
  file('repair', 'The questions to partition leaders after a quorum recovery.', {
    Request: repair.requestCodec,
    Response: repair.responseCodec,
  }),
]
