/**
 * The state of each partition in a follower's session, as the leader sees it. A state owns everything that is reserved
 * for the partition: its place in a queue, its share of the read budget, its records and its stream. Only `enter`
 * changes a state, and it frees whatever the previous state owned.
 */
import { assert } from '../../common/assert.ts'
import type { Millis } from '../../common/ids.ts'
import { type FetchPosition, sameLogEnd } from './fetch-messages.ts'

/**
 * The states that end after a delay. `delayed`: only the high watermark or log start is new, and records may follow
 * soon. `throttled`: the replication throttle is exhausted. `backoff`: a read has failed.
 */
export type Pause = 'delayed' | 'throttled' | 'backoff'

/** The state of a partition. `Records` and `Stream` belong to the shell, and are opaque here. */
export type SendState<Records, Stream> =
  /** There is nothing to send until the replica changes. */
  | { readonly kind: 'idle' }
  /** There may be something to send. `offsetsDueAt` is the end of a delay that has already begun. */
  | { readonly kind: 'ready'; readonly offsetsDueAt?: Millis }
  | { readonly kind: Pause; readonly until: Millis }
  /**
   * The records are on disk, and the partition waits for the read budget. The follower is at most `lagBytes` behind.
   */
  | { readonly kind: 'queued'; readonly lagBytes: number }
  /** The partition may start a disk read. */
  | { readonly kind: 'admitted'; readonly reservedBytes: number }
  | { readonly kind: 'reading'; readonly reservedBytes: number }
  /** The records have been read, and wait for room in a response. */
  | { readonly kind: 'loaded'; readonly reservedBytes: number; readonly records: Records }
  /** The response with this sequence number changes the position, so the follower has to list the partition again. */
  | { readonly kind: 'sent'; readonly sequence: number }
  | { readonly kind: 'streaming'; readonly stream: Stream }
  /** A stream has pushed records and then ended, so the follower has to list the partition again. */
  | { readonly kind: 'outdated' }
  | { readonly kind: 'removed' }

/** The name of a state. */
export type SendStateKind = SendState<never, never>['kind']

/** A partition that the follower fetches. */
export interface SessionPartition<Key, Records, Stream> {
  readonly key: Key
  position: FetchPosition
  readonly state: SendState<Records, Stream>
}

/** The actions that the shell performs when a state changes. They must not change any state. */
export interface StateEffects<Records, Stream> {
  releaseRecords(records: Records): void
  closeStream(stream: Stream): void
  /** Schedules a response, because a partition has become ready. */
  scheduleResponse(): void
  /** Schedules a call of `resume`, unless one is scheduled for this kind of pause. */
  scheduleResume(pause: Pause, at: Millis): void
}

/** The limits for records that are being read from disk, or have been read but not sent. */
export interface ReadBudget {
  readonly bytesPerRead: number
  /** The limit for all partitions. A single read is always allowed. */
  readonly totalBytes: number
}

