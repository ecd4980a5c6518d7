/**
 * Moves the ready partitions of a follower's session to their next state. Cached records are sent immediately, and disk
 * reads run in the background, so no response waits for the disk and a lagging partition does not delay the others.
 */
import { assert } from '../../../common/assert.ts'
import { releaseAll, retain } from '../../../common/buffer-pool.ts'
import type { Millis, NodeId, Offset } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import { markReached } from '../../../common/mark.ts'
import type { FetchPosition, FetchResult } from '../../replication/fetch-messages.ts'
import type { ReplicaFetchSession } from '../../replication/replica-fetch-session.ts'
import type { Pause, SessionPartition, SessionPartitions } from '../../replication/session-partitions.ts'
import { type LogSlice, StorageError } from '../../../../storage/types.ts'
import type { OutgoingStream } from './outgoing-streams.ts'
import type { ByteBucket } from './replica-throttle.ts'
import type { ReplicationLimits } from './replication-limits.ts'
import type { FindReplica, Replica } from './replicator.ts'
import type { SessionKey } from './session-keys.ts'

/** The core of a follower's session. */
export type FetchSession = ReplicaFetchSession<SessionKey, LogSlice, OutgoingStream>
/** A partition in a follower's session. */
export type FetchedPartition = SessionPartition<SessionKey, LogSlice, OutgoingStream>

/** Dependencies of a sender. */
export interface SenderDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly limits: ReplicationLimits
  readonly findReplica: FindReplica
  /** Returns the throttle for sending a replica's records to a follower, if the replica is throttled. */
  readonly throttle: (replica: Replica, follower: NodeId) => ByteBucket | undefined
}

/** Moves a partition to the state `streaming` and returns its stream, if a stream is possible. */
type OpenStream = (partition: FetchedPartition, replica: Replica) => OutgoingStream | undefined

type RecordsResult = Extract<FetchResult, { kind: 'records' }>

/** One round over the ready partitions. Pushed records count too, which limits the work in a turn of the event loop. */
interface Round {
  remainingBytes: number
  batchCount: number
  readonly returned: Map<SessionKey, readonly Buffer[]>
}

/** Both nodes handle each batch separately, so a megabyte of tiny batches would block their event loops. */
const maxStoredBatches = 1024
/** The backoff after a failed read. */
const backoffMs: Millis = 1000

/** The sender of one follower's session. */
export class PartitionSender {
  readonly #follower: NodeId
  readonly #session: FetchSession
  readonly #partitions: SessionPartitions<SessionKey, LogSlice, OutgoingStream>
  readonly #openStream: OpenStream
  readonly #deps: SenderDeps
  readonly #loggedFailures = new WeakSet<FetchedPartition>()

  constructor(follower: NodeId, session: FetchSession, openStream: OpenStream, deps: SenderDeps) {
    this.#follower = follower
    this.#session = session
    this.#partitions = session.partitions
    this.#openStream = openStream
    this.#deps = deps
  }

  /**
   * Adds results to the session's response, and returns their batches. A partition stays ready only if other partitions
   * have used up the room, so every round makes progress.
   */
  sendReady(maxBytes: number): ReadonlyMap<SessionKey, readonly Buffer[]> {
    const round: Round = { remainingBytes: maxBytes, batchCount: 0, returned: new Map() }
    for (const partition of this.#session.readyPartitions(this.#deps.limits.maxMessagePartitions))
      this.#advance(partition, round)
    return round.returned
  }

  #advance(partition: FetchedPartition, round: Round): void {
    const { key, position } = partition
    const { brokerEpoch } = this.#session
    const replica = this.#deps.findReplica(key.topicPartition)
    if (replica === undefined) return this.#partitions.enter(partition, { kind: 'idle' })
    // Report the position again, because the replica ignored it if it arrived before this node became the leader.
    if (isNewInEpoch(position)) replica.updateFollower(this.#follower, brokerEpoch, position)
    const result = replica.pendingResponse(this.#follower, brokerEpoch, position)
    if (result !== undefined && result.kind !== 'records') return this.#session.addResult(partition, result)
    if (result === undefined || result.endOffset === position.fetchOffset)
      return this.#advanceAtEnd(partition, replica, result)
    const hasRoom = round.remainingBytes > 0 && round.batchCount < this.#deps.limits.maxResponseBatches
    const records = hasRoom ? this.#takeRecordsOrWait(partition, replica, result.endOffset, round) : undefined
    if (records !== undefined) this.#sendRecords(partition, replica, result, records, round)
    // A pause can be long, and the follower needs the leader's offsets to report its lag.
    else if (isNewInEpoch(position) || 'until' in partition.state) this.#sendOffsets(partition, result)
  }

  /** Handles a follower that has all records. `result` is set if there is a new high watermark or log start to send. */
  #advanceAtEnd(partition: FetchedPartition, replica: Replica, result: RecordsResult | undefined): void {
    const { state, position } = partition
    // Without a stream, delay the offset update, so that new records may carry it. With a stream, send the update now,
    // because the stream reports only later changes.
    if (this.#openStream(partition, replica) === undefined) {
      const now = this.#deps.clock.monotonic()
      const dueAt = state.kind === 'ready' ? state.offsetsDueAt : undefined
      const until = dueAt ?? now + this.#deps.limits.offsetUpdateDelayMs
      if (result !== undefined && !isNewInEpoch(position) && until > now)
        return this.#partitions.enter(partition, { kind: 'delayed', until })
      this.#partitions.enter(partition, { kind: 'idle' })
    }
    if (result !== undefined) this.#sendOffsets(partition, result)
  }

  #sendOffsets(partition: FetchedPartition, result: RecordsResult): void {
    const { highWatermark, logStartOffset, fetchOffset } = partition.position
    if (highWatermark < result.highWatermark || logStartOffset < result.logStartOffset)
      this.#session.addResult(partition, { ...result, endOffset: fetchOffset })
  }

