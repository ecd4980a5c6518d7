/**
 * Checks the tenants' records without remembering them. Each producer numbers its records in each partition, so a
 * consumer needs only the last number to detect a lost, duplicated or reordered record.
 */
import type { Offset } from '../../../../common/ids.ts'
import type { TenantAnomaly } from './events.ts'

/** The number of every record in a transaction that is aborted on purpose. */
export const abortedNumber = -1

/** The records that one producer has sent to one partition. */
export interface Sequence {
  readonly producer: number
  readonly partition: number
  /** The number of the next record. */
  next: number
  /** The acknowledged record with the highest number. */
  acknowledged: { readonly number: number; readonly offset: Offset } | undefined
  /** The records that failed, and may or may not be stored. */
  readonly failed: Set<number>
}

/** Creates the sequence of a producer that has not sent anything yet. */
export function newSequence(producer: number, partition: number): Sequence {
  return { producer, partition, next: 0, acknowledged: undefined, failed: new Set() }
}

type Problem = Pick<TenantAnomaly, 'kind' | 'offset' | 'text'>

/** Checks one consumer's read of one partition. */
export class SequenceCheck {
  readonly #sequences: readonly Sequence[]
  readonly #keys: number
  readonly #required: readonly Sequence['acknowledged'][]
  /** The last number that was read from each producer, or undefined if any number may come next. */
  readonly #last: (number | undefined)[]
  #startOffset: Offset = 0

  /** `sequences` is indexed by producer. In a compacted topic, record `n + keys` replaces record `n`. */
  constructor(sequences: readonly Sequence[], keys = Infinity) {
    this.#sequences = sequences
    this.#keys = keys
    this.#required = sequences.map(({ acknowledged }) => acknowledged)
    this.#last = sequences.map(() => -1)
  }

  /** Continues at `offset`, without expecting the records below it. */
  skipTo(offset: Offset): void {
    this.#startOffset = offset
    if (offset > 0) this.#last.fill(undefined)
  }

  /** Checks the next record. */
  read(offset: Offset, producer: number, number: number): Problem | undefined {
    const sequence = this.#sequences[producer]
    if (sequence === undefined || number >= sequence.next)
      return { kind: 'foreign', offset, text: `the record at offset ${offset} was never sent` }
    if (number === abortedNumber)
      return { kind: 'aborted', offset, text: `the record at offset ${offset} is part of an aborted transaction` }
    if (sequence.failed.has(number)) return undefined
    const last = this.#last[producer] ?? number - 1
    if (number <= last) {
      const text = `record ${number} of producer ${producer} at offset ${offset} follows record ${last}`
      return { kind: number === last ? 'doubled' : 'reordered', offset, text }
    }
    this.#last[producer] = number
    return this.#findLost(sequence, last + 1, number, offset)
  }

  /** Checks that the read has reached all records that were acknowledged before this check was created. */
  finish(endOffset: Offset): readonly Problem[] {
    return this.#sequences.flatMap((sequence, producer) => {
      const required = this.#required[producer]
      if (required === undefined || required.offset < this.#startOffset) return []
      const last = this.#last[producer] ?? required.number - 1
      return this.#findLost(sequence, last + 1, required.number + 1, endOffset) ?? []
    })
  }

  #findLost({ producer, next, failed }: Sequence, from: number, to: number, offset: Offset): Problem | undefined {
    for (let number = Math.max(from, next - this.#keys); number < to; number++) {
      if (failed.has(number)) continue
      return {
        kind: 'lost',
        offset,
        text: `record ${number} of producer ${producer} is missing below offset ${offset}`,
      }
    }
    return undefined
  }
}
