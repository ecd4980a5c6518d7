/**
 * Ends the repair of a damaged log. Its producers, transactions, epochs and sizes were derived without the lost
 * batches, so they are derived again from all batches, as on a new replica.
 */
import { releaseAll } from '../../lib/common/buffer-pool.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { markReached } from '../../lib/common/mark.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { entryKind } from '../journal/entry.ts'
import type { LogHost } from '../log/log-host.ts'
import { inside } from '../log/ranges.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { LeaderEpochs } from '../state/leader-epochs.ts'
import { ProducerStates } from '../state/producer-states.ts'
import { TransactionIndex } from '../state/transaction-index.ts'

const readLimits = { maxBytes: 1 << 20, maxStoredBatches: 2048, endOffset: Infinity, atLeastOne: true }

/** See `LogRepair.acceptEnd`. */
export function acceptEnd(log: StoredLog, host: LogHost<StoredLog>): void {
  const { state } = log
  if (state.dropped || host.queue.stopped !== undefined) return
  if (state.lostRanges.every(({ to }) => to <= state.endOffset)) return
  state.lostRanges = inside(state.lostRanges, { from: 0, to: state.endOffset })
  // Without this marker, a recovery would treat the batches that are appended next as lost.
  state.applied = host.queue.addMarker(state.number, entryKind.truncate, state.endOffset)
  host.markDirty(log)
}

/** See `LogRepair.restoreState`. */
export async function restoreState(log: StoredLog, host: LogHost<StoredLog>, highWatermark: Offset): Promise<void> {
  const { state, generation, logEndOffset } = log
  const isReady = (): boolean =>
    log.isDamaged && log.corruptRanges.length === 0 && log.generation === generation && !state.dropped
  const derived = { epochs: new LeaderEpochs(), producers: new ProducerStates(), transactions: new TransactionIndex() }
  const { epochs, producers, transactions } = derived
  for (let offset = state.startOffset; isReady() && offset < logEndOffset;) {
    const from = Math.max(offset, state.startOffset)
    const { batches } = await log.read(from, readLimits)
    if (batches.length === 0 && from >= state.startOffset) break
    for (const batch of batches) {
      const header = recordBatch.readHeader(batch)
      epochs.assign(header.leaderEpoch, header.baseOffset, offset)
      const firstOffset = producers.update(batch, header)
      if (firstOffset !== undefined) transactions.add(batch, firstOffset, producers.firstOpenOffset)
      offset = header.nextOffset
    }
    releaseAll(batches)
    transactions.replicated(highWatermark)
  }
  if (!isReady() || log.storedEndOffset !== logEndOffset) return
  state.repaired(derived)
  markReached('a repair has restored the state of a log')
  host.findingsChanged(log, undefined)
}