  #sendRecords(
    partition: FetchedPartition,
    replica: Replica,
    result: RecordsResult,
    records: LogSlice,
    round: Round,
  ): void {
    round.remainingBytes -= records.sizeBytes
    round.batchCount += records.batches.length
    // Open the stream with the records that reach the log end, because under constant load a follower never fetches
    // exactly at the end. Records that come with epoch ids need a response, because a push cannot carry those ids.
    const mayPush = records.nextOffset === result.endOffset && result.epochIds === undefined
    const stream = mayPush ? this.#openStream(partition, replica) : undefined
    if (stream === undefined) {
      round.returned.set(partition.key, records.batches)
      this.#session.addResult(partition, { ...result, endOffset: records.nextOffset })
    } else {
      stream.owner.push(stream, partition.position.fetchOffset, records.batches)
      releaseRecords(records)
    }
  }

  /**
   * Returns the records that can be sent now, which the caller must release. Otherwise the partition enters the state
   * in which it waits for them, or stays ready if they do not fit into this round.
   */
  #takeRecordsOrWait(
    partition: FetchedPartition,
    replica: Replica,
    endOffset: Offset,
    round: Round,
  ): LogSlice | undefined {
    const { state, position } = partition
    if (state.kind === 'loaded' && state.records.nextOffset <= endOffset) {
      state.records.batches.forEach(retain)
      return state.records
    }
    const now = this.#deps.clock.monotonic()
    const bucket = this.#deps.throttle(replica, this.#follower)
    const allowedBytes = Math.min(this.#partitions.readBudget.bytesPerRead, bucket?.available(now) ?? Infinity)
    if (bucket !== undefined && allowedBytes === 0) return void this.#pause(partition, 'throttled', bucket.waitMs(now))
    const maxBytes = Math.min(allowedBytes, round.remainingBytes)
    const atLeastOne = round.batchCount === 0 || bucket !== undefined
    let cached: LogSlice | undefined
    try {
      cached = replica.readCached(position.fetchOffset, { maxBytes, endOffset, atLeastOne })
    } catch (error) {
      this.#logFailure(partition, replica, error)
      return void this.#pause(partition, 'backoff', backoffMs)
    }
    if (cached === undefined) {
      if (state.kind === 'admitted')
        void this.#readDisk(partition, replica, Math.min(allowedBytes, state.reservedBytes), endOffset)
      else this.#partitions.enter(partition, { kind: 'queued', lagBytes: replica.maxBytesFrom(position.fetchOffset) })
    } else if (cached.batches.length > 0) {
      bucket?.take(cached.sizeBytes, now)
      return cached
    } else if (atLeastOne) this.#pause(partition, 'backoff', backoffMs)
    return undefined
  }

  async #readDisk(partition: FetchedPartition, replica: Replica, maxBytes: number, endOffset: Offset): Promise<void> {
    const { clock, throttle } = this.#deps
    const { state } = partition
    assert(state.kind === 'admitted', 'a disk read needs a share of the read budget')
    const reading = { kind: 'reading', reservedBytes: state.reservedBytes } as const
    this.#partitions.enter(partition, reading)
    // Charge the throttle before the read. If records waited for the throttle after the read, they would occupy the
    // read budget that unthrottled partitions need.
    const bucket = throttle(replica, this.#follower)
    bucket?.take(maxBytes, clock.monotonic())
    const records = await replica
      .read(partition.position.fetchOffset, { maxBytes, endOffset, atLeastOne: true, maxStoredBatches })
      .catch((error: unknown) => void this.#logFailure(partition, replica, error))
    bucket?.take((records?.sizeBytes ?? 0) - maxBytes, clock.monotonic())
    if (partition.state !== reading) markReached('a disk read for a follower is outdated', this.#follower)
    if (partition.state !== reading) return records && releaseRecords(records)
    if (records === undefined || records.batches.length === 0) return this.#pause(partition, 'backoff', backoffMs)
    this.#loggedFailures.delete(partition)
    this.#partitions.enter(partition, { kind: 'loaded', reservedBytes: records.sizeBytes, records })
  }

  #pause(partition: FetchedPartition, kind: Pause, delayMs: Millis): void {
    this.#partitions.enter(partition, { kind, until: this.#deps.clock.monotonic() + delayMs })
  }

  #logFailure(partition: FetchedPartition, { topicName, topicPartition }: Replica, error: unknown): void {
    if (!(error instanceof StorageError)) throw error
    // A closed log is about to be deleted or opened again.
    if (error.kind === 'closed' || partition.state.kind === 'removed' || this.#loggedFailures.has(partition)) return
    this.#loggedFailures.add(partition)
    this.#deps.logger.warn(
      { partition: `${topicName}-${topicPartition.partition}`, err: error },
      'could not read records for a follower, retrying',
    )
  }
}

/** Releases the reader's reference to each batch. */
export function releaseRecords({ batches }: LogSlice): void {
  releaseAll(batches)
}

/** Whether the follower has not had a response in this leader epoch. */
function isNewInEpoch({ highWatermark }: FetchPosition): boolean {
  return highWatermark < 0
}
