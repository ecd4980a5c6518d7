/**
 * Appends a producer's batch or a transaction marker to the leader's log. It checks the producer epoch and sequence
 * number, and assigns the offset and leader epoch.
 */
import { assert } from '../../../common/assert.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Offset, Timestamp } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { buildMarker, type TransactionMarker } from '../../../common/transaction-marker.ts'
import { markReached } from '../../../common/mark.ts'
import { Later } from '../../../io/later.ts'
import type { ReplicaDriver } from '../replication/replica-driver.ts'

/** The result of an append. */
export interface Appended {
  readonly error: ErrorName
  readonly baseOffset: Offset
  /** The end offset of the batch (exclusive). */
  readonly endOffset: Offset
  readonly logStartOffset: Offset
  /** The leader epoch of the append. A later leader may have different records at these offsets. */
  readonly leaderEpoch: LeaderEpoch
  /** The timestamp of the original batch if this batch is a duplicate, or -1 otherwise. */
  readonly duplicateTimestamp: Timestamp
  /** Resolves with NONE when this replica has stored the batch, or with an error. */
  readonly stored: Later<ErrorName>
}

const alreadyStored = Later.of<ErrorName>('NONE')

/** Appends a batch that `validateBatch` accepted. The log keeps the buffer. */
export function appendAsLeader(replica: ReplicaDriver, batch: Buffer): Appended {
  const { log, state } = replica
  const { role } = state
  assert(role.kind === 'leader', 'only a leader appends')
  const { leaderEpoch } = role
  const check = log.producers.check(batch)
  switch (check.kind) {
    case 'next':
      return append(replica, leaderEpoch, batch)
    case 'duplicate': {
      const { firstOffset: baseOffset, lastOffset, timestamp: duplicateTimestamp } = check.batch
      const endOffset = lastOffset + 1
      const { logStartOffset } = log
      markReached('a leader receives a duplicate batch')
      if (endOffset > state.highWatermark) markReached('a duplicate batch is not committed yet')
      const stored = replica.writes.storedUpTo(endOffset)
      return { error: 'NONE', baseOffset, endOffset, logStartOffset, leaderEpoch, duplicateTimestamp, stored }
    }
    case 'oldDuplicate':
      // Clients treat this error as a success, so it must wait until the batch is committed. They retry the other one.
      return notAppended(state.highWatermark >= check.endOffset ? 'DUPLICATE_SEQUENCE_NUMBER' : 'REQUEST_TIMED_OUT')
    case 'outOfOrder':
      return notAppended('OUT_OF_ORDER_SEQUENCE_NUMBER')
    case 'staleEpoch':
      return notAppended('INVALID_PRODUCER_EPOCH')
    case 'transactionOpen':
      return notAppended('INVALID_TXN_STATE')
  }
}

const markerErrors = {
  staleEpoch: 'INVALID_PRODUCER_EPOCH',
  staleCoordinator: 'TRANSACTION_COORDINATOR_FENCED',
} as const

/** Appends a marker, which ends the transaction of its producer. */
export function appendMarker(
  replica: ReplicaDriver,
  marker: TransactionMarker,
  transactionVersion: number,
  now: Timestamp,
): Appended {
  const { role, log } = replica
  assert(role.kind === 'leader', 'only a leader appends')
  const check = log.producers.checkMarker(marker, transactionVersion)
  return check === 'next'
    ? append(replica, role.leaderEpoch, buildMarker(marker, now))
    : notAppended(markerErrors[check])
}

function append(replica: ReplicaDriver, leaderEpoch: LeaderEpoch, batch: Buffer): Appended {
  const { logEndOffset: baseOffset, logStartOffset } = replica.log
  recordBatch.assignOffset(batch, baseOffset, leaderEpoch)
  const endOffset = recordBatch.readHeader(batch).nextOffset
  const stored = replica.writes.append([batch], endOffset, batch.length)
  return { error: 'NONE', baseOffset, endOffset, logStartOffset, leaderEpoch, duplicateTimestamp: -1, stored }
}

function notAppended(error: ErrorName): Appended {
  return {
    error,
    baseOffset: -1,
    endOffset: -1,
    logStartOffset: -1,
    leaderEpoch: -1,
    duplicateTimestamp: -1,
    stored: alreadyStored,
  }
}
