/** Validates the log and hard state that a replica starts from. */
import type { RestoredLog } from './log.ts'
import type { HardState } from './state.ts'

/**
 * The stored log or hard state is inconsistent. The node must be repaired, or wiped and resynced from the other nodes.
 */
export class RestoreError extends Error {
  override readonly name = 'RestoreError'
}

/** Throws RestoreError when `log` and `hardState` contradict themselves or each other. */
export function validateRestored(hardState: HardState, log: RestoredLog): void {
  const { startOffset, endOffset, epochs, snapshot } = log
  if (endOffset < startOffset || startOffset < 0)
    throw new RestoreError(`log end ${endOffset} is before log start ${startOffset}`)
  const snapshotEnd = snapshot?.id.endOffset ?? 0
  // Entries below the log start exist only in the snapshot, so the snapshot must reach the log start (KIP-630).
  if (startOffset > snapshotEnd)
    throw new RestoreError(`the log starts at ${startOffset}, but the newest snapshot ends at ${snapshotEnd}`)
  let lastEpoch = 0
  let lastOffset = -1
  for (const { epoch, startOffset: offset } of epochs) {
    if (epoch <= lastEpoch || offset <= lastOffset)
      throw new RestoreError(`epoch ${epoch} at ${offset} follows epoch ${lastEpoch} at ${lastOffset}`)
    lastEpoch = epoch
    lastOffset = offset
  }
  if (endOffset > startOffset && (epochs[0] === undefined || epochs[0].startOffset > startOffset)) {
    throw new RestoreError(`the epoch of the first entry, ${startOffset}, is unknown`)
  }
  if (lastOffset >= endOffset)
    throw new RestoreError(`epoch ${lastEpoch} starts at ${lastOffset}, beyond log end ${endOffset}`)
  const newest = Math.max(lastEpoch, snapshot?.id.epoch ?? 0)
  // The hard state was replaced by a stale copy, so the replica may have voted in epochs that it has no record of.
  if (hardState.epoch < newest)
    throw new RestoreError(`saved epoch ${hardState.epoch} is older than epoch ${newest} of the log`)
}
