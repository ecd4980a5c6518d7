/**
 * Receives Raft messages: decodes and validates them before the core handles them, caches fetched entries, and
 * downloads snapshots.
 */
import { isOtherHistory } from '../../common/epoch-ids.ts'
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
import { decodeSnapshot, type Pause } from './snapshot-codec.ts'
import { SnapshotDownload } from './snapshot-download.ts'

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
  readonly pause: Pause
  /** Passes a message to the core, which may install the downloaded snapshot. */
  readonly step: (delivery: Delivery) => void
  readonly send: (envelope: Envelope) => void
  /** Called when the log of `leader` belongs to another history. */
  readonly onFork: (leader: Voter) => void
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
      if (deliveryError(clusterId, self, { clusterId, to }) !== undefined)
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
   * Keeps messages between two histories from the core, which compares logs only by epoch and offset. Returns true if
   * the message was such a message.
   */
  #handleOtherHistory(from: ReplicaKey, { message, positionId, lineage: ofLeader }: ReceivedMessage): boolean {
    const { raft, self, lineage, send, onFork } = this.#deps
    if (message.type === 'fetchRequest' && raft.role.kind === 'leader' && message.epoch === raft.epoch) {
      const { epoch, position } = message
      if (!isOtherHistory(lineage.epochs, position.epoch, positionId)) return false
      const result = { kind: 'diverging', epoch: 0, endOffset: 0 } as const
      send({ to: from, message: { type: 'fetchResponse', epoch, leader: self, position, result } })
      return true
    }
    if (message.type !== 'fetchResponse' || message.epoch < raft.epoch || message.leader?.id !== from.id) return false
    const { offset, epoch } = raft.log.position
    const isCurrent = message.position.offset === offset && message.position.epoch === epoch
    if (!isCurrent || !lineage.isForked(ofLeader, message.result)) return false
    onFork(message.leader)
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
    const { pause, step } = this.#deps
    const { endOffset, epoch } = message.snapshot
    let image: MetadataImage
    try {
      image = await decodeSnapshot(bytes, endOffset, epoch, pause)
    } catch (error) {
      if (!(error instanceof UnknownFormatError)) throw error
      this.#logDropped(from, error.message)
      return step({ ...delivery, message: { ...message, result: { kind: 'notFound' } } })
    }
    step({ ...delivery, downloaded: { snapshot: { endOffset, epoch, bytes }, image } })
  }
}
