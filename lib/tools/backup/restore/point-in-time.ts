/**
 * Limits a restore to the records up to a time. Each partition ends before its first later record. A backup has no
 * transaction markers, so transactions are kept whole by producer epoch: if any batch of an epoch is beyond the end of
 * its partition, all batches of that epoch are left out.
 */
import type { Millis, Offset, ProducerId, Timestamp } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { forEachLimited } from '../../../io/concurrency.ts'
import { eachRecord } from '../../../protocol/records/batch-reader.ts'
import { loadCodecs } from '../../../protocol/records/codecs.ts'
import { batchBelow } from '../../../protocol/records/truncate.ts'
import { exit, Failure } from '../../common/failure.ts'
import { allExtents, type Extent, type SavedPartition } from '../manifest.ts'
import { topicSettings } from '../topic-settings.ts'
import { concurrentPartitions, inspector, isOmitted, partitionsOf, type RestoredPartition } from './batches.ts'
import type { RestoreSource } from './job.ts'

/** The part of a backup up to a time. */
export interface PointInTime extends Pick<Required<RestoreSource>, 'topics' | 'omittedEpochs'> {
  /** The number of records beyond the new ends of the partitions. */
  readonly laterRecords: number
  /** A lower bound for the number of those records whose own timestamp is not later. */
  readonly outOfOrderRecords: number
  /** The number of earlier records that are left out, because their transaction was unfinished. */
  readonly unfinishedRecords: number
}

/** A producer that has transactional batches beyond the end of a partition. */
interface LaterProducer {
  /** The lowest epoch of those batches. */
  epoch: number
  /** Whether it has used other epochs, as a client with transaction version 2 does for every transaction. */
  hasOtherEpochs: boolean
  /** A partition in which batches of the epoch are left out. */
  omittedIn?: string
  /** Whether a marker could be between two batches of the epoch. */
  mayHaveCommitted: boolean
}

/** The oldest record that counts as part of an unfinished transaction. It is Kafka's default transaction timeout. */
const maxTransactionMs: Millis = 60_000

const advice =
  'Choose another time, select other topics with --topic, or use --backup TIME, which restores the last backup before it.'

/** Finds the end of each partition at `time`. Throws Failure if the backup cannot be restored to that time. */
export async function limitTo(source: RestoreSource, time: Timestamp): Promise<PointInTime> {
  await loadCodecs()
  const search = new Search(source, time)
  // The registry must not forget schemas, because their ids may be in use outside the restored topics.
  const all = partitionsOf(source.topics.filter(({ originalName }) => originalName !== schemasTopic))
  const ends = new Map<string, Offset>()
  await forEachLimited(all, concurrentPartitions, async (saved) => {
    ends.set(nameOf(saved), await search.findEnd(saved))
  })
  const omittedEpochs = new Map(Array.from(search.producers, ([id, { epoch }]) => [id, epoch]))
  await forEachLimited(all, concurrentPartitions, async (saved) => {
    const end = ends.get(nameOf(saved)) as Offset
    await search.requireUncompacted(saved, end)
    await search.countUnfinished(saved, end, omittedEpochs)
  })
  for (const { omittedIn, mayHaveCommitted, hasOtherEpochs } of search.producers.values())
    if (omittedIn !== undefined && mayHaveCommitted && !hasOtherEpochs) throw search.unknownTransactions(omittedIn)
  const topics = source.topics.map((topic) => ({
    ...topic,
    partitions: partitionsOf([topic]).map((saved) => endingAt(saved, ends.get(nameOf(saved)) ?? saved.endOffset)),
  }))
  return { topics, omittedEpochs, ...search.counts }
}

const nameOf = ({ topic, partition }: RestoredPartition): string => `${topic.originalName}/${partition}`

function endingAt(saved: SavedPartition, endOffset: Offset): SavedPartition {
  const all = allExtents(saved)
  const last = all.findIndex((extent) => extent.endOffset >= endOffset)
  return { ...saved, endOffset, extents: last === -1 ? all : all.slice(0, last + 1), tail: [] }
}

const mayBeTransactional = ({ summary }: Extent): boolean => summary?.hasTransactions ?? true

/** Reads the extents that their summaries do not settle, and collects the results across partitions. */
class Search {
  readonly producers = new Map<ProducerId, LaterProducer>()
  readonly counts = { laterRecords: 0, outOfOrderRecords: 0, unfinishedRecords: 0 }
  readonly #source: RestoreSource
  readonly #time: Timestamp
  readonly #read: ReturnType<typeof inspector>

  constructor(source: RestoreSource, time: Timestamp) {
    this.#source = source
    this.#time = time
    this.#read = inspector(source)
  }

