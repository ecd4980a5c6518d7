/**
 * Writes records at their own offsets into a reserved topic. The end of the target's log is the position, so it cannot
 * be lost, and mirrors that overlap need no fencing.
 */
import type { Cluster } from '../../client/cluster.ts'
import { ClientError, ResponseError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { clearDeleteHorizon, clearProducer } from '../../common/record-batch.ts'
import { mergeBatches, type MergeRules } from '../../protocol/records/merge.ts'
import { appendRestored, requestBatches } from '../backup/restore/records.ts'
import type { Backlog, PartitionCopy } from './partition-mirror.ts'
import type { PartitionProgress } from './progress.ts'
import { inTarget, partitionName, reservedTopicId, type Route } from './route.ts'
import type { SourcePosition } from './stored-position.ts'
import { topicConflict, type TopicFailure } from './topic-failure.ts'

/** A short timeout lets the mirror notice that a cutover has released the topic, which gives a retriable error. */
const timeoutMs: Millis = 5000
/** A partition has one request in flight, so this size limits its rate on a long link. */
const requestBytes = 3 << 20

/** Creates the failure for a source partition that no longer has the records that were copied. */
export function divergence(from: NamedPartition): TopicFailure {
  return topicConflict(
    from.topic,
    'reset',
    `${partitionName(from)} was truncated or recreated in the source, so its copy differs.`,
  )
}

export class ExactCopy implements PartitionCopy {
  /** With larger batches, a request carries at least a megabyte without any merging. */
  readonly mergeRules: MergeRules = { smallBytes: 1024, mergedBytes: 64 * 1024, keepsAppendTime: true }
  readonly #cluster: Cluster
  readonly #from: NamedPartition
  readonly #to: NamedPartition
  readonly #reservation: string
  #end: Offset = 0

  constructor(route: Route, from: NamedPartition, reservation: string) {
    this.#cluster = route.target
    this.#from = from
    this.#to = inTarget(route, from)
    this.#reservation = reservation
  }

  async open(first: Offset): Promise<SourcePosition> {
    await this.#append({})
    if (this.#end === 0 && first > 0) await this.#append({ startOffset: first, endOffset: first })
    return { offset: this.#end, leaderEpoch: -1, topicId: reservedTopicId(this.#reservation) }
  }

  async step(backlog: Backlog): Promise<void> {
    const portion = backlog.take(requestBytes, requestBatches)
    if (portion === undefined) return
    const { offset: endOffset, topicId } = portion.next
    if (topicId !== reservedTopicId(this.#reservation)) throw divergence(this.#from)
    while (this.#end < endOffset) {
      // Another mirror may have written some of these records, in batches with other boundaries.
      const batches = mergeBatches(portion.batches, this.#end, { ...this.mergeRules, smallBytes: 0 })
      for (const batch of batches) {
        clearProducer(batch)
        clearDeleteHorizon(batch)
      }
      await this.#append({ batches, endOffset }).catch((error: unknown) => this.#findEnd(error))
    }
  }

  async maintain({ source, target }: PartitionProgress): Promise<void> {
    if (source === undefined || target === undefined) return
    const startOffset = Math.min(source.start, this.#end)
    // The request also detects a target that has lost records while the source is quiet.
    if (startOffset > target.start || target.end < this.#end)
      await this.#append({ startOffset }).catch((error: unknown) => this.#findEnd(error))
  }

  translate(offset: Offset): Offset {
    return Math.min(offset, this.#end)
  }

  /** Handles a rejected append. It can be repeated if the log has grown, and otherwise the partition must restart. */
  async #findEnd(error: unknown): Promise<void> {
    if (!(error instanceof ResponseError) || error.error !== 'OFFSET_OUT_OF_RANGE') throw error
    const before = this.#end
    await this.#append({ previousEndOffset: 0 })
    if (this.#end <= before)
      throw new ClientError('closed', `${partitionName(this.#to)} has become shorter in the target.`, error)
  }

  async #append(fields: Partial<Parameters<typeof appendRestored>[1]>): Promise<void> {
    const request = { ...this.#to, restoreId: this.#reservation, timeoutMs, previousEndOffset: this.#end, batches: [] }
    this.#end = await appendRestored({ cluster: this.#cluster, timeoutMs }, { ...request, ...fields })
  }
}
