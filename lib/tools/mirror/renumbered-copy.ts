/**
 * Produces records to an ordinary topic, and commits them together with the source position. Offsets can only be
 * translated if the mirror is the only writer, so every offset of the target must be accounted for.
 */
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import { wholeBatch } from '../../client/consumer/fetched-batches.ts'
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { ClientError } from '../../client/errors.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import type { BatchOutcome } from '../../client/producer/batch-queue.ts'
import { copyBatch, type CopiedRun, producedBatches, type RecordChange } from '../../client/producer/copy-records.ts'
import { PlainWriter, type PositionWriter, TransactionalWriter } from '../../client/producer/position-writer.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import { type Millis, type Offset, zeroUuid } from '../../common/ids.ts'
import { baseOffset, recordCount } from '../../common/record-batch.ts'
import { exit, Failure } from '../common/failure.ts'
import { isFilledByOtherSources, toleratesOtherRecords } from './shared-target.ts'
import { OffsetMap } from './offset-map.ts'
import type { Backlog, PartitionCopy } from './partition-mirror.ts'
import type { PartitionProgress } from './progress.ts'
import { readLog } from './read-log.ts'
import { idOf } from './read-migrations.ts'
import { inTarget, partitionName, type Route } from './route.ts'
import {
  isOfRollback,
  parsePosition,
  positionMetadata,
  type SourcePosition,
  type StoredPosition,
} from './stored-position.ts'
import { topicConflict, TopicFailure } from './topic-failure.ts'

/** The settings of a mirror that renumbers records. */
export interface RenumberingOptions extends Route {
  readonly change: RecordChange | undefined
  readonly isTransactional: boolean
  /** Whether the target may have other records. Group offsets must then not be translated. */
  readonly appends?: boolean
  /** For source partitions that were cut over from the target, the offset below which both logs are equal. */
  readonly sharedEnds?: ReadonlyMap<string, Offset>
  /** Called with a description of records that were not copied, or that may have been copied twice. */
  readonly onProblem: (message: string) => void
}

const timeoutMs: Millis = 30_000
/** A step takes no further batches after this time, which keeps it far below the transaction timeout. */
const stepMs: Millis = 1000
/** How long a step waits for more records, unless `enoughBytes` are already queued. */
const lingerMs: Millis = 100
const enoughBytes = 64 * 1024
const maxWindowBytes = 8 << 20
const maxWindowBatches = 64
/** A quiet partition commits its position at this interval, for clusters that ignore the marker in its metadata. */
const refreshMs: Millis = 600_000
/** The interval at which a partition with other writers checks that they are still harmless. */
const sharingCheckMs: Millis = 30_000

export class RenumberedCopy implements PartitionCopy {
  readonly mergeRules = producedBatches
  readonly #options: RenumberingOptions
  readonly #from: NamedPartition
  readonly #to: NamedPartition
  readonly #writer: PositionWriter
  /** In a rollback, the offset below which both logs are equal. */
  readonly #sharedEnd: Offset | undefined
  #appendedFrom: Offset | undefined
  #position: SourcePosition = { offset: 0, leaderEpoch: -1, topicId: zeroUuid }
  #offsets = OffsetMap.from(0, 0)
  /** The end that the target has if no other producer has written to it. */
  #expectedEnd: Offset = 0
  /** The offset after the last record. It excludes the commit marker, which another record may have preceded. */
  #writtenEnd: Offset = 0
  #written = { records: 0, end: 0 }
  /** The number of batches between two flushes. It adapts to the speed of the target. */
  #window = 1
  #committedAt: Millis = -Infinity
  /** Set while the records of other writers, which begin at `offset`, are tolerated. */
  #foreign: { readonly offset: Offset; checkedAt: Millis } | undefined

  constructor(options: RenumberingOptions, from: NamedPartition) {
    const { target, groupId, isTransactional } = options
    this.#options = options
    this.#from = from
    this.#to = inTarget(options, from)
    this.#sharedEnd = options.sharedEnds?.get(partitionKey(from))
    const onOutcome = ({ error, records, baseOffset: base }: BatchOutcome): void => {
      if (error !== undefined) return
      this.#written = { records: this.#written.records + records, end: Math.max(this.#written.end, base + records) }
    }
    this.#writer = isTransactional
      ? new TransactionalWriter(target, groupId, `${groupId}-${partitionKey(this.#to)}`, { onOutcome })
      : new PlainWriter(target, groupId, { onOutcome })
  }

