/**
 * Detects forks by comparing the lineages (epoch histories) of two metadata logs. Raft rules out forks unless voters
 * are restored from backups. Missing epochs and differences in uncommitted entries do not count as a fork.
 */
import { isOtherHistory } from '../../common/epoch-ids.ts'
import { generationOf } from '../../common/generations.ts'
import type { Lineage } from '../../../storage/types.ts'

/** The latest epochs of a log, and the end of the entries that are known to be committed. */
export type History = Pick<Lineage, 'epochs' | 'committedEnd'>

/** Returns the observation that proves that two logs have forked, if there is one. */
export function forkProof(a: History, b: History): string | undefined {
  const reused = b.epochs.find(({ epoch, id }) => isOtherHistory(a.epochs, epoch, id))
  if (reused !== undefined) return `metadata epoch ${reused.epoch} was started twice`
  return contradiction(a, b) ?? contradiction(b, a)
}

/** Whether `log` is known to lack an entry that is committed in `other`. This includes a log that is only lagging. */
export function lacksCommitted({ epochs, endOffset }: Omit<Lineage, 'committedEnd'>, other: History): boolean {
  return endOffset < other.committedEnd || forkProof({ epochs, committedEnd: endOffset }, other) !== undefined
}

function contradiction(a: History, b: History): string | undefined {
  const generations = [...new Set(b.epochs.map(({ epoch }) => generationOf(epoch)))]
  const committed = b.epochs.filter(({ startOffset }) => startOffset < b.committedEnd)
  for (const [i, { epoch, startOffset }] of a.epochs.entries()) {
    const generation = generationOf(epoch)
    if (generations.findIndex((other) => other > generation) > 0 && !generations.includes(generation))
      return 'the two quorums were recovered separately'
    if (startOffset >= Math.min(a.committedEnd, b.committedEnd, a.epochs[i + 1]?.startOffset ?? Infinity)) continue
    // Find the epoch of `b` at this offset. If its lineage starts later, its first epoch is only an upper bound.
    const other =
      committed.findLast((start) => start.startOffset <= startOffset)?.epoch ??
      Math.min(epoch, committed[0]?.epoch ?? epoch)
    // Compare only within a recovery generation, because a recovery skips offsets that the old quorum may have used.
    if (other !== epoch && generationOf(other) === generation)
      return `different metadata was committed at offset ${startOffset}`
  }
  return undefined
}
