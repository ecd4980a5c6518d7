/**
 * The state of idempotent and transactional producers (KIP-98, KIP-360). For each producer, it holds the last five
 * batches, to detect duplicates and gaps, and the start of the open transaction. The state is rebuilt from the batches,
 * and saved by checkpoints.
 */
import type { Offset, ProducerId, Timestamp } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { readMarker, type TransactionMarker } from '../../lib/common/transaction-marker.ts'

/** The number of batches retained per producer, which is the maximum that an idempotent client has in flight. */
export const rememberedBatches = 5

/** The metadata of a producer's recent batch. */
export interface ProducerBatch {
  readonly firstSequence: number
  readonly lastSequence: number
  readonly firstOffset: Offset
  readonly lastOffset: Offset
  readonly timestamp: Timestamp
}

/** State of a producer at the log end. Immutable, so that the previous state is enough to roll back. */
export interface ProducerState {
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** The latest batches, oldest first and at most `rememberedBatches`. Empty after an epoch bump without data. */
  readonly batches: readonly ProducerBatch[]
  readonly lastTimestamp: Timestamp
  /** Start of the open transaction, if any. */
  readonly currentTransactionFirstOffset: Offset | undefined
  /** The coordinator epoch of the producer's latest transaction marker, or -1. */
  readonly coordinatorEpoch: number
}

/** The result of validating the producer epoch and sequence number of a batch. */
export type SequenceVerdict =
  | { readonly kind: 'next' }
  | { readonly kind: 'duplicate'; readonly batch: ProducerBatch }
  /** The log has the batch below `endOffset`, but it is too old for its offset to be known. */
  | { readonly kind: 'oldDuplicate'; readonly endOffset: Offset }
  | { readonly kind: 'outOfOrder'; readonly expected: number; readonly got: number }
  | { readonly kind: 'staleEpoch'; readonly current: number; readonly got: number }
  /** The batch is not transactional, but the producer has an open transaction. */
  | { readonly kind: 'transactionOpen' }

/** The result of validating a transaction marker. */
export type MarkerVerdict = 'next' | 'staleEpoch' | 'staleCoordinator'

const next: SequenceVerdict = { kind: 'next' }
const { control, transactional } = recordBatch.batchFlags

function checkSequence(state: ProducerState, header: recordBatch.BatchHeader): SequenceVerdict {
  // Control batches come from the coordinator.
  if ((header.attributes & control) !== 0) return next
  const { producerEpoch: epoch, baseSequence: first, lastSequence: last } = header
  if (epoch < state.producerEpoch) return { kind: 'staleEpoch', current: state.producerEpoch, got: epoch }
  // The batches in which the group coordinator commits transactional offsets have no sequence number.
  if (first < 0) return next
  if (epoch > state.producerEpoch) return first === 0 ? next : { kind: 'outOfOrder', expected: 0, got: first }
  for (const batch of state.batches)
    if (batch.firstSequence === first && batch.lastSequence === last) return { kind: 'duplicate', batch }
  const newest = state.batches.at(-1)
  // An epoch that began with a control batch has no data yet, so the producer starts at 0.
  const expected = newest === undefined || newest.lastSequence === 0x7fffffff ? 0 : newest.lastSequence + 1
  return first === expected ? next : { kind: 'outOfOrder', expected, got: first }
}

/** Returns the state of a producer after appending `batch`. */
function advance(state: ProducerState | undefined, batch: Buffer, header: recordBatch.BatchHeader): ProducerState {
  const { producerId, producerEpoch, maxTimestamp: lastTimestamp, attributes } = header
  const batches = state?.producerEpoch === producerEpoch ? state.batches : []
  const coordinatorEpoch = state?.coordinatorEpoch ?? -1
  if ((attributes & control) !== 0) {
    return {
      producerId,
      producerEpoch,
      batches,
      lastTimestamp,
      currentTransactionFirstOffset: undefined,
      coordinatorEpoch: readMarker(batch)?.coordinatorEpoch ?? coordinatorEpoch,
    }
  }
  const kept = batches.slice(1 - rememberedBatches)
  kept.push({
    firstSequence: header.baseSequence,
    lastSequence: header.lastSequence,
    firstOffset: header.baseOffset,
    lastOffset: header.nextOffset - 1,
    timestamp: lastTimestamp,
  })
  const currentTransactionFirstOffset =
    state?.currentTransactionFirstOffset ?? ((attributes & transactional) !== 0 ? header.baseOffset : undefined)
  return { producerId, producerEpoch, batches: kept, lastTimestamp, currentTransactionFirstOffset, coordinatorEpoch }
}

/** The producers of one log. */
export class ProducerStates {
  /** The states, keyed by producer id. The map is created on demand, because most logs of a large cluster have none. */
  #states: Map<ProducerId, ProducerState> | undefined
  /** The first offset of each open transaction, keyed by producer id. The map is created on demand. */
  #open: Map<ProducerId, Offset> | undefined
  /**
   * The first sequence number of the unbroken run that this process has appended, for each producer whose oldest
   * batches are no longer cached. The log may lack earlier batches, because a new producer may start with any number.
   */
  #completeFrom: Map<ProducerId, number> | undefined
  /** Whether the first entry of `#open` is known to be the oldest transaction. */
  #isOpenSorted = true
  /** The producers that the next snapshot must save or remove, or undefined if it must save all of them. */
  changed: Set<ProducerId> | undefined

  get size(): number {
    return this.#states?.size ?? 0
  }

  get(producerId: ProducerId): ProducerState | undefined {
    return this.#states?.get(producerId)
  }

  all(): Iterable<ProducerState> {
    return this.#states?.values() ?? []
  }

