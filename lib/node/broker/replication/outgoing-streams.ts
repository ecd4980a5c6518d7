/**
 * The leader's side of the streams to one follower node (docs/adr/0005-push-replication.md). A stream pushes a
 * partition's batches as soon as the leader has stored them. It handles only the steady state. Anything else ends it,
 * and the follower's next fetch determines how replication continues.
 */
import { assert, AssertionError } from '../../../common/assert.ts'
import { releaseAll, retain } from '../../../common/buffer-pool.ts'
import { BadFrameError } from '../../../common/frame-splitter.ts'
import type { BrokerEpoch, Millis, NodeId, Offset } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import { readHeader } from '../../../common/record-batch.ts'
import { Task } from '../../../io/pass.ts'
import type { FetchPosition } from '../../replication/fetch-messages.ts'
import type { StreamLink } from '../../rpc/types.ts'
import type { ReplicationLimits } from './replication-limits.ts'
import type { Replica } from './replicator.ts'
import { decodeAcks, encodePushHeader, type StreamHandle } from './stream-frames.ts'

/** The stream of one partition. */
export interface OutgoingStream {
  readonly owner: OutgoingStreams
  /** Makes the stream's partition leave the state `streaming`, which drops the stream. */
  readonly end: () => void
  readonly replica: Replica
  readonly handle: StreamHandle
  /** The follower's position when the stream was opened. The stream is valid only in its epochs. */
  readonly opened: FetchPosition
  /** The end of the records that were pushed. */
  endOffset: Offset
  /** The high watermark and log start offset that were last sent to the follower. */
  highWatermark: Offset
  logStartOffset: Offset
  /** `waiting` until the first push, so that an idle partition costs nothing. */
  state: 'waiting' | 'active' | 'ended'
  /** Whether the follower has acknowledged anything since the last sweep. */
  isAlive: boolean
  /**
   * `isListed`: the stream is queued to send a new high watermark or log start. `hasPushed`: it has sent a frame since
   * that queue was last processed.
   */
  isListed: boolean
  hasPushed: boolean
}

/** The follower, and the limits of its streams. */
export interface StreamOptions {
  readonly follower: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly link: StreamLink
  /**
   * The interval of the liveness check, which ends each active stream that had no acknowledgement since the previous
   * check. Such a stream is idle or has lost a frame.
   */
  readonly sweepMs: Millis
  readonly limits: ReplicationLimits
}

/** The open streams of each leader replica, to all followers. The lists are replaced instead of changed. */
export type StreamIndex = Map<Replica, readonly OutgoingStream[]>

/** The streams on one connection. */
export class OutgoingStreams {
  readonly link: StreamLink
  readonly #options: StreamOptions
  readonly #clock: Clock
  readonly #index: StreamIndex
  readonly #open = new Set<OutgoingStream>()
  readonly #active = new Map<StreamHandle, OutgoingStream>()
  #sweep: Timer | undefined
  #offsetUpdates: OutgoingStream[] = []
  #offsetUpdateTimer: Timer | undefined
  // The frames of this pass
  #pieces: Buffer[] = []
  #batches: Buffer[] = []
  #queuedBytes = 0
  /** Whether the frames will wait behind earlier ones that the follower has not read. */
  #isBacklogged = false
  readonly #send = new Task(this.#sendFrames.bind(this))

  constructor(options: StreamOptions, clock: Clock, index: StreamIndex) {
    this.link = options.link
    this.#options = options
    this.#clock = clock
    this.#index = index
  }

  /** Whether another batch may be pushed. */
  get hasRoom(): boolean {
    return this.link.unsentBytes + this.#queuedBytes < this.#options.limits.pushWindowBytes
  }

  /** Opens a stream at a position that the replica has accepted. */
  open(replica: Replica, handle: StreamHandle, opened: FetchPosition, end: () => void): OutgoingStream {
    assert(
      this.#index.get(replica)?.some(({ owner }) => owner === this) !== true,
      'a follower has one stream for a partition',
    )
    const stream: OutgoingStream = {
      owner: this,
      end,
      replica,
      handle,
      opened,
      endOffset: opened.fetchOffset,
      highWatermark: replica.state.highWatermark,
      logStartOffset: replica.state.log.logStartOffset,
      state: 'waiting',
      isAlive: true,
      isListed: false,
      hasPushed: false,
    }
    this.#open.add(stream)
    this.#index.set(replica, [...(this.#index.get(replica) ?? []), stream])
    return stream
  }

  /** Pushes stored batches that follow `fetchOffset` in the leader's log, or ends the stream if it cannot. */
  push(stream: OutgoingStream, fetchOffset: Offset, batches: readonly Buffer[]): void {
    const { unsentBytes } = this.link
    const isFull = unsentBytes + this.#queuedBytes >= this.#options.limits.pushWindowBytes
    if (isFull || fetchOffset !== stream.endOffset) return stream.end()
    this.#isBacklogged = unsentBytes > 0
    for (const batch of batches) this.#queue(stream, batch)
  }

  /** Handles a change of the replica's stored end, high watermark or log start. */
  wake(stream: OutgoingStream): void {
    const { highWatermark, log } = stream.replica.state
    // Records were stored without being pushed, such as the writes of an earlier leader epoch.
    if (log.storedEndOffset !== stream.endOffset) return stream.end()
    if (stream.isListed || (highWatermark === stream.highWatermark && log.logStartOffset === stream.logStartOffset))
      return
    stream.isListed = true
    this.#offsetUpdates.push(stream)
    this.#offsetUpdateTimer ??= this.#scheduleOffsetUpdates()
  }

