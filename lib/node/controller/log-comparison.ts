/** Compares the logs of a partition's replicas when none of them is known to be complete (KIP-966). */
import type { LeaderEpoch, NodeId, Offset } from '../../common/ids.ts'
import type { LogReport } from './recovery-requests.ts'

/** The log of one replica. */
export interface ReplicaLogReport {
  readonly id: NodeId
  /** Undefined if the replica has not reported its log. */
  readonly log: LogReport | undefined
}

/** A position in a log: an end offset, and the leader epoch of the record before it. */
interface Position {
  readonly epoch: LeaderEpoch
  readonly endOffset: Offset
}

/**
 * Sorts replicas by their logs, best first; equal logs keep their order. Logs that reach the latest record known to be
 * committed come first, so that uncommitted writes to an outdated leader cannot displace committed records. Among them,
 * an intact or repairable log wins, then the later last epoch, then the longer log, and then the intact log.
 */
export function rankByLog(replicas: readonly ReplicaLogReport[]): readonly NodeId[] {
  const logs = replicas.flatMap(({ log }) => log ?? [])
  const committed = logs
    .map((log) => positionAt(log, log.highWatermark))
    .sort((a, b) => b.epoch - a.epoch || b.endOffset - a.endOffset)
    .at(0)
  const score = ({ log }: ReplicaLogReport): readonly number[] => {
    if (log === undefined) return [-1]
    const { epoch, endOffset } = positionAt(log, log.logEndOffset)
    const reaches = committed === undefined || endOfEpoch(log, committed.epoch) >= committed.endOffset
    // A damaged log rejects appends, so if it cannot be repaired, it wins only if no other has all committed records.
    const isUsable = !log.isDamaged || isRepairable(log, logs)
    return [Number(reaches), Number(isUsable), epoch, endOffset, Number(!log.isDamaged && log.corrupt === undefined)]
  }
  return replicas
    .map((replica) => ({ id: replica.id, score: score(replica) }))
    .sort((a, b) => b.score.map((value, i) => value - (a.score[i] ?? 0)).find((difference) => difference !== 0) ?? 0)
    .map(({ id }) => id)
}

/** Whether each record of a damaged log is readable in one of `logs`, which include that log. */
function isRepairable(damaged: LogReport, logs: readonly LogReport[]): boolean {
  const known = logs.filter(({ isDamaged, corrupt }) => !isDamaged || corrupt !== undefined)
  const isReadable = (log: LogReport, offset: Offset): boolean =>
    offset < log.logEndOffset &&
    positionAt(log, offset + 1).epoch >= positionAt(damaged, offset + 1).epoch &&
    log.corrupt?.ranges.some(({ from, to }) => from <= offset && offset < to) !== true
  // The first offset that no log can read is the start of a corrupt range, or the end of a log.
  const starts = known.flatMap((log) => [log.logEndOffset, ...(log.corrupt?.ranges.map(({ from }) => from) ?? [])])
  return (
    known.includes(damaged) &&
    starts.every((offset) => offset >= damaged.logEndOffset || known.some((log) => isReadable(log, offset)))
  )
}

function positionAt({ epochs }: LogReport, endOffset: Offset): Position {
  return { epoch: epochs.findLast(({ startOffset }) => startOffset < endOffset)?.epoch ?? -1, endOffset }
}

function endOfEpoch({ epochs, logEndOffset }: LogReport, epoch: LeaderEpoch): Offset {
  return epochs.find((start) => start.epoch > epoch)?.startOffset ?? logEndOffset
}