  /** The first offset of each open transaction. */
  get openTransactions(): Iterable<readonly [ProducerId, Offset]> {
    return this.#open ?? []
  }

  /** First offset of the oldest open transaction, if any. */
  get firstOpenOffset(): Offset | undefined {
    if (this.#open === undefined) return undefined
    if (!this.#isOpenSorted) this.#open = new Map([...this.#open].sort(([, a], [, b]) => a - b))
    this.#isOpenSorted = true
    return this.#open.values().next().value
  }

  /** Restores a saved or previous state; undefined removes the producer. */
  restore(producerId: ProducerId, state: ProducerState | undefined): void {
    if (state?.currentTransactionFirstOffset !== undefined) this.#isOpenSorted = false
    this.#completeFrom?.delete(producerId)
    this.#set(producerId, this.get(producerId), state)
  }

  #set(producerId: ProducerId, before: ProducerState | undefined, state: ProducerState | undefined): void {
    this.changed?.add(producerId)
    if (state === undefined) this.#completeFrom?.delete(producerId)
    if (state === undefined) this.#states?.delete(producerId)
    else (this.#states ??= new Map<ProducerId, ProducerState>()).set(producerId, state)
    const firstOffset = state?.currentTransactionFirstOffset
    if (firstOffset === before?.currentTransactionFirstOffset) return
    if (firstOffset === undefined) this.#open?.delete(producerId)
    else (this.#open ??= new Map<ProducerId, Offset>()).set(producerId, firstOffset)
  }

  clear(): void {
    this.#states = undefined
    this.#open = undefined
    this.#completeFrom = undefined
    this.changed = undefined
  }

  /** Checks a batch before it is appended. An unknown or expired producer may start with any sequence number. */
  check(batch: Buffer, header = recordBatch.readHeader(batch)): SequenceVerdict {
    const state = this.#states?.get(header.producerId)
    if (state === undefined) return next
    const verdict = checkSequence(state, header)
    if (verdict.kind === 'outOfOrder') return this.#oldDuplicate(state, header) ?? verdict
    const isOutside = state.currentTransactionFirstOffset !== undefined && (header.attributes & transactional) === 0
    return verdict === next && isOutside ? { kind: 'transactionOpen' } : verdict
  }

  /**
   * Recognizes the retry of a batch that is no longer remembered. A client limits its batches in flight per connection,
   * so it can send five newer ones to a new leader while the old leader still owes it a response (KAFKA-9199).
   */
  #oldDuplicate(
    { producerId, producerEpoch, batches }: ProducerState,
    header: recordBatch.BatchHeader,
  ): SequenceVerdict | undefined {
    const [oldest] = batches
    if (oldest === undefined || header.producerEpoch !== producerEpoch) return undefined
    // A sequence number that is far behind may also be ahead, because the numbers wrap around.
    const from = Math.max(this.#completeFrom?.get(producerId) ?? Infinity, oldest.firstSequence - 2 ** 30)
    const { baseSequence: first, lastSequence: last } = header
    const isStored = from <= first && first <= last && last < oldest.firstSequence
    return isStored ? { kind: 'oldDuplicate', endOffset: oldest.firstOffset } : undefined
  }

  /**
   * Validates a transaction marker before it is appended. From transaction version 2 on, the marker's producer epoch
   * must be higher than the epoch of the transaction's data (KIP-1228). A repeated marker is accepted, because a
   * coordinator retries when it gets no response.
   */
  checkMarker(marker: TransactionMarker, transactionVersion: number): MarkerVerdict {
    const state = this.#states?.get(marker.producerId)
    if (state === undefined) return 'next'
    const { producerEpoch: current, coordinatorEpoch, currentTransactionFirstOffset } = state
    const isOfData = transactionVersion >= 2 && currentTransactionFirstOffset !== undefined
    if (marker.producerEpoch < current || (isOfData && marker.producerEpoch === current)) return 'staleEpoch'
    return marker.coordinatorEpoch < coordinatorEpoch ? 'staleCoordinator' : 'next'
  }

  /** Updates the state with an appended batch. Returns the first offset of the transaction that it ends, if any. */
  update(batch: Buffer, header = recordBatch.readHeader(batch)): Offset | undefined {
    const id = header.producerId
    if (id < 0) return undefined
    const before = this.#states?.get(id)
    const after = advance(before, batch, header)
    this.#set(id, before, after)
    if (before?.batches.length === rememberedBatches && after.batches !== before.batches) {
      const completeFrom = (this.#completeFrom ??= new Map<ProducerId, number>())
      const isContiguous =
        before.producerEpoch === after.producerEpoch &&
        (before.batches[rememberedBatches - 1] as ProducerBatch).lastSequence + 1 === header.baseSequence
      if (!isContiguous) completeFrom.delete(id)
      else if (!completeFrom.has(id)) this.#beginCompleteRun(id, after.batches, before.batches[0] as ProducerBatch)
    }
    return after.currentTransactionFirstOffset === undefined ? before?.currentTransactionFirstOffset : undefined
  }

  #beginCompleteRun(id: ProducerId, remembered: readonly ProducerBatch[], forgotten: ProducerBatch): void {
    const run = [forgotten, ...remembered]
    if (remembered.every(({ firstSequence }, at) => firstSequence === (run[at] as ProducerBatch).lastSequence + 1))
      this.#completeFrom?.set(id, forgotten.firstSequence)
  }

  /** Removes the producers that have not written since `timestamp` and have no open transaction. */
  expire(timestamp: Timestamp): void {
    for (const state of this.all()) {
      if (state.lastTimestamp < timestamp && state.currentTransactionFirstOffset === undefined)
        this.#set(state.producerId, state, undefined)
    }
  }
}
