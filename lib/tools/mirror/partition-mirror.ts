/** Queues the fetched batches of one partition, and passes them to the copy in the target, one step at a time. */
import type { FetchedBatch } from '../../client/consumer/fetched-batches.ts'
import { type Offset, zeroUuid } from '../../common/ids.ts'
import { baseOffset, nextOffset, partitionLeaderEpoch, recordCount } from '../../common/record-batch.ts'
import { mergeBatches, type MergeRules } from '../../protocol/records/merge.ts'
import { firstInvalidTimestamp } from './invalid-timestamps.ts'
import type { PartitionProgress } from './progress.ts'
import type { SourcePosition } from './stored-position.ts'

/** Batches of committed records, and the position after them, which may be beyond further skipped offsets. */
export interface Portion {
  readonly batches: readonly Buffer[]
  readonly next: SourcePosition
}

/** The batches that wait to be written. */
export interface Backlog {
  readonly queuedBytes: number
  /** Removes batches up to these limits, but at least one. Returns undefined if nothing waits. */
  take(maxBytes: number, maxBatches: number): Portion | undefined
}

/** The target side of a partition, in one of the mirror's two modes. Its methods throw KafkaError and Failure. */
export interface PartitionCopy {
  readonly mergeRules: MergeRules
  /** Returns the position at which the copy continues. A new copy starts at `first`. */
  open(first: Offset): Promise<SourcePosition>
  /** Durably writes as much of the backlog as fits into a short time. */
  step(backlog: Backlog): Promise<void>
  /** Reacts to a new measurement. It is called between steps, even if the partition is quiet. */
  maintain(progress: PartitionProgress): Promise<void>
  /** Returns the target offset for a group that has consumed the source up to `offset`. */
  translate(offset: Offset): Offset
}

/** Describes the batches in flight for error messages. A producer overwrites their offsets in place. */
export interface InFlight {
  readonly offset: Offset
  readonly invalid: ReturnType<typeof firstInvalidTimestamp>
}

interface PartitionListener {
  /** Called at most once, when the copy fails. */
  readonly onFailure: (error: unknown, inFlight: InFlight | undefined) => void
  /** Called after each step, with the records and bytes that it has copied. */
  readonly onCopied: (records: number, bytes: number) => void
}

/** Mirrors one partition. Call `start` before any other method. */
export class PartitionMirror implements Backlog {
  readonly copy: PartitionCopy
  queuedBytes = 0
  readonly #listener: PartitionListener
  #queue: { readonly batch?: Buffer; readonly next: SourcePosition }[] = []
  #taken = { records: 0, bytes: 0 }
  #progress: PartitionProgress | undefined
  #inFlight: InFlight | undefined
  #writingBytes = 0
  #isStopped = false
  #wake: (() => void) | undefined
  #done: Promise<void> | undefined

  constructor(copy: PartitionCopy, listener: PartitionListener) {
    this.copy = copy
    this.#listener = listener
  }

  /** The size of the batches that are queued or being written. */
  get heldBytes(): number {
    return this.queuedBytes + this.#writingBytes
  }

  /** Opens the copy, and returns the position from which to fetch. */
  async start(first: Offset): Promise<SourcePosition> {
    const position = await this.copy.open(first)
    this.#done = this.#run()
    return position
  }

  /** Queues consecutive batches. Merging them immediately also frees the many objects of small batches. */
  add(fetched: readonly FetchedBatch[]): void {
    const [first, last] = [fetched[0], fetched.at(-1)]
    if (first === undefined || last === undefined || this.#isStopped) return
    const { topicId = zeroUuid } = last
    const after = (batch: Buffer) => ({ offset: nextOffset(batch), leaderEpoch: partitionLeaderEpoch(batch), topicId })
    const committed = fetched.filter(({ skipped }) => !skipped).map(({ bytes }) => bytes)
    for (const batch of mergeBatches(committed, first.from, this.copy.mergeRules)) {
      this.#queue.push({ batch, next: after(batch) })
      this.queuedBytes += batch.length
    }
    this.moveTo(after(last.bytes))
  }

  /** Moves the position without records, once the queued batches are written. */
  moveTo(next: SourcePosition): void {
    if (this.#queue.at(-1)?.batch === undefined) this.#queue.pop()
    this.#queue.push({ next })
    this.#wake?.()
  }

  observe(progress: PartitionProgress): void {
    this.#progress = progress
    this.#wake?.()
  }

  take(maxBytes: number, maxBatches: number): Portion | undefined {
    const batches: Buffer[] = []
    let [count, bytes] = [0, 0]
    for (const { batch } of this.#queue) {
      if (batch !== undefined) {
        if (bytes > 0 && (bytes + batch.length > maxBytes || batches.length >= maxBatches)) break
        batches.push(batch)
        bytes += batch.length
        this.#taken.records += recordCount(batch)
      }
      count++
    }
    this.queuedBytes -= bytes
    const [invalid] = batches.flatMap((batch) => firstInvalidTimestamp(batch) ?? [])
    if (batches[0] !== undefined)
      this.#inFlight = {
        offset: this.#inFlight?.offset ?? baseOffset(batches[0]),
        invalid: this.#inFlight?.invalid ?? invalid,
      }
    this.#writingBytes = bytes
    this.#taken.bytes += bytes
    const next = this.#queue.splice(0, count).at(-1)?.next
    return next && { batches, next }
  }

  /** Finishes the current step and discards the queued batches. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#queue = []
    this.queuedBytes = 0
    this.#wake?.()
    await this.#done
  }

  async #run(): Promise<void> {
    try {
      while (!this.#isStopped) {
        const progress = this.#progress
        this.#progress = undefined
        if (progress !== undefined) await this.copy.maintain(progress)
        if (this.#queue.length > 0) await this.#step()
        else if (progress === undefined) await new Promise<void>((resolve) => (this.#wake = resolve))
      }
    } catch (error) {
      if (!this.#isStopped) this.#listener.onFailure(error, this.#inFlight)
    }
  }

  async #step(): Promise<void> {
    this.#taken = { records: 0, bytes: 0 }
    await this.copy.step(this)
    this.#inFlight = undefined
    this.#writingBytes = 0
    this.#listener.onCopied(this.#taken.records, this.#taken.bytes)
  }
}