/** The partitions of one session. */
export class SessionPartitions<Key, Records, Stream> {
  readBudget: ReadBudget = { bytesPerRead: 1, totalBytes: 1 }
  readonly #effects: StateEffects<Records, Stream>
  readonly #partitions = new Map<Key, SessionPartition<Key, Records, Stream>>()
  /** Each queue starts with the partition that has waited longest. */
  readonly #queues: Readonly<Record<Queue, Set<SessionPartition<Key, Records, Stream>>>> = {
    ready: new Set(),
    queued: new Set(),
    delayed: new Set(),
    throttled: new Set(),
    backoff: new Set(),
  }
  #reservedBytes = 0

  constructor(effects: StateEffects<Records, Stream>) {
    this.#effects = effects
  }

  /** The partitions that the next response must examine. */
  get ready(): ReadonlySet<SessionPartition<Key, Records, Stream>> {
    return this.#queues.ready
  }

  /** The used part of the read budget. Invariant: it is the sum of `reservedBytes` in all states. */
  get reservedBytes(): number {
    return this.#reservedBytes
  }

  get(key: Key): SessionPartition<Key, Records, Stream> | undefined {
    return this.#partitions.get(key)
  }

  all(): Iterable<SessionPartition<Key, Records, Stream>> {
    return this.#partitions.values()
  }

  /** Applies a position that a request lists. `seen` is the newest response that the follower had received. */
  list(key: Key, position: FetchPosition, seen: number): void {
    const partition = this.#partitions.get(key) ?? { key, position, state: { kind: 'idle' } }
    this.#partitions.set(key, partition)
    const isValid = sameLogEnd(partition.position, position) && survivesListing(partition.state, seen)
    partition.position = position
    if (isValid) this.wake(key)
    else this.enter(partition, { kind: 'ready' })
  }

  /**
   * Makes an idle or delayed partition ready after its replica has changed. Other states end through their own events.
   */
  wake(key: Key): void {
    const partition = this.#partitions.get(key)
    if (partition?.state.kind === 'idle') this.enter(partition, { kind: 'ready' })
    else if (partition?.state.kind === 'delayed')
      this.enter(partition, { kind: 'ready', offsetsDueAt: partition.state.until })
  }

  /** Ends a pause for all partitions once it is over for the first one, so that they share a response. */
  resume(pause: Pause, now: Millis): void {
    const [first] = this.#queues[pause]
    // Timers have a resolution of one millisecond.
    if (first !== undefined && 'until' in first.state && first.state.until - now >= 1)
      return this.#effects.scheduleResume(pause, first.state.until)
    for (const partition of this.#queues[pause]) this.enter(partition, { kind: 'ready', offsetsDueAt: -Infinity })
  }

  remove(key: Key): void {
    const partition = this.#partitions.get(key)
    this.#partitions.delete(key)
    if (partition !== undefined) this.enter(partition, { kind: 'removed' })
  }

  clear(): void {
    for (const key of this.#partitions.keys()) this.remove(key)
  }

  /** Changes the state of a partition, and admits as many queued partitions as then fit into the read budget. */
  enter(partition: SessionPartition<Key, Records, Stream>, state: SendState<Records, Stream>): void {
    this.#replaceState(partition, state)
    const { bytesPerRead, totalBytes } = this.readBudget
    for (const next of this.#queues.queued) {
      // Reserve less for a partition with a small lag, so that hundreds of such partitions can be read concurrently.
      const lagBytes = 'lagBytes' in next.state ? next.state.lagBytes : Infinity
      const reservedBytes = Math.min(bytesPerRead, lagBytes + Math.ceil(bytesPerRead / 64))
      if (this.#reservedBytes > 0 && this.#reservedBytes + reservedBytes > totalBytes) return
      this.#replaceState(next, { kind: 'admitted', reservedBytes })
    }
  }

  #replaceState(partition: SessionPartition<Key, Records, Stream>, state: SendState<Records, Stream>): void {
    const previous = partition.state
    assert(previous.kind !== 'removed', 'a removed partition must not change its state')
    const [from, to] = [queueOf[previous.kind], queueOf[state.kind]]
    if (from !== undefined) this.#queues[from].delete(partition)
    if ('reservedBytes' in previous) this.#reservedBytes -= previous.reservedBytes
    if ('records' in previous) this.#effects.releaseRecords(previous.records)
    if ('stream' in previous) this.#effects.closeStream(previous.stream)

    const writable: { state: SendState<Records, Stream> } = partition
    writable.state = state
    if (to !== undefined) this.#queues[to].add(partition)
    if ('reservedBytes' in state) this.#reservedBytes += state.reservedBytes
    if ('until' in state) this.#effects.scheduleResume(state.kind, state.until)
    if (to === 'ready') this.#effects.scheduleResponse()
  }
}

type Queue = 'ready' | 'queued' | Pause

const queueOf: Readonly<Partial<Record<SendStateKind, Queue>>> = {
  ready: 'ready',
  admitted: 'ready',
  loaded: 'ready',
  queued: 'queued',
  delayed: 'delayed',
  throttled: 'throttled',
  backoff: 'backoff',
}

/** Whether a state stays valid when the follower lists the partition again with the same log end. */
function survivesListing(state: SendState<unknown, unknown>, seen: number): boolean {
  // The request may have crossed the response in flight. The same records must not be sent twice.
  if (state.kind === 'sent') return seen < state.sequence
  // The request replaces the stream's handle. The throttle is checked again, because the follower may have joined the
  // ISR.
  return state.kind !== 'streaming' && state.kind !== 'outdated' && state.kind !== 'throttled'
}
