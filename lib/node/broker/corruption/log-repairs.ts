/**
 * Repairs the corrupt logs of a broker, and serves the repairs of other brokers. A repair replaces only the corrupt
 * batches, with copies from any replica. If a sound leader has no fitting copy, usually because it has purged a
 * tombstone that the replica still needs, the replica moves its readable records to a spare log, and copies the whole
 * log again.
 */
import type { Copies, WantedRange } from '../../../../storage/corruption.ts'
import { type LogStore, type PartitionLog, StorageError } from '../../../../storage/types.ts'
import { backoffMs } from '../../../common/backoff.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { Millis, NodeId, TopicPartition } from '../../../common/ids.ts'
import { markReached } from '../../../common/mark.ts'
import { Semaphore } from '../../../io/concurrency.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { type Payload, PeerError } from '../../rpc/types.ts'
import type { Partition } from '../partition.ts'
import { conflictTopicOf, sparePartitionEpoch } from '../divergence/quarantine.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import { compactedCopiesIn, copiesIn, requestCodec, responseCodec } from './batch-copies.ts'
import { isDispensable } from './resignations.ts'
import { isSuperseded, saveSpareLog } from './spare-logs.ts'

/** Dependencies of `LogRepairs`. */
export interface LogRepairDeps {
  readonly nodeId: NodeId
  readonly logs: LogStore
  readonly quorum: { readonly image: MetadataImage }
  readonly clock: Clock
  readonly logger: Logger
  readonly find: (topicPartition: TopicPartition) => Partition | undefined
  readonly askForBatches?: AskNode | undefined
  readonly hasRoomFor?: ((bytes: number) => Promise<boolean>) | undefined
  /** Called when a log has become corrupt, or is no longer corrupt. */
  readonly onCorruptLogs?: (() => void) | undefined
  readonly onFailure: (error: Error) => void
}

/** The repair of one partition. It lasts until the log is sound, and its spare logs are deleted. */
interface Repair {
  readonly partition: Partition
  spares: readonly PartitionLog[]
  isCorrupt: boolean
  attempts: number
  /** The consecutive attempts that have failed although the leader had no known defect. */
  futileAttempts: number
  /** The timer of the next attempt, or undefined during an attempt. */
  timer: Timer | undefined
}

const [firstBackoffMs, maxBackoffMs]: readonly [Millis, Millis] = [100, 5000]
const requestTimeoutMs: Millis = 10_000
const concurrentAttempts = 4
/** A repair escalates after this many attempts, because a peer may be starting, or the range may soon be deleted. */
const attemptsPerStage = 4

/** The repairs of one broker. */
export class LogRepairs {
  readonly #deps: LogRepairDeps
  readonly #repairs = new Map<Partition, Repair>()
  readonly #slots = new Semaphore(concurrentAttempts)
  #isClosed = false

  constructor(deps: LogRepairDeps) {
    this.#deps = deps
  }

  /** Finds the spare logs of an earlier process. Call it when the partitions are open. */
  async start(): Promise<void> {
    const { logs, find } = this.#deps
    for (const { topicId, partition: index } of logs.partitions()) {
      if (sparePartitionEpoch(topicId) === undefined) continue
      const partition = find({ topicId: conflictTopicOf(topicId) ?? '', partition: index })
      if (partition === undefined || logs.state !== 'open') continue
      const spare = await logs.open({ topicId, partition: index })
      const repair = this.#repairOf(partition)
      repair.spares = [...repair.spares, spare]
    }
  }

