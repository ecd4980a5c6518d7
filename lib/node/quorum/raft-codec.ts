/**
 * Encodes and decodes Raft messages. Decoding validates everything that the core relies on: numbers are in range,
 * offsets and epochs increase, and attachments have the declared length.
 */
import { unreachable } from '../../common/assert.ts'
import { type EpochId, unknownEpochId } from '../../common/epoch-ids.ts'
import type { DirectoryId, Epoch, NodeId, Offset } from '../../common/ids.ts'
import {
  bool,
  checked,
  list,
  mapped,
  message,
  oneOf,
  optional,
  sint32,
  sint64,
  text,
  type Type,
  uint32,
  uint64,
  type ValueOf,
} from '../../common/message.ts'
import { MalformedMessageError, messageCodec } from '../rpc/message-codec.ts'
import type { Payload } from '../rpc/types.ts'
import type { EpochStart, Position } from '../../../raft/epochs.ts'
import type { Destination, FetchResult, FetchSnapshotResult, Message, SnapshotId } from '../../../raft/messages.ts'
import type { ReplicaKey, Voter, VoterSetEntry } from '../../../raft/replica.ts'
import type { LineageEpoch } from '../../../storage/types.ts'

/** The bytes attached to a message: entries, or one chunk of a snapshot whose full size is `totalBytes`. */
export type Attachment =
  | { readonly kind: 'none' }
  | { readonly kind: 'entries'; readonly bytes: readonly Uint8Array[] }
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array; readonly totalBytes: number }

/** The epoch ids that accompany a message. Earlier releases neither send nor read them. */
export interface EpochIds {
  /** The epoch id of `position.epoch` in a fetch request, or `unknownEpochId` in other messages. */
  readonly positionId: EpochId
  /** The sender's lineage, or its last epochs. Version 0.3.0 sends it only in the responses of a leader. */
  readonly lineage: readonly LineageEpoch[]
  /** The end of the sender's committed entries. Version 0.3.0 does not send it. */
  readonly committedEnd: Offset | undefined
}

const noEpochIds: EpochIds = { positionId: unknownEpochId, lineage: [], committedEnd: undefined }

/** A decoded message. */
export interface ReceivedMessage extends EpochIds {
  readonly to: Destination
  readonly message: Message
  readonly attached: Attachment
}

/** The attachment of a message that carries no bytes. */
export const noAttachment: Attachment = { kind: 'none' }

const maxEpoch = 0x7fffffff
const maxNameLength = 300

const nameProblem = (name: string): string | undefined =>
  name.length <= maxNameLength ? undefined : `a name of ${name.length} characters`

const epoch: Type<Epoch> = checked(uint32, (value) => (value <= maxEpoch ? undefined : `epoch ${value}`))
const offset: Type<Offset> = uint64
const name = checked(text, nameProblem)
const nodeId: Type<NodeId> = checked(sint32, (id) => (id >= 0 ? undefined : `a replica with id ${id}`))
const directoryId: Type<DirectoryId> = checked(text, (id) =>
  id === '' ? 'a replica without a directory' : nameProblem(id),
)

const key = { id: [1, nodeId], directoryId: [2, directoryId] } as const
const replicaKey: Type<ReplicaKey> = message(key)
const voter: Type<Voter> = message({ ...key, address: [3, name] })
const leader = optional(voter)

const voterSet: Type<VoterSetEntry> = checked(
  message({ offset: [1, sint64], voters: [2, list(voter)] }),
  (set): string | undefined => {
    if (set.offset < -1) return `voters at ${set.offset}`
    return new Set(set.voters.map(({ id }) => id)).size === set.voters.length
      ? undefined
      : 'two voters with the same id'
  },
)

const position: Type<Position> = message({ offset: [1, offset], epoch: [2, epoch] })
const endOfEpoch = message({ endOffset: [1, offset], epoch: [2, epoch] })
const snapshot: Type<SnapshotId> = checked(endOfEpoch, ({ endOffset }) =>
  endOffset > 0 ? undefined : 'an empty snapshot',
)
const epochStart: Type<EpochStart> = message({ epoch: [1, epoch], startOffset: [2, offset] })

