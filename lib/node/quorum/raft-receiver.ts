/**
 * Receives Raft messages: decodes and validates them before the core handles them, caches fetched entries, and
 * downloads snapshots.
 */
import type { Uuid } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { UnknownFormatError } from './record-codec.ts'
import { MalformedMessageError } from '../rpc/message-codec.ts'
import type { Payload, PeerIdentity } from '../rpc/types.ts'
import {
  deliveryError,
  type Entries,
  type Envelope,
  type FetchResponse,
  type FetchSnapshotResponse,
  type Message,
} from '../../../raft/messages.ts'
import type { Raft } from '../../../raft/raft.ts'
import type { ReplicaKey, Voter } from '../../../raft/replica.ts'
import type { LineageEpoch, MetadataSnapshot } from '../../../storage/types.ts'
import type { EntryCache } from './entry-cache.ts'
import { epochOfEntry } from './raft-sender.ts'
import type { LogLineage } from './lineage.ts'
import { decodeMessage, type ReceivedMessage } from './raft-codec.ts'
import type { Turns } from '../../io/turns.ts'
import { decodeSnapshot } from './snapshot-codec.ts'
import { SnapshotDownload } from './snapshot-download.ts'
import { forkProof, lacksCommitted } from './fork-proof.ts'
import type { ReplicaDeps } from './replica-options.ts'

/** The maximum snapshot size. */
const maxSnapshotBytes = 512 << 20
/** Each distinct reason for dropping a message is logged once, up to this many reasons. */
const maxLoggedReasons = 100

/** A complete and valid snapshot. */
export interface DownloadedSnapshot {
  readonly snapshot: MetadataSnapshot
  readonly image: MetadataImage
}

/** A message for the core, with the data that only the driver needs. */
export interface Delivery {
  readonly from: ReplicaKey
  readonly message: Message
  /** See `EpochIds.lineage`. */
  readonly lineage: readonly LineageEpoch[]
  readonly downloaded?: DownloadedSnapshot
}

type ChunkDelivery = Delivery & { readonly message: FetchSnapshotResponse }

/** Dependencies of the Raft receiver. */
export interface RaftReceiverDeps {
  readonly raft: Raft
  readonly self: Voter
  readonly clusterId: Uuid
  readonly cache: EntryCache
  readonly lineage: LogLineage
  readonly logger: Logger
  readonly turns: Turns
  /** Passes a message to the core, which may install the downloaded snapshot. */
  readonly step: (delivery: Delivery) => void
  readonly send: (envelope: Envelope) => void
  readonly onFork: ReplicaDeps['onFork']
  readonly onFailure: (error: unknown) => void
}

/** Receives the messages to one replica. */
export class RaftReceiver {
  readonly #deps: RaftReceiverDeps
  readonly #loggedReasons = new Set<string>()
  #download: SnapshotDownload | undefined
  #isDecoding = false

  constructor(deps: RaftReceiverDeps) {
    this.#deps = deps
  }