  /** The partitions whose logs are known to be corrupt. */
  get corrupt(): readonly Partition[] {
    return [...this.#repairs.keys()].filter(isCorrupt)
  }

  /** Repairs a partition if its log is corrupt. */
  add(partition: Partition): void {
    if (!isCorrupt(partition)) return
    const repair = this.#repairOf(partition)
    const isNew = !repair.isCorrupt
    repair.isCorrupt = true
    if (isNew) this.#deps.onCorruptLogs?.()
    if (!isNew && partition.repairStage !== 'suspended') return
    repair.attempts = 0
    if (repair.timer !== undefined) this.#schedule(repair, 0)
  }

  /** Responds to another broker's request for batches. Throws MalformedMessageError or StorageError. */
  async respond({ header }: Payload): Promise<Payload> {
    const wanted = requestCodec.decode(header)
    const partition = this.#deps.find(wanted)
    const { batches, compaction } = partition?.role === undefined ? noCopies : await this.#copiesIn(partition, wanted)
    const isSound = partition?.replica !== undefined && partition.defect === undefined
    return { header: responseCodec.encode({ isSound, compaction }), attachments: batches }
  }

  async #copiesIn(partition: Partition, wanted: WantedRange): Promise<Copies> {
    const { log, config } = partition
    if (wanted.purgedTo > Math.max(wanted.from, log.cleanedTo)) partition.requestedCleanTo = wanted.purgedTo
    // A gap in a log that was never compacted would be a loss, which must not spread to another replica.
    const isCompacted = config.compacted || log.cleanedTo > log.logStartOffset
    let copies: Copies = isCompacted
      ? await compactedCopiesIn(partition, wanted)
      : { batches: await copiesIn(log, wanted) }
    // A spare log has gaps where its batches were unreadable, so it makes no statement about compaction.
    for (const spare of this.#repairs.get(partition)?.spares ?? [])
      if (copies.batches.length === 0 && copies.compaction === undefined)
        copies = { batches: await copiesIn(spare, wanted) }
    return copies
  }

  close(): void {
    this.#isClosed = true
    for (const { timer } of this.#repairs.values()) timer?.cancel()
  }

  #repairOf(partition: Partition): Repair {
    let repair = this.#repairs.get(partition)
    if (repair !== undefined) return repair
    repair = { partition, spares: [], isCorrupt: false, attempts: 0, futileAttempts: 0, timer: undefined }
    this.#repairs.set(partition, repair)
    this.#schedule(repair, 0)
    return repair
  }

  #schedule(repair: Repair, delayMs: Millis): void {
    repair.timer?.cancel()
    if (this.#isClosed) return
    repair.timer = this.#deps.clock.after(delayMs, () => {
      repair.timer = undefined
      this.#slots.run(() => this.#attempt(repair)).catch(this.#deps.onFailure)
    })
  }

  #isCurrent(partition: Partition): boolean {
    return !this.#isClosed && this.#deps.find(partition.topicPartition) === partition
  }

  async #attempt(repair: Repair): Promise<void> {
    const { partition } = repair
    if (!this.#isCurrent(partition)) return void this.#repairs.delete(partition)
    try {
      if (partition.repairStage === 'suspended') await this.#startOver(repair)
      else if (isCorrupt(partition)) await this.#replaceBatches(repair)
      if (this.#isCurrent(partition) && !isCorrupt(partition)) await this.#finish(repair)
    } catch (error) {
      if (!this.#isCurrent(partition)) return void this.#repairs.delete(partition)
      if (!(error instanceof StorageError)) throw error
      partition.report(error, 'could not repair a corrupt log, retrying')
    }
    if (!repair.isCorrupt && repair.spares.length === 0) this.#repairs.delete(partition)
    else this.#schedule(repair, backoffMs(++repair.attempts, firstBackoffMs, maxBackoffMs))
  }

  async #replaceBatches(repair: Repair): Promise<void> {
    const { nodeId, logs, logger, hasRoomFor } = this.#deps
    const { partition } = repair
    if (partition.replica !== undefined) {
      const steps = logs.repairOf(partition.log)
      // A follower that is copying this log may still need a tombstone or a marker, and only a new leader makes it
      // start over. The cleaner has the same rule.
      const mayPurge = (): boolean => partition.role !== 'leader' || partition.isFullyReplicated
      await steps.replaceBatches((wanted) => this.#ask(partition, wanted), mayPurge)
      // A follower fetches a lost end from its leader. A leader needs a follower to confirm that nothing is missing.
      if (partition.role === 'follower' || (partition.role === 'leader' && partition.image?.isr.length !== 1))
        steps.acceptEnd()
      await steps.restoreState(partition.highWatermark)
    }
    if (!isCorrupt(partition)) return
    const { leader = nodeId } = partition.image ?? {}
    const isFutile = leader !== nodeId && (await this.#request(leader, partition, emptyRange))?.isSound === true
    repair.futileAttempts = isFutile ? repair.futileAttempts + 1 : 0
    if (repair.attempts < attemptsPerStage - 1) return
    const needsNewCopy = repair.futileAttempts >= attemptsPerStage
    const lacksSpace = needsNewCopy && (await hasRoomFor?.(partition.sizeBytes)) === false
    if (partition.repairStage === 'suspended') return
    if (partition.repairStage === undefined)
      logger.warn(
        { partition: partition.name, ranges: partition.log.corruptRanges.slice(0, 10) },
        'no available replica has a fitting copy of the corrupt batches',
      )
    if (lacksSpace)
      partition.report(new Error('the disk has no room for a second copy of the log'), 'a repair needs disk space')
    partition.repairStage = needsNewCopy && !lacksSpace ? 'needsNewCopy' : 'stuck'
  }

  async *#ask(partition: Partition, wanted: WantedRange): AsyncIterable<Copies> {
    const { replicas = [], isr = [] } = partition.image ?? {}
    for (const id of new Set([...isr, ...replicas])) yield (await this.#request(id, partition, wanted)) ?? noCopies
  }

  /** Returns undefined if the broker does not respond. */
  async #request(
    id: NodeId,
    partition: Partition,
    wanted: WantedRange,
  ): Promise<(Copies & { readonly isSound: boolean }) | undefined> {
    const { nodeId, quorum, askForBatches } = this.#deps
    if (id === nodeId || quorum.image.brokers.get(id)?.fenced !== false || askForBatches === undefined) return undefined
    if (!this.#isCurrent(partition)) return undefined
    const request = { header: requestCodec.encode({ ...partition.topicPartition, ...wanted }), attachments: [] }
    try {
      const { header, attachments } = await askForBatches(id, request, requestTimeoutMs)
      return { ...responseCodec.decode(header), batches: attachments.map((batch) => Buffer.from(batch)) }
    } catch (error) {
      // A leader of an earlier release can only provide a whole log.
      return error instanceof PeerError && error.kind === 'unsupported' ? { isSound: true, batches: [] } : undefined
    }
  }

  /** Empties the log of a suspended replica, unless the partition needs that log again. */
  async #startOver(repair: Repair): Promise<void> {
    const { nodeId, logs, logger } = this.#deps
    const { partition } = repair
    const { log, image } = partition
    const mayEmpty = (): boolean =>
      this.#isCurrent(partition) && partition.image !== undefined && isDispensable(partition.image, nodeId)
    await partition.idle()
    if (image !== undefined && mayEmpty() && log.logEndOffset > log.logStartOffset)
      repair.spares = [...new Set([await saveSpareLog(logs, log, image), ...repair.spares])]
    if (!mayEmpty()) return partition.resume()
    logger.warn(
      { partition: partition.name, logStartOffset: log.logStartOffset, logEndOffset: log.logEndOffset },
      'copying a corrupt log from the leader again: its readable records are quarantined until the copy is complete',
    )
    markReached('a corrupt log is emptied')
    await log.resetTo(log.logStartOffset)
    partition.online(log)
  }

  async #finish(repair: Repair): Promise<void> {
    const { nodeId, logs, logger, onCorruptLogs } = this.#deps
    const { partition } = repair
    if (repair.isCorrupt) {
      Object.assign(repair, { isCorrupt: false, attempts: 0, futileAttempts: 0 })
      partition.repaired()
      logger.info({ partition: partition.name }, 'the log has no known corruption any more')
      onCorruptLogs?.()
    }
    const { image, replica } = partition
    if (image === undefined || replica === undefined) return
    for (const spare of repair.spares) {
      if (!isSuperseded(spare, replica.log, image, nodeId)) continue
      await logs.flush()
      await logs.delete(spare.topicPartition)
      repair.spares = repair.spares.filter((other) => other !== spare)
    }
  }
}

const noCopies: Copies = { batches: [] }

/** A request for this range only asks whether a log is sound. */
const emptyRange: WantedRange = { from: 0, to: 0, epoch: -1, epochId: 0, previousEpoch: -1, purgedTo: 0 }

function isCorrupt({ defect }: Partition): boolean {
  return defect === 'damaged' || defect === 'unreadable'
}