/** The entries that start at the fetch position. The attachment contains their concatenated bytes. */
const entries = message({
  lengths: [1, list(uint32)],
  epochs: [2, list(epochStart)],
  voterSets: [3, list(voterSet)],
  highWatermark: [4, optional(offset)],
  logEndOffset: [5, offset],
})

/** A snapshot chunk. The attachment contains its bytes, and `totalBytes` is the size of the whole snapshot. */
const chunk = message({ voterSet: [1, voterSet], totalBytes: [2, uint64] })

/** The message types, which have the same names as in raft/messages.ts. */
const body = oneOf('type', {
  voteRequest: [10, message({ preVote: [1, bool], position: [2, position] })],
  voteResponse: [
    11,
    message({ leader: [1, leader], preVote: [2, bool], granted: [3, bool], grantedUnverified: [4, optional(bool)] }),
  ],
  beginEpochRequest: [12, message({ leader: [1, voter] })],
  beginEpochResponse: [13, message({ leader: [1, leader] })],
  endEpochRequest: [14, message({ successors: [1, list(replicaKey)] })],
  fetchRequest: [15, message({ position: [1, position], highWatermark: [2, offset] })],
  fetchResponse: [
    16,
    message({
      leader: [1, leader],
      position: [2, position],
      result: oneOf('kind', {
        entries: [10, entries],
        diverging: [11, endOfEpoch],
        snapshot: [
          12,
          mapped(
            snapshot,
            (of: { readonly snapshot: SnapshotId }) => of.snapshot,
            (id) => ({ snapshot: id }),
          ),
        ],
        notLeader: [13, message({})],
      }),
    }),
  ],
  fetchSnapshotRequest: [17, message({ snapshot: [1, snapshot], bytePosition: [2, uint64] })],
  fetchSnapshotResponse: [
    18,
    message({
      leader: [1, leader],
      snapshot: [2, snapshot],
      bytePosition: [3, uint64],
      result: oneOf('kind', { chunk: [10, chunk], notFound: [11, message({})], notLeader: [12, message({})] }),
    }),
  ],
})

/** The epochs of a lineage. */
export const lineageEpochs = list(message({ epoch: [1, epoch], startOffset: [2, offset], id: [3, uint64] }))

const raftMessage = message({
  /** The receiver. The id is negative if only its address is known; the directory is empty if unknown. */
  toId: [1, sint32],
  toDirectoryId: [2, name],
  /** The sender's epoch. */
  epoch: [3, epoch],
  positionId: [4, uint64],
  lineage: [5, lineageEpochs],
  committedEnd: [6, optional(offset)],
  body,
})

/** The codec of the message header, which excludes attachments. */
export const raftCodec = messageCodec(raftMessage)

type Body = ValueOf<typeof body>
type FetchResultFields = Extract<Body, { type: 'fetchResponse' }>['result']
type SnapshotResultFields = Extract<Body, { type: 'fetchSnapshotResponse' }>['result']

/** Encodes a message. Entries are small and numerous, so they are copied into a single attachment. */
export function encodeMessage(to: Destination, sent: Message, attached: Attachment, ids = noEpochIds): Payload {
  const header = raftCodec.encode({
    ...ids,
    toId: to.id,
    toDirectoryId: to.directoryId ?? '',
    epoch: sent.epoch,
    body: bodyOf(sent, attached),
  })
  switch (attached.kind) {
    case 'none':
      return { header, attachments: [] }
    case 'entries':
      return { header, attachments: attached.bytes.length <= 1 ? attached.bytes : [Buffer.concat(attached.bytes)] }
    case 'chunk':
      return { header, attachments: [attached.bytes] }
    default:
      return unreachable(attached)
  }
}

function bodyOf(sent: Message, attached: Attachment): Body {
  switch (sent.type) {
    case 'fetchResponse':
      return { ...sent, result: fetchResultFields(sent.result, attached) }
    case 'fetchSnapshotResponse':
      return { ...sent, result: snapshotResultFields(sent.result, attached) }
    case 'voteResponse':
      return { grantedUnverified: undefined, ...sent }
    default:
      return sent
  }
}

