/**
 * The follower's side of the streams from one leader node (docs/adr/0005-push-replication.md). Each position in a fetch
 * offers a stream under a new handle. While the leader pushes, the follower reports only the offset that it holds. Any
 * other change of its position ends the stream, and the follower fetches again.
 */
import { AssertionError } from '../../../common/assert.ts'
import type { LeaderEpoch, NodeId, Offset } from '../../../common/ids.ts'
import { readHeader } from '../../../common/record-batch.ts'
import { Task } from '../../../io/pass.ts'
import type { FetchPosition } from '../../replication/fetch-messages.ts'
import type { StreamLink } from '../../rpc/types.ts'
import type { Replica } from './replicator.ts'
import { type Ack, decodePush, encodeAcks, noHandle, type StreamHandle } from './stream-frames.ts'

interface IncomingStream {
  readonly replica: Replica
  readonly handle: StreamHandle
  /** The position in the fetch that offered the stream. */
  readonly offered: FetchPosition
  /** The connection of the first push, or undefined until then. */
  link: StreamLink | undefined
  /** The end of the records that were pushed, and the epoch of the last one. */
  endOffset: Offset
  lastEpoch: LeaderEpoch
  acknowledged: Offset
  isChanged: boolean
}

/** The fetcher that owns the streams. */
export interface StreamOwner {
  /** Whether the leader may push records to the replica now. */
  acceptsPushes(replica: Replica): boolean
  /** Called when a stream has ended. The next fetch must list the replica's current position. */
  ended(replica: Replica): void
  /** Called when a replica with an active stream has stored records that it had fetched before the stream began. */
  storedFetched(replica: Replica): void
}

const noBatches: readonly Buffer[] = []
const noneHeld: readonly Buffer[] = []
const maxHandle = 0xffffffff

/** The streams that a follower node has offered to one leader. */
export class IncomingStreams {
  readonly #leader: NodeId
  readonly #owner: StreamOwner
  readonly #byHandle = new Map<StreamHandle, IncomingStream>()
  readonly #byReplica = new Map<Replica, IncomingStream>()
  #lastHandle = noHandle
  #changed: IncomingStream[] = []
  readonly #report = new Task(this.#reportChanges.bind(this))

  constructor(leader: NodeId, owner: StreamOwner) {
    this.#leader = leader
    this.#owner = owner
  }

  /** Returns the handle for a position that a fetch lists. It replaces the replica's earlier handle. */
  offer(replica: Replica, offered: FetchPosition): StreamHandle {
    // If a stream is active, its pushes have made `offered` outdated. Ending it makes the next fetch send the current
    // position.
    this.endIfActive(replica)
    this.withdraw(replica)
    if (!this.#owner.acceptsPushes(replica)) return noHandle
    // A handle repeats only after four billion fetches, long after the frames of its earlier stream have arrived.
    do this.#lastHandle = (this.#lastHandle % maxHandle) + 1
    while (this.#byHandle.has(this.#lastHandle))
    const stream: IncomingStream = {
      replica,
      handle: this.#lastHandle,
      offered,
      link: undefined,
      endOffset: offered.fetchOffset,
      lastEpoch: offered.lastFetchedEpoch,
      acknowledged: offered.heldEndOffset,
      isChanged: false,
    }
    this.#byHandle.set(stream.handle, stream)
    this.#byReplica.set(replica, stream)
    return stream.handle
  }

  /** Ignores further pushes for a replica. */
  withdraw(replica: Replica): void {
    const stream = this.#byReplica.get(replica)
    if (stream === undefined) return
    this.#byReplica.delete(replica)
    this.#byHandle.delete(stream.handle)
  }

  /** Applies a push frame. Throws BadFrameError. */
  receive(frame: Buffer, link: StreamLink): void {
    const { handle, fetchOffset, highWatermark, logStartOffset, batch } = decodePush(frame)
    const stream = this.#byHandle.get(handle)
    if (stream === undefined) return
    const { replica, offered, lastEpoch: lastFetchedEpoch } = stream
    stream.link ??= link
    if (fetchOffset !== stream.endOffset || link !== stream.link || !this.#owner.acceptsPushes(replica))
      return this.#end(stream)
    if (batch !== undefined) {
      const header = readHeader(batch)
      stream.endOffset = header.nextOffset
      stream.lastEpoch = header.leaderEpoch
    }
    // The replica validates a push like any response. If it ignores the push, its position no longer matches.
    const result = { kind: 'records', endOffset: stream.endOffset, highWatermark, logStartOffset } as const
    const response = { leaderEpoch: offered.leaderEpoch, fetchOffset, lastFetchedEpoch, result }
    replica.applyResponse(response, batch === undefined ? noBatches : [batch])
    this.changed(replica)
  }

  /** Handles a change of a replica's position. Returns false if the replica has no active stream. */
  changed(replica: Replica): boolean {
    const stream = this.#byReplica.get(replica)
    if (stream?.link === undefined) return false
    if (!stream.isChanged) this.#changed.push(stream)
    stream.isChanged = true
    this.#report.schedule()
    return true
  }

  /** Called when the leader has ended a stream. */
  endedByLeader(handle: StreamHandle): void {
    const stream = this.#byHandle.get(handle)
    if (stream !== undefined) this.#end(stream)
  }

  endIfActive(replica: Replica): void {
    const stream = this.#byReplica.get(replica)
    if (stream?.link !== undefined) this.#end(stream)
  }

  /** Ends all active streams, because the session that they belong to has ended. */
  endAll(): void {
    for (const replica of this.#byReplica.keys()) this.endIfActive(replica)
  }

  #end({ replica }: IncomingStream): void {
    this.withdraw(replica)
    this.#owner.ended(replica)
  }

  /** Acknowledges the records that were stored in this pass, with one frame for all partitions. */
  #reportChanges(): void {
    const changed = this.#changed
    this.#changed = []
    let acks: Ack[] = []
    let link: StreamLink | undefined
    for (const stream of changed) {
      stream.isChanged = false
      if (this.#byHandle.get(stream.handle) !== stream) continue
      const heldEndOffset = this.#heldEndOffset(stream)
      if (heldEndOffset === undefined) this.#end(stream)
      if (heldEndOffset === undefined || heldEndOffset === stream.acknowledged) continue
      if (heldEndOffset > stream.endOffset)
        throw new AssertionError('a follower acknowledges only what it has received')
      if (stream.acknowledged < stream.offered.fetchOffset) this.#owner.storedFetched(stream.replica)
      stream.acknowledged = heldEndOffset
      if (link !== undefined && link !== stream.link) {
        link.sendFrames([encodeAcks(acks)], noneHeld)
        acks = []
      }
      link = stream.link
      acks.push({ handle: stream.handle, heldEndOffset })
    }
    link?.sendFrames([encodeAcks(acks)], noneHeld)
  }

  /** Returns the offset to acknowledge, or undefined if the position has changed in a way that needs a fetch. */
  #heldEndOffset({ replica, offered, endOffset, acknowledged }: IncomingStream): Offset | undefined {
    const next = replica.nextFetch()
    if (next?.leader !== this.#leader) return undefined
    const { position } = next
    const isSteady =
      position.leaderEpoch === offered.leaderEpoch &&
      position.partitionEpoch === offered.partitionEpoch &&
      position.heldStartOffset === offered.heldStartOffset &&
      position.fetchOffset === endOffset &&
      position.heldEndOffset >= acknowledged
    return isSteady ? position.heldEndOffset : undefined
  }
}