  async open(first: Offset): Promise<SourcePosition> {
    const { source, target, change, appends } = this.#options
    // Fence any earlier mirror of this partition.
    await this.#writer.begin()
    await this.#writer.abort()
    const stored = await this.#stored()
    const [range] = (await wholeRanges(target, [this.#to], timeoutMs, 'readUncommitted')) as [Range]
    const shared = this.#sharedEnd
    // An older position shows its last record only if each source record became one record.
    const mappedEnd = change === undefined ? stored?.offsets?.translate(Infinity) : undefined
    const knownEnd = stored === undefined ? (shared ?? 0) : (stored.writtenEnd ?? mappedEnd ?? range.to)
    if (appends !== true) await this.#requireNoOtherRecords(range, knownEnd, stored)
    if (range.to < knownEnd)
      this.#options.onProblem(
        `${partitionName(this.#to)} has lost the copied records from offset ${range.to} on in the target.`,
      )
    this.#position = stored ?? { offset: shared ?? first, leaderEpoch: -1, topicId: idOf(source, this.#from.topic) }
    if (shared !== undefined)
      this.#appendedFrom = Math.min(stored?.appendedFrom ?? Infinity, appends === true ? knownEnd : Infinity)
    this.#offsets =
      stored?.offsets ??
      OffsetMap.from(0, 0).with([
        { source: 0, target: 0, length: shared ?? 0 },
        { source: this.#position.offset, target: range.to, length: 0 },
      ])
    this.#expectedEnd = this.#writtenEnd = range.to
    // Without fencing, a commit could overwrite the position of a newer mirror.
    if (stored === undefined || this.#options.isTransactional) await this.#commit(undefined)
    return this.#position
  }

  async step(backlog: Backlog): Promise<void> {
    if (backlog.queuedBytes < enoughBytes) await this.#options.target.delay(lingerMs)
    await this.#commit(backlog)
  }

  async maintain({ target, position }: PartitionProgress): Promise<void> {
    if (target !== undefined) this.#requireExpected(target.end, this.#expectedEnd)
    if (this.#foreign !== undefined && this.#now() - this.#foreign.checkedAt >= sharingCheckMs) {
      this.#foreign.checkedAt = this.#now()
      if (!(await toleratesOtherRecords(this.#options, this.#from)))
        throw new ClientError('closed', `A new group or mirror uses ${partitionName(this.#from)} in the source.`)
    }
    if (position === undefined && target?.end === 0 && (await this.#stored()) === undefined) throw this.#shortened()
    if (this.#now() - this.#committedAt >= refreshMs) await this.#commit(undefined)
  }

  translate(offset: Offset): Offset {
    return Math.min(this.#offsets.translate(offset), this.#appendedFrom ?? Infinity)
  }

  async #commit(backlog: Backlog | undefined): Promise<void> {
    this.#written = { records: 0, end: 0 }
    try {
      const { next, runs } = await this.#produce(backlog)
      const { records } = this.#written
      const ownEnd = records > 0 ? this.#written.end : this.#writtenEnd
      if (records > 0 && ownEnd < this.#expectedEnd + records) throw this.#shortened()
      this.#requireExpected(ownEnd, this.#expectedEnd + records)
      const { offset, leaderEpoch, topicId } = next
      // In a shared target, every later start finds the other records again, and no group is placed beyond them.
      const end = this.#foreign?.offset ?? ownEnd
      const offsets = this.#foreign === undefined ? this.#offsets.with(runs) : OffsetMap.from(0, 0)
      await this.#writer.commit([
        { ...this.#to, offset, leaderEpoch, metadata: positionMetadata(offsets, topicId, end, this.#appendedFrom) },
      ])
      this.#offsets = offsets
      this.#position = next
      this.#writtenEnd = ownEnd
      // The commit marker takes one offset.
      if (records > 0) this.#expectedEnd = ownEnd + Number(this.#options.isTransactional)
      this.#committedAt = this.#now()
    } catch (error) {
      await this.#writer.abort()
      throw error
    }
  }

  async #produce(backlog: Backlog | undefined): Promise<{ next: SourcePosition; runs: readonly CopiedRun[] }> {
    const producer = await this.#writer.begin()
    const runs: CopiedRun[] = []
    let next = this.#position
    const deadline = this.#now() + stepMs
    do {
      const startedAt = this.#now()
      const portion = backlog?.take(maxWindowBytes, this.#window)
      if (portion === undefined) break
      for (const bytes of portion.batches)
        await copyBatch(producer, this.#to, wholeBatch(this.#from, bytes), this.#options.change, (run) =>
          runs.push(run),
        )
      await producer.flush()
      next = portion.next
      if (this.#now() - startedAt > stepMs) this.#window = Math.ceil(this.#window / 2)
      else if (portion.batches.length === this.#window) this.#window = Math.min(2 * this.#window, maxWindowBatches)
    } while (this.#now() < deadline)
    return { next, runs }
  }

  /** Returns the error that restarts a partition whose target was truncated or recreated. */
  #shortened(): Error {
    return new ClientError('closed', `${partitionName(this.#to)} has become shorter in the target.`)
  }

  /** Restarts the partition if the log has unexpected entries. `open` then finds out whether they are records. */
  #requireExpected(end: Offset, expected: Offset): void {
    if (end > expected && this.#options.appends !== true && this.#foreign === undefined)
      throw new ClientError('closed', `Another producer has written to ${partitionName(this.#to)} in the target.`)
  }

  async #requireNoOtherRecords(range: Range, knownEnd: Offset, stored: StoredPosition | undefined): Promise<void> {
    const { groupId, isTransactional, onProblem } = this.#options
    this.#foreign = undefined
    const isTrimmed = stored === undefined && range.from > knownEnd
    const offset = isTrimmed ? knownEnd : await this.#firstRecord({ ...range, from: Math.max(range.from, knownEnd) })
    if (offset === undefined) return
    const name = partitionName(this.#to)
    if ((await this.#stored())?.offset !== stored?.offset)
      throw new ClientError('closed', `Another mirror has taken over ${name}.`)
    const isForeign = stored === undefined ? await isFilledByOtherSources(this.#options, this.#from) : isTransactional
    if (isForeign && (await toleratesOtherRecords(this.#options, this.#from))) {
      this.#foreign = { offset, checkedAt: this.#now() }
      return
    }
    if (stored !== undefined && !isTransactional)
      return onProblem(`${name} has duplicates or records of another producer in the target, from offset ${offset} on.`)
    if (this.#sharedEnd !== undefined)
      throw topicConflict(
        this.#from.topic,
        'append-rest',
        `a producer has written to ${name} in the target since the cutover, at offset ${offset}.`,
      )
    const problem =
      stored === undefined
        ? `${name} already has records in the target, but group "${groupId}" has no position there: it has expired, or the records have another origin.`
        : `${name} has a record at offset ${offset} in the target that this mirror did not write, so moved groups could skip records.`
    const failure = new Failure(exit.conflict, problem, {
      advice: [
        'Stop other producers, and any mirror in the opposite direction.',
        `--append ${stored === undefined ? 'adds all records of the source' : 'continues'} anyway, but copies no group offsets.`,
      ].join('\n'),
    })
    throw new TopicFailure(this.#from.topic, 'rename', failure)
  }

  async #firstRecord(range: Range): Promise<Offset | undefined> {
    for await (const batches of readLog(this.#options.target, range, timeoutMs))
      for (const { bytes } of batches) if (recordCount(bytes) > 0) return baseOffset(bytes)
    return undefined
  }

  async #stored(): Promise<StoredPosition | undefined> {
    const { source, target, groupId } = this.#options
    const [commit] = await fetchOffsets(new GroupCoordinator(target, groupId), [this.#to], timeoutMs)
    const stored = commit && parsePosition(commit)
    if (stored === undefined || this.#sharedEnd === undefined) return stored
    return isOfRollback(stored, this.#sharedEnd, idOf(source, this.#from.topic)) ? stored : undefined
  }

  #now(): Millis {
    return this.#options.target.deps.clock.monotonic()
  }
}