  /** Applies an ack frame, unless it has arrived on another connection. Throws BadFrameError. */
  acknowledge(frame: Buffer, link: StreamLink): void {
    if (link !== this.link) return
    const { follower, brokerEpoch } = this.#options
    for (const { handle, heldEndOffset } of decodeAcks(frame)) {
      // The stream may have ended while the acknowledgement was in flight.
      const stream = this.#active.get(handle)
      if (stream === undefined) continue
      if (heldEndOffset < 0 || heldEndOffset > stream.endOffset)
        throw new BadFrameError(`acknowledgement of offset ${heldEndOffset}, but ${stream.endOffset} was pushed`)
      stream.isAlive = true
      stream.replica.followerHolds(follower, brokerEpoch, stream.opened, heldEndOffset)
    }
  }

  endAll(): void {
    for (const stream of this.#open) stream.end()
  }

  /** Frees a stream whose partition has left the state `streaming`. */
  drop(stream: OutgoingStream): void {
    assert(stream.state !== 'ended', 'a stream is dropped only once')
    if (stream.state === 'active') this.#active.delete(stream.handle)
    stream.state = 'ended'
    this.#open.delete(stream)
    const others = this.#index.get(stream.replica)?.filter((other) => other !== stream) ?? []
    if (others.length > 0) this.#index.set(stream.replica, others)
    else this.#index.delete(stream.replica)
  }

  /** Stops the timers. The streams must have been dropped. */
  close(): void {
    this.#sweep?.cancel()
    this.#offsetUpdateTimer?.cancel()
  }

  #queue(stream: OutgoingStream, batch: Buffer | undefined): void {
    if (stream.state === 'ended') throw new AssertionError('a stream must not push after its end')
    const { highWatermark, log } = stream.replica.state
    const { logStartOffset } = log
    const { handle, endOffset: fetchOffset } = stream
    if (stream.state === 'waiting') this.#activate(stream)
    stream.highWatermark = highWatermark
    stream.logStartOffset = logStartOffset
    stream.hasPushed = true
    this.#pieces.push(encodePushHeader({ handle, fetchOffset, highWatermark, logStartOffset, batch }))
    this.#send.schedule()
    if (batch === undefined) return
    stream.endOffset = readHeader(batch).nextOffset
    retain(batch)
    this.#pieces.push(batch)
    this.#batches.push(batch)
    this.#queuedBytes += batch.length
  }

  #sendFrames(): void {
    const pieces = this.#pieces
    const batches = this.#batches
    this.#pieces = []
    this.#batches = []
    this.#queuedBytes = 0
    const copy = this.#isBacklogged ? compactCopy(pieces) : undefined
    if (copy === undefined) return this.link.sendFrames(pieces, batches)
    releaseAll(batches)
    this.link.sendFrames([copy], [])
  }

  #activate(stream: OutgoingStream): void {
    stream.state = 'active'
    this.#active.set(stream.handle, stream)
    this.#sweep ??= this.#scheduleSweep()
  }

  #scheduleSweep(): Timer {
    return this.#clock.after(this.#options.sweepMs, () => {
      for (const stream of this.#active.values()) {
        if (stream.isAlive) stream.isAlive = false
        else stream.end()
      }
      this.#sweep = this.#active.size > 0 ? this.#scheduleSweep() : undefined
    })
  }

  #scheduleOffsetUpdates(): Timer {
    return this.#clock.after(this.#options.limits.offsetUpdateDelayMs, () => {
      this.#offsetUpdates = this.#offsetUpdates.filter((stream) => this.#updateOffsets(stream))
      this.#offsetUpdateTimer = this.#offsetUpdates.length > 0 ? this.#scheduleOffsetUpdates() : undefined
    })
  }

  /**
   * Sends a changed high watermark or log start. If the stream has pushed recently, its next batch will probably carry
   * these offsets, so this method sends nothing and returns true to be called again.
   */
  #updateOffsets(stream: OutgoingStream): boolean {
    if (stream.state === 'ended') return false
    const { highWatermark, log } = stream.replica.state
    const isOutdated = highWatermark !== stream.highWatermark || log.logStartOffset !== stream.logStartOffset
    stream.isListed = isOutdated && stream.hasPushed
    if (isOutdated && !stream.hasPushed) this.#queue(stream, undefined)
    stream.hasPushed = false
    return stream.isListed
  }
}

/**
 * Copies the pieces into one buffer if they use less than half of their underlying buffers. `pushWindowBytes` counts
 * only their lengths, but a small batch keeps its whole Produce request in memory until it is sent.
 */
function compactCopy(pieces: readonly Buffer[]): Buffer | undefined {
  const bytes = pieces.reduce((sum, { length }) => sum + length, 0)
  let allocatedBytes = 0
  for (const { byteLength } of new Set(pieces.map(({ buffer }) => buffer))) allocatedBytes += byteLength
  if (allocatedBytes <= 2 * bytes) return undefined
  const copy = Buffer.allocUnsafeSlow(bytes)
  let position = 0
  for (const piece of pieces) position += piece.copy(copy, position)
  return copy
}
