/** The chunks in which producer snapshots store large numbers of producers, and their encoding. */
import type { ProducerId } from '../../lib/common/ids.ts'
import type { ProducerBatch, ProducerState } from '../state/producer-states.ts'
import { VarintReader, VarintWriter } from './varints.ts'

/** The id of a chunk, followed by the indexes of its producers that have changed or expired since it was written. */
export type ChunkReference = readonly [id: number, ...outdated: number[]]

interface Chunk {
  reference: ChunkReference
  readonly producerIds: readonly ProducerId[]
}

/** Tracks which chunk has the current state of each producer. */
export class ProducerChunks {
  readonly #chunks = new Set<Chunk>()
  readonly #chunkOf = new Map<ProducerId, Chunk>()

  references(): readonly ChunkReference[] {
    return Array.from(this.#chunks, ({ reference }) => reference)
  }

  /** Adds a chunk that contains `states`, and returns the states that are not outdated. */
  adopt(reference: ChunkReference, states: readonly ProducerState[]): readonly ProducerState[] {
    const chunk = { reference, producerIds: states.map(({ producerId }) => producerId) }
    const current = states.filter((_, i) => !reference.includes(i, 1))
    this.#chunks.add(chunk)
    for (const { producerId } of current) this.#chunkOf.set(producerId, chunk)
    return current
  }

  /**
   * Marks producers as outdated, and drops every chunk that is then mostly outdated. Returns the producers that must be
   * saved again, which include the remaining producers of the dropped chunks.
   */
  release(changed: ReadonlySet<ProducerId>): readonly ProducerId[] {
    const released = new Set(changed)
    for (const producerId of changed) {
      const chunk = this.#chunkOf.get(producerId)
      if (chunk === undefined) continue
      this.#chunkOf.delete(producerId)
      chunk.reference = [...chunk.reference, chunk.producerIds.indexOf(producerId)]
      if (chunk.reference.length - 1 <= chunk.producerIds.length / 2) continue
      this.#chunks.delete(chunk)
      for (const other of chunk.producerIds) {
        if (this.#chunkOf.get(other) !== chunk) continue
        this.#chunkOf.delete(other)
        released.add(other)
      }
    }
    return [...released]
  }
}

/**
 * Only numbers below this limit are delta-encoded, because larger deltas could lose precision. Clients may send larger
 * ids and timestamps.
 */
const exactBelow = 2 ** 50

/**
 * Encodes producers as varints: six numbers for each producer, followed by five for each of its batches. A number is
 * stored as its delta from the same field of the previous producer, doubled so that it is even. A number beyond
 * `exactBelow` is stored as its sign (1 or -1, which is odd), followed by its magnitude.
 */
export function packProducers(states: readonly ProducerState[]): Buffer {
  const writer = new VarintWriter(8 + states.reduce((sum, { batches }) => sum + 11 * (6 + 5 * batches.length), 0))
  const previous: number[] = []
  writer.unsigned(states.length)
  for (const state of states) {
    const { producerId, producerEpoch, lastTimestamp, coordinatorEpoch, batches } = state
    const transactionOffset = state.currentTransactionFirstOffset ?? -1
    const fields = [producerId, producerEpoch, lastTimestamp, transactionOffset, coordinatorEpoch, batches.length]
    for (const { firstSequence, lastSequence, firstOffset, lastOffset, timestamp } of batches)
      fields.push(firstSequence, lastSequence, firstOffset, lastOffset, timestamp)
    for (let i = 0; i < fields.length; i++) {
      const value = fields[i] as number
      if (Math.abs(value) < exactBelow) {
        writer.signed(2 * (value - (previous[i] ?? 0)))
        previous[i] = value
      } else {
        writer.signed(Math.sign(value))
        writer.unsigned(Math.abs(value))
      }
    }
  }
  return writer.bytes()
}

/** Decodes producers. The caller has verified their checksum. */
export function unpackProducers(bytes: Buffer): readonly ProducerState[] {
  const reader = new VarintReader(bytes)
  const previous: number[] = []
  let field = 0
  const next = (): number => {
    const i = field++
    const stored = reader.signed()
    return stored % 2 === 0 ? (previous[i] = (previous[i] ?? 0) + stored / 2) : stored * reader.unsigned()
  }
  const nextBatch = (): ProducerBatch => ({
    firstSequence: next(),
    lastSequence: next(),
    firstOffset: next(),
    lastOffset: next(),
    timestamp: next(),
  })
  const states: ProducerState[] = []
  for (let left = reader.unsigned(); left > 0; left--) {
    field = 0
    const [producerId, producerEpoch, lastTimestamp] = [next(), next(), next()]
    const [transactionOffset, coordinatorEpoch] = [next(), next()]
    const batches = Array.from({ length: next() }, nextBatch)
    const currentTransactionFirstOffset = transactionOffset < 0 ? undefined : transactionOffset
    states.push({ producerId, producerEpoch, batches, lastTimestamp, currentTransactionFirstOffset, coordinatorEpoch })
  }
  return states
}