  /** Returns the offset of the first later record, and collects the producers from there on. */
  async findEnd(saved: RestoredPartition): Promise<Offset> {
    let end: Offset | undefined
    for (const extent of allExtents(saved)) {
      const { minTimestamp = -1, maxTimestamp = Infinity } = extent.summary ?? {}
      if (end === undefined && maxTimestamp <= this.#time) continue
      if (end !== undefined && minTimestamp > this.#time && !mayBeTransactional(extent)) {
        this.counts.laterRecords += extent.records
        continue
      }
      for (const batch of await this.#read(saved, extent)) {
        end ??= this.#firstLater(batch, saved.startOffset)
        if (end !== undefined) this.#addLater(batch, end)
      }
    }
    return end ?? saved.endOffset
  }

  #firstLater(batch: Buffer, startOffset: Offset): Offset | undefined {
    if (recordBatch.maxTimestamp(batch) <= this.#time) return undefined
    for (const { offset, timestamp } of eachRecord(batch))
      if (timestamp > this.#time && offset >= startOffset) return offset
    return undefined
  }

  #addLater(batch: Buffer, end: Offset): void {
    const { recordCount, maxTimestamp, producerId, producerEpoch: epoch } = recordBatch.readHeader(batch)
    const kept = batchBelow(batch, end)
    this.counts.laterRecords += recordCount - (kept === undefined ? 0 : recordBatch.recordCount(kept))
    if (maxTimestamp <= this.#time) this.counts.outOfOrderRecords += recordCount
    if (!recordBatch.isTransactional(batch)) return
    const producer = this.producers.get(producerId) ?? { epoch, hasOtherEpochs: false, mayHaveCommitted: false }
    producer.hasOtherEpochs ||= producer.epoch !== epoch
    producer.epoch = Math.min(producer.epoch, epoch)
    this.producers.set(producerId, producer)
  }

  /** Counts the records below `end` that are left out. Throws if they are too old to be one transaction. */
  async countUnfinished(
    saved: RestoredPartition,
    end: Offset,
    omittedEpochs: PointInTime['omittedEpochs'],
  ): Promise<void> {
    if (omittedEpochs.size === 0) return
    const name = nameOf(saved)
    /** The producers with omitted batches here, and the offset of the latest gap when the first one was read. */
    const gapAtFirst = new Map<LaterProducer, Offset>()
    let [latestGap, expected] = [-1, saved.startOffset]
    for (const extent of allExtents(saved).filter(mayBeTransactional))
      for (const batch of await this.#read(saved, extent)) {
        const header = recordBatch.readHeader(batch)
        if (header.baseOffset > expected) latestGap = expected
        expected = header.nextOffset
        const producer = recordBatch.isTransactional(batch) ? this.producers.get(header.producerId) : undefined
        if (producer === undefined) continue
        producer.hasOtherEpochs ||= producer.epoch !== header.producerEpoch
        if (!isOmitted(batch, { omittedEpochs })) continue
        if (!gapAtFirst.has(producer)) gapAtFirst.set(producer, latestGap)
        producer.mayHaveCommitted ||= gapAtFirst.get(producer) !== latestGap
        const earlier = batchBelow(batch, end)
        if (earlier === undefined) continue
        if (recordBatch.maxTimestamp(earlier) < this.#time - maxTransactionMs) throw this.unknownTransactions(name)
        producer.omittedIn = name
        this.counts.unfinishedRecords += recordBatch.recordCount(earlier)
      }
  }

  unknownTransactions(partition: string): Failure {
    return this.#failure(
      partition,
      'a transactional producer wrote before and after that time, and the backup does not show where its transactions end',
    )
  }

  /** Throws if compaction may have removed a record below `end` in favour of a record that is not restored. */
  async requireUncompacted(saved: RestoredPartition, end: Offset): Promise<void> {
    const { manifest } = this.#source
    const original = manifest.topics.find(({ topicId }) => topicId === saved.topic.topicId)
    const { compacts, minCompactionLagMs, deleteRetentionMs } = topicSettings(original?.configs ?? {}, manifest)
    const elapsedMs = Date.parse(manifest.time) - this.#time
    // Without later records in the backup, the only ones that can have existed are tombstones that have expired.
    if (!compacts || elapsedMs <= minCompactionLagMs || (end === saved.endOffset && elapsedMs < deleteRetentionMs))
      return
    let expected = saved.startOffset
    for (const extent of allExtents(endingAt(saved, end))) {
      // Records that an earlier backup has copied are not affected by later compactions.
      if ((extent.summary?.copiedAt ?? Infinity) <= this.#time) expected = extent.endOffset
      else
        for (const batch of await this.#read({ ...saved, endOffset: end }, extent)) {
          const { baseOffset, nextOffset, recordCount } = recordBatch.readHeader(batch)
          if (baseOffset <= expected && recordCount === nextOffset - baseOffset) expected = nextOffset
        }
    }
    if (expected >= end) return
    throw this.#failure(
      nameOf(saved),
      `offsets are missing from ${expected} on, so compaction may have replaced values of that time with later ones`,
    )
  }

  #failure(partition: string, reason: string): Failure {
    const time = new Date(this.#time).toISOString()
    return new Failure(exit.conflict, `cannot restore ${partition} to ${time}: ${reason}.`, { advice })
  }
}
