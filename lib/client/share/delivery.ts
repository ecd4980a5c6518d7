/** The offsets that a share consumer has acquired, and its verdict (accept, release or reject) on each of them. */
import { messageOf } from '../../common/errors.ts'
import type { Millis, Offset, TopicId } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import type { AcknowledgeType } from '../../common/share-groups.ts'
import { type ConsumedRecord, fetchedBatches, needsCodecs, streamBatch } from '../consumer/fetched-batches.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import type { NamedPartition } from '../topic-partition.ts'

/** A partition that is assigned to a member of a share group. */
export interface SharedPartition extends NamedPartition {
  readonly topicId: TopicId
}

/** Offsets that a ShareFetch has locked for this member. */
export interface AcquiredOffsets {
  readonly firstOffset: Offset
  readonly lastOffset: Offset
  readonly deliveryCount: number
}

/** The acknowledgement to send for acquired offsets. Only Samsa's brokers read the reason. */
export interface Verdict {
  readonly type: Exclude<AcknowledgeType, 'renew'>
  readonly reason?: string | undefined
}

/** One acquired record, or a range of acquired offsets without a readable record. */
export class Delivery {
  readonly partition: SharedPartition
  readonly offsets: AcquiredOffsets
  readonly record: ConsumedRecord | undefined
  verdict: Verdict | undefined
  /** The latest time at which the broker's lock can expire. */
  expiresAt: Millis = Infinity
  /** False once the broker has refused to renew the lock. */
  isRenewable = true
  #abortion: AbortController | undefined
  #abortReason: Error | undefined
  #isRevoked = false
  #isConfirmed: boolean | undefined
  #confirmation: Promise<boolean> | undefined
  #resolve: ((isConfirmed: boolean) => void) | undefined

  constructor(partition: SharedPartition, offsets: AcquiredOffsets, record?: ConsumedRecord, verdict?: Verdict) {
    this.partition = partition
    this.offsets = offsets
    this.record = record
    this.verdict = verdict
  }

  /** True once the broker has confirmed the verdict, or the member has lost the lock. */
  get isSettled(): boolean {
    return this.#isConfirmed !== undefined
  }

  /** Resolves to whether the broker has confirmed the verdict. Most callers never ask, so it is created on demand. */
  get confirmation(): Promise<boolean> {
    return (this.#confirmation ??= new Promise((resolve) => {
      if (this.#isConfirmed === undefined) this.#resolve = resolve
      else resolve(this.#isConfirmed)
    }))
  }

  /** Aborted when the handler should stop working on the record. It is created on demand. */
  get signal(): AbortSignal {
    this.#abortion ??= new AbortController()
    if (this.#abortReason !== undefined) this.#abortion.abort(this.#abortReason)
    return this.#abortion.signal
  }

  abort(reason: Error): void {
    this.#abortReason ??= reason
    this.#abortion?.abort(this.#abortReason)
  }

  /** Releases the record on behalf of its handler, whose own verdict can then no longer be confirmed. */
  revoke(reason: string): void {
    this.verdict = { type: 'release', reason }
    this.#isRevoked = true
  }

  settle(isConfirmed: boolean): void {
    this.#isConfirmed ??= isConfirmed && !this.#isRevoked
    this.#resolve?.(this.#isConfirmed)
  }
}

/** Names the first record of a list, for an error message. */
export function describe([first, ...others]: readonly Delivery[]): string {
  const record = `record ${first?.offsets.firstOffset} of partition ${first?.partition.partition} of "${first?.partition.topic}"`
  return others.length === 0 ? record : `${record} and ${plural(others.length, 'other record')}`
}

/**
 * Returns a delivery for every acquired offset. Offsets without a record, such as transaction markers and records that
 * compaction has removed, already have the verdict `gap`. Corrupt batches are reported, and their offsets are released,
 * because another attempt may succeed and the delivery limit bounds the attempts.
 */
export async function deliveriesOf(
  partition: SharedPartition,
  bytes: Buffer,
  acquired: readonly AcquiredOffsets[],
  report: (error: unknown) => void,
): Promise<readonly Delivery[]> {
  const ranges = acquired.toSorted((a, b) => a.firstOffset - b.firstOffset)
  const records: ConsumedRecord[] = []
  let withoutRecord: Verdict = { type: 'gap' }
  try {
    await readRecords(partition, bytes, ranges, records)
  } catch (error) {
    report(error)
    withoutRecord = { type: 'release', reason: messageOf(error) }
  }
  const deliveries: Delivery[] = []
  let index = 0
  for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
    for (let offset = firstOffset; offset <= lastOffset;) {
      while ((records[index]?.offset ?? Infinity) < offset) index++
      const record = records[index]
      const isRecord = record?.offset === offset
      const last = isRecord ? offset : Math.min(lastOffset, (record?.offset ?? Infinity) - 1)
      const offsets = { firstOffset: offset, lastOffset: last, deliveryCount }
      deliveries.push(
        isRecord
          ? new Delivery(partition, offsets, record)
          : new Delivery(partition, offsets, undefined, withoutRecord),
      )
      offset = last + 1
    }
  }
  return deliveries
}

/** Adds the records from the first to the last acquired offset to `records`. Throws ClientError `corrupt`. */
async function readRecords(
  partition: SharedPartition,
  bytes: Buffer,
  ranges: readonly AcquiredOffsets[],
  records: ConsumedRecord[],
): Promise<void> {
  const from = ranges[0]?.firstOffset ?? Infinity
  const last = ranges.at(-1)?.lastOffset ?? -1
  for (const batch of fetchedBatches({ ...partition, records: bytes, from, highWatermark: -1, aborted: [] })) {
    if (needsCodecs(batch)) await loadCodecs()
    for (const record of streamBatch(batch).records) {
      if (record.offset > last) return
      records.push(record)
    }
  }
}
