/** Reports this node's logs for leaderless partitions, so that the active controller can elect the best replica. */
import type { BrokerEpoch, Millis, NodeId } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { Partition } from '../partition.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

/** Dependencies of the reporter. */
export interface LogReporterDeps {
  readonly brokerId: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly quorum: RecoveryQuorum
  readonly clock: Clock
  readonly logger: Logger
  readonly partitions: () => Iterable<Partition>
}

/** The delay before a report, which lets all changes from one failure arrive first. */
const delayMs: Millis = 50
/**
 * The interval at which reports are repeated, because a newly active controller has not received the earlier reports.
 */
const repeatMs: Millis = 1000
const maxEpochs = 32
const maxRanges = 64

/** Sends the log reports of one broker. */
export class LogReporter {
  readonly #deps: LogReporterDeps
  #timer: Timer | undefined
  #dueAt: Millis = Infinity
  #isSending = false
  #isClosed = false

  constructor(deps: LogReporterDeps) {
    this.#deps = deps
  }

  /** Schedules a report. Call this whenever partitions have changed. */
  schedule(afterMs = delayMs): void {
    const { clock } = this.#deps
    const dueAt = clock.monotonic() + afterMs
    if (this.#isClosed || dueAt >= this.#dueAt) return
    this.#timer?.cancel()
    this.#dueAt = dueAt
    this.#timer = clock.after(afterMs, () => {
      this.#dueAt = Infinity
      void this.#report()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  async #report(): Promise<void> {
    const { brokerId, brokerEpoch, quorum, logger, partitions } = this.#deps
    const leaderless = [...partitions()].filter(({ image }) => image?.leader === -1 && image.replicas.length > 1)
    if (leaderless.length === 0) return
    this.schedule(repeatMs)
    if (this.#isSending) return
    const logs = leaderless.flatMap(({ replica }) => {
      if (replica?.role.kind !== 'idle') return []
      const { topicPartition, role, log, highWatermark } = replica
      const epochs = log.epochs.entries.slice(-maxEpochs).map(({ epoch, startOffset }) => ({ epoch, startOffset }))
      const { storedEndOffset: logEndOffset, isDamaged } = log
      const ranges = log.corruptRanges.map(({ from, to }) => ({ from, to }))
      const corrupt = ranges.length > maxRanges || (ranges.length === 0 && !isDamaged) ? undefined : { ranges }
      return {
        ...topicPartition,
        leaderEpoch: role.leaderEpoch,
        logEndOffset,
        highWatermark,
        epochs,
        isDamaged,
        corrupt,
      }
    })
    this.#isSending = true
    try {
      await quorum.request({ kind: 'reportLogs', brokerId, brokerEpoch, logs })
    } catch (error) {
      logger.debug({ err: error }, 'could not report the logs of partitions without a leader')
    }
    this.#isSending = false
  }
}
