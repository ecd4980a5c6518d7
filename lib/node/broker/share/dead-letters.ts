/**
 * Writes the dead letters of a share partition. A record is archived only once its dead letter is replicated, or if its
 * group has no dead-letter topic. In every other case it is kept, and the problem is reported until a retry succeeds.
 */
import { backoffMs } from '../../../common/backoff.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import { type ErrorName, isRetriable } from '../../../common/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { DeadLetterProblem, UnacceptedCounts } from '../../../common/share-groups.ts'
import type { ArchivingRange } from '../../coordinator/share/delivery/delivery-state.ts'
import type { OffsetRange } from '../../coordinator/share/state/share-state.ts'
import { type BatchOptions, buildBatch, type RecordInput } from '../../../protocol/records/batch-builder.ts'
import { StorageError } from '../../../../storage/types.ts'
import type { CallRouter } from './call-router.ts'
import { batchesOfLetters, type DeadLetterSource, type Letter, sizeOf } from './dead-letter-records.ts'
import type { DeadLetterTarget, DeadLetterTopics } from './dead-letter-topic.ts'
import type { ShareSettings } from './types.ts'

/** Dependencies for writing dead letters. */
export interface DeadLetterDeps {
  readonly router: CallRouter
  readonly clock: Clock
  readonly logger: Logger
  readonly settingsOf: (groupId: string) => ShareSettings
  readonly deadLetterTopics: DeadLetterTopics
}

/** Archives the given offsets if they are still waiting for a dead letter, and returns how many were. */
export type Archive = (offsets: OffsetRange, outcome: keyof UnacceptedCounts) => number

/**
 * How long the dead-letter topic may be unavailable before that is reported. Short outages are normal leader changes.
 */
const toleratedOutageMs: Millis = 5000
const [firstBackoffMs, maxBackoffMs] = [10, 2000]
/** Each rejected dead letter costs a request in every retry, so retries become less frequent as their number grows. */
const backoffPerRejectionMs: Millis = 10
/** Larger records are not compressed, because that would block the event loop for too long. */
const maxCompressedBytes = 8 * 1024 * 1024

/** Writes the dead letters of one share partition. */
export class DeadLetterWriter {
  /** The reason why dead letters cannot be written. An outage is reported only after `toleratedOutageMs`. */
  problem: DeadLetterProblem | undefined
  readonly #source: DeadLetterSource
  readonly #deps: DeadLetterDeps
  readonly #archive: Archive
  /** The errors of the dead letters that the topic has rejected in the current attempt. */
  readonly #rejected = new Map<Offset, ErrorName>()
  #failures = 0
  #failingSinceMs: Millis = 0

  constructor(source: DeadLetterSource, deps: DeadLetterDeps, archive: Archive) {
    this.#source = source
    this.#deps = deps
    this.#archive = archive
  }