function fetchResultFields(result: FetchResult, attached: Attachment): FetchResultFields {
  if (result.kind !== 'entries') return result
  const { entries: held, highWatermark, logEndOffset } = result
  const lengths = attached.kind === 'entries' ? attached.bytes.map((bytes) => bytes.length) : []
  return { kind: 'entries', lengths, epochs: held.epochs, voterSets: held.voterSets, highWatermark, logEndOffset }
}

function snapshotResultFields(result: FetchSnapshotResult, attached: Attachment): SnapshotResultFields {
  if (result.kind !== 'chunk') return result
  const totalBytes = attached.kind === 'chunk' ? attached.totalBytes : 0
  return { kind: 'chunk', voterSet: result.voterSet, totalBytes }
}

/** Decodes a message. Throws MalformedMessageError. */
export function decodeMessage({ header, attachments }: Payload): ReceivedMessage {
  const { toId, toDirectoryId, epoch: current, body: received, ...ids } = raftCodec.decode(header)
  check(attachments.length <= 1, 'more than one attachment')
  const bytes = attachments[0] ?? new Uint8Array()
  const to = { id: toId, directoryId: toDirectoryId === '' ? undefined : toDirectoryId }
  if (received.type === 'fetchResponse' && received.result.kind === 'entries') {
    const { result } = received
    const pieces = splitEntries(bytes, result.lengths)
    return {
      ...ids,
      to,
      message: { ...received, epoch: current, result: entriesOf(current, received.position, result) },
      attached: { kind: 'entries', bytes: pieces },
    }
  }
  if (received.type === 'fetchSnapshotResponse' && received.result.kind === 'chunk') {
    const { totalBytes, voterSet: voters } = received.result
    const end = received.bytePosition + bytes.length
    check(bytes.length > 0 && end <= totalBytes, `bytes up to ${end} of a snapshot of ${totalBytes}`)
    const result = { kind: 'chunk', voterSet: voters, sizeBytes: bytes.length, last: end === totalBytes } as const
    return {
      ...ids,
      to,
      message: { ...received, epoch: current, result },
      attached: { kind: 'chunk', bytes, totalBytes },
    }
  }
  check(bytes.length === 0, 'unexpected attachment')
  // The two results that need attachments are handled above.
  return { ...ids, to, message: { ...received, epoch: current } as Message, attached: noAttachment }
}

function entriesOf(
  current: Epoch,
  { offset: from, epoch: before }: Position,
  fields: ValueOf<typeof entries>,
): FetchResult {
  const { lengths, epochs, voterSets, highWatermark, logEndOffset } = fields
  const to = from + lengths.length
  check(
    epochs.length > 0 === to > from && (epochs.length === 0 || (epochs[0] as EpochStart).startOffset <= from),
    'entries without epochs',
  )
  let [lastEpoch, lastOffset] = [before - 1, -1]
  for (const start of epochs) {
    check(
      start.epoch > lastEpoch && start.startOffset > lastOffset && start.startOffset < to && start.epoch <= current,
      'epochs out of order',
    )
    lastEpoch = start.epoch
    lastOffset = Math.max(start.startOffset, from)
  }
  let last = from - 1
  for (const set of voterSets) {
    check(set.offset > last && set.offset < to, 'voters at an offset outside the entries')
    last = set.offset
  }
  return { kind: 'entries', entries: { from, to, epochs, voterSets }, highWatermark, logEndOffset }
}

/**
 * Splits an attachment into entries. The bytes are copied first, so that they do not keep the connection's larger
 * buffer alive.
 */
function splitEntries(bytes: Uint8Array, lengths: readonly number[]): Uint8Array[] {
  const own = Uint8Array.from(bytes)
  const pieces: Uint8Array[] = []
  let cursor = 0
  for (const length of lengths) pieces.push(own.subarray(cursor, (cursor += length)))
  check(cursor === own.length, `entries of ${cursor} bytes in an attachment of ${own.length}`)
  return pieces
}

function check(condition: boolean, otherwise: string): asserts condition {
  if (!condition) throw new MalformedMessageError(otherwise)
}