  /**
   * Handles a message from a peer. An invalid message is logged and dropped. Only an error inside the core, in `step`,
   * leaves the state of the replica in doubt.
   */
  receive(peer: PeerIdentity, payload: Payload): void {
    const from = { id: peer.nodeId, directoryId: peer.directoryId }
    try {
      const received = decodeMessage(payload)
      const { to, message } = received
      const { clusterId, self } = this.#deps
      if (deliveryError(clusterId, self, { clusterId, to }) !== undefined && !this.#isFromFormerVoter(received))
        return this.#logDropped(from, `the message is addressed to replica ${to.id}@${to.directoryId ?? '?'}`)
      if (this.#handleOtherHistory(from, received)) return
      const contradiction = this.#contradiction(message)
      if (contradiction !== undefined) return this.#logDropped(from, contradiction)
      this.#receive(from, received)
    } catch (error) {
      this.#logDropped(from, error instanceof MalformedMessageError ? error.message : `unexpected ${String(error)}`)
    }
  }

  /**
   * Whether a voter in an earlier epoch asks this leader for a vote. After a quorum recovery, or after all disks were
   * replaced, that voter knows only lost directories, and only the rejection of its request can name the leader.
   */
  #isFromFormerVoter({ to, message }: ReceivedMessage): boolean {
    const { raft, self } = this.#deps
    const isOlder = message.epoch < raft.epoch
    return isOlder && message.type === 'voteRequest' && raft.role.kind === 'leader' && to.id === self.id
  }

  /**
   * Drops a message whose sender's log has forked from this log, and returns true in that case. The Raft core must not
   * see such a message, because it compares logs only by epoch and offset.
   */
  #handleOtherHistory(from: ReplicaKey, { message, positionId, lineage, committedEnd }: ReceivedMessage): boolean {
    const { raft, self, send, onFork } = this.#deps
    const { role, epoch } = raft
    const leader = 'leader' in message && message.leader?.id === from.id ? message.leader : undefined
    const isLegacyFetch = message.type === 'fetchRequest' && committedEnd === undefined
    const proof = forkProof(this.#deps.lineage.stored, {
      epochs: isLegacyFetch ? [{ epoch: message.position.epoch, startOffset: 0, id: positionId }] : lineage,
      // A leader must have all entries that were committed up to its epoch.
      committedEnd: leader !== undefined && message.epoch >= epoch ? Infinity : (committedEnd ?? 0),
    })
    if (proof === undefined) return false
    this.#logDropped(from, `the sender has another history: ${proof}`)
    if (role.kind === 'leader' && (message.type === 'fetchRequest' || message.type === 'voteRequest')) {
      const result = { kind: 'diverging', epoch: 0, endOffset: 0 } as const
      send({ to: from, message: { type: 'fetchResponse', epoch, leader: self, position: message.position, result } })
    }
    const isEstablished = (committedEnd ?? Infinity) > (lineage.at(-1)?.startOffset ?? 0)
    const hasOwnLeader = role.kind === 'leader' || (role.kind === 'follower' && role.leader.id !== from.id)
    if (!hasOwnLeader) onFork(`compared with node ${from.id}, ${proof}`, isEstablished ? leader : undefined)
    return true
  }

  #logDropped({ id, directoryId }: ReplicaKey, reason: string): void {
    const key = `${id} ${reason}`
    if (this.#loggedReasons.size >= maxLoggedReasons || this.#loggedReasons.has(key)) return
    this.#loggedReasons.add(key)
    this.#deps.logger.warn({ nodeId: id, directoryId }, `dropped a raft message: ${reason}`)
  }

  /**
   * Describes the conflict between a message and this replica's state, if any. Such a message would fail an assertion
   * in the core.
   */
  #contradiction(message: Message): string | undefined {
    const { raft, self } = this.#deps
    const { role, log } = raft
    const named = 'leader' in message ? message.leader : undefined
    if (named !== undefined && named.id !== self.id && message.epoch === raft.epoch) {
      const knownLeaderId =
        role.kind === 'follower'
          ? role.leader.id
          : role.kind === 'leader' || role.kind === 'resigned'
            ? self.id
            : undefined
      if (knownLeaderId !== undefined && knownLeaderId !== named.id)
        return `epoch ${message.epoch} has two leaders, ${knownLeaderId} and ${named.id}`
    }
    if (message.type === 'fetchResponse' && message.result.kind === 'diverging') {
      const shared = log.truncationOffset({ epoch: message.result.epoch, offset: message.result.endOffset })
      const here = message.position.offset === log.endOffset && message.position.epoch === log.epochs.last
      if (here && shared < log.highWatermark)
        return `the logs diverge at ${shared}, below the high watermark ${log.highWatermark}`
    }
    return undefined
  }

  #receive(from: ReplicaKey, { message, attached, lineage }: ReceivedMessage): void {
    // After a restore, a candidate can have a later epoch and still lack committed entries. Treat its log as empty, so
    // that it does not get this vote.
    if (
      message.type === 'voteRequest' &&
      lacksCommitted({ epochs: lineage, endOffset: message.position.offset }, this.#deps.lineage.stored)
    )
      return this.#deps.step({ from, message: { ...message, position: { offset: 0, epoch: 0 } }, lineage })
    if (message.type === 'fetchResponse' && message.result.kind === 'entries' && attached.kind === 'entries') {
      this.#cacheEntries(message, message.result.entries, attached.bytes)
    }
    if (message.type === 'fetchSnapshotResponse' && attached.kind === 'chunk')
      this.#addChunk({ from, message, lineage }, attached.bytes, attached.totalBytes)
    else this.#deps.step({ from, message, lineage })
  }

  /** Caches fetched entries that extend this log. The core ignores all other entries. */
  #cacheEntries(message: FetchResponse, entries: Entries, bytes: readonly Uint8Array[]): void {
    const { raft, cache } = this.#deps
    if (message.epoch < raft.epoch || entries.from !== raft.log.endOffset) return
    bytes.forEach((entryBytes, i) => {
      const offset = entries.from + i
      cache.put(offset, { epoch: epochOfEntry(entries.epochs, offset), bytes: entryBytes, replayed: undefined })
    })
  }

  #addChunk(delivery: ChunkDelivery, chunk: Uint8Array, totalBytes: number): void {
    const { from, message } = delivery
    const { raft, step, onFailure } = this.#deps
    const { snapshot: id, bytePosition, result } = message
    const expected = raft.role.kind === 'follower' ? raft.role.download : undefined
    const isExpected =
      expected?.snapshot.endOffset === id.endOffset &&
      expected.snapshot.epoch === id.epoch &&
      expected.bytePosition === bytePosition
    if (!isExpected || this.#isDecoding || result.kind !== 'chunk') return
    if (bytePosition === 0 || this.#download?.isOf(id) !== true)
      this.#download = new SnapshotDownload(id, maxSnapshotBytes)
    if (!this.#download.add(bytePosition, chunk, totalBytes)) {
      this.#download = undefined
      this.#logDropped(
        from,
        `its snapshot chunk at ${bytePosition} of ${totalBytes} bytes is out of order or too large`,
      )
      return step({ ...delivery, message: { ...message, result: { kind: 'notFound' } } })
    }
    if (!result.last) return step(delivery)
    this.#isDecoding = true
    const bytes = this.#download.whole()
    this.#download = undefined
    this.#decode(delivery, bytes).then(() => void (this.#isDecoding = false), onFailure)
  }

  /** Decodes the whole snapshot before the core may install it. */
  async #decode(delivery: ChunkDelivery, bytes: Uint8Array): Promise<void> {
    const { from, message } = delivery
    const { turns, step } = this.#deps
    const { endOffset, epoch } = message.snapshot
    let image: MetadataImage
    try {
      image = await turns.hurry('loading a metadata snapshot', decodeSnapshot(bytes, endOffset, epoch))
    } catch (error) {
      if (!(error instanceof UnknownFormatError)) throw error
      this.#logDropped(from, error.message)
      return step({ ...delivery, message: { ...message, result: { kind: 'notFound' } } })
    }
    step({ ...delivery, downloaded: { snapshot: { endOffset, epoch, bytes }, image } })
  }
}