  /** Makes one attempt, and returns how long to wait before the next one. */
  async write(ranges: readonly ArchivingRange[]): Promise<Millis> {
    const { clock, logger } = this.#deps
    if (this.#failures === 0) this.#failingSinceMs = clock.monotonic()
    this.#rejected.clear()
    const problem = await this.#attempt(ranges)
    if (problem === undefined) {
      this.succeeded()
      return 0
    }
    const isTolerated = problem.cause === 'unavailable' && clock.monotonic() - this.#failingSinceMs < toleratedOutageMs
    if (!isTolerated && problem.message !== this.problem?.message && this.#source.isOpen())
      logger.warn({ ...this.#logFields, reason: problem.message }, 'cannot write dead letters, keeping their records')
    if (!isTolerated) this.problem = problem
    return backoffMs(++this.#failures, firstBackoffMs, maxBackoffMs) + this.#rejected.size * backoffPerRejectionMs
  }

  /** Reports that no record is waiting for its dead letter any more. */
  succeeded(): void {
    if (this.problem !== undefined) this.#deps.logger.info(this.#logFields, 'dead letters are no longer blocked')
    this.problem = undefined
    this.#failures = 0
  }

  get #logFields() {
    return { groupId: this.#source.groupId, partition: this.#source.partition.name }
  }

  async #attempt(ranges: readonly ArchivingRange[]): Promise<DeadLetterProblem | undefined> {
    const { groupId, partition, isOpen } = this.#source
    const { deadLetterTopic: topic, copiesRecords } = this.#deps.settingsOf(groupId)
    if (topic === '') return void this.#giveUp(ranges, 'discarded', 'the group has no dead-letter topic')
    const target = await this.#deps.deadLetterTopics.find(topic, partition)
    if ('cause' in target) return target
    const unavailable = (message: string): DeadLetterProblem => ({ cause: 'unavailable', message })
    // The high watermark of a new leader can be below records that the previous leader has delivered.
    if (partition.highWatermark < Math.min((ranges.at(-1)?.lastOffset ?? -1) + 1, partition.log.logEndOffset))
      return unavailable('The high watermark has not reached the failed records yet')
    try {
      for await (const letters of batchesOfLetters(this.#source, ranges, { ...target, copiesRecords })) {
        const error = await this.#writeLetters(target, letters)
        if (error !== 'NONE') return unavailable(`The topic "${topic}" cannot be written to (${error})`)
      }
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      if (isOpen()) partition.report(error, 'could not read a batch')
      return unavailable(`The failed records cannot be read (${error.message})`)
    }
    if (isOpen()) this.#giveUp(without(ranges, this.#rejected.keys()), 'expired', 'the log no longer has the records')
    const [[offset, error] = []] = this.#rejected
    if (error === undefined) return undefined
    const hint = error === 'INVALID_RECORD' ? '. A compacted topic rejects records without a key' : ''
    return {
      cause: 'rejected',
      message: `The topic "${topic}" rejects the dead letter of offset ${offset} (${error})${hint}`,
    }
  }

  #giveUp(ranges: readonly OffsetRange[], outcome: 'discarded' | 'expired', reason: string): void {
    const records = ranges.reduce((sum, range) => sum + this.#archive(range, outcome), 0)
    const offsets = { firstOffset: ranges[0]?.firstOffset, lastOffset: ranges.at(-1)?.lastOffset }
    if (records > 0)
      this.#deps.logger.warn(
        { ...this.#logFields, records, ...offsets, reason },
        'a share group has given up on records without writing dead letters',
      )
  }

  /** Returns NONE or a retriable error. A rejected batch is split, so that only the dead letters at fault are kept. */
  async #writeLetters(target: DeadLetterTarget, letters: readonly Letter[]): Promise<ErrorName> {
    const [first] = letters
    if (first === undefined || !this.#source.isOpen()) return 'NONE'
    const records = letters.map(({ record }) => record)
    const error = await (letters.length === 1 ? this.#appendOne(target, first) : this.#append(target, records))
    if (error === 'NONE')
      for (const { offset } of letters) this.#archive({ firstOffset: offset, lastOffset: offset }, 'deadLettered')
    if (error === 'NONE' || isRetriable(error)) return error
    if (letters.length === 1) {
      this.#rejected.set(first.offset, error)
      return 'NONE'
    }
    const middle = letters.length >> 1
    const firstError = await this.#writeLetters(target, letters.slice(0, middle))
    return firstError === 'NONE' ? this.#writeLetters(target, letters.slice(middle)) : firstError
  }

  /** A record that is too large is compressed, as its producer may have done. If that fails, the copy is omitted. */
  async #appendOne(target: DeadLetterTarget, { offset, record, reference }: Letter): Promise<ErrorName> {
    let error = await this.#append(target, [record])
    if (error === 'MESSAGE_TOO_LARGE' && sizeOf(record) <= maxCompressedBytes)
      error = await this.#append(target, [record], { codec: 'gzip' })
    if (error !== 'MESSAGE_TOO_LARGE' || record === reference) return error
    error = await this.#append(target, [reference])
    if (error === 'NONE')
      this.#deps.logger.warn({ ...this.#logFields, offset }, 'a record is too large to be copied into its dead letter')
    return error
  }

  async #append(target: DeadLetterTarget, records: readonly RecordInput[], options?: BatchOptions): Promise<ErrorName> {
    const { router, clock } = this.#deps
    const timestamp = clock.now()
    const batch = buildBatch(
      records.map((record) => ({ ...record, timestamp })),
      options,
    )
    if (batch.length > target.maxBatchBytes) return 'MESSAGE_TOO_LARGE'
    return (await router.call({ kind: 'append', key: target.topicPartition, batch })).error
  }
}

/** Removes single offsets from ranges. Both must be in ascending order, and each offset must be in a range. */
function without(ranges: readonly OffsetRange[], offsets: Iterable<Offset>): readonly OffsetRange[] {
  const excluded = [...offsets]
  const parts: OffsetRange[] = []
  let index = 0
  for (const { firstOffset, lastOffset } of ranges) {
    let from = firstOffset
    for (let offset = excluded[index]; offset !== undefined && offset <= lastOffset; offset = excluded[++index]) {
      if (from < offset) parts.push({ firstOffset: from, lastOffset: offset - 1 })
      from = offset + 1
    }
    if (from <= lastOffset) parts.push({ firstOffset: from, lastOffset })
  }
  return parts
}
