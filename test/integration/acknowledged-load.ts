/** A write load that records which batches were acknowledged, and afterwards verifies a log against them. */
import { baseOffset, nextOffset, recordCount, storedCrc } from '../../lib/common/record-batch.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import type { Seeded } from '../support/seed.ts'
import { readPartition, writeBatches } from '../support/topics.ts'
import { Wire } from '../support/wire.ts'

interface Acknowledged {
  readonly baseOffset: number
  /** The CRC of a batch from its attributes onward. The broker changes only the bytes before them. */
  readonly crc: number
  readonly count: number
}

/** The batches that were sent to one partition. */
interface Written {
  readonly acknowledged: Acknowledged[]
  /** CRCs of everything that was ever sent, acknowledged or not. */
  readonly sent: Set<number>
}

/** Writes to every partition of one topic, with several requests in flight on each connection. */
export class AcknowledgedLoad {
  readonly #topic: string
  readonly #random: Seeded
  readonly #written: Written[]
  #batchNumber = 0
  #stopping = false
  /** The number of acknowledged batches across all rounds. */
  acknowledged = 0

  constructor(topic: string, partitions: number, random: Seeded) {
    this.#topic = topic
    this.#random = random
    this.#written = Array.from({ length: partitions }, () => ({ acknowledged: [], sent: new Set<number>() }))
  }

  /** Writes until `stop` or until the node is gone. Resolves when no writer is left. */
  async run(port: number): Promise<void> {
    this.#stopping = false
    const wires = await Promise.all(this.#written.map(() => Wire.open(port)))
    await Promise.all(wires.flatMap((wire, partition) => [0, 1, 2, 3].map(() => this.#write(wire, partition))))
    for (const wire of wires) wire.close()
  }

  /** Stops the writers once their requests in flight have completed. */
  stop(): void {
    this.#stopping = true
  }

  async #write(wire: Wire, partition: number): Promise<void> {
    const written = this.#written[partition] as Written
    while (!this.#stopping) {
      const { batch, crc, count } = this.#nextBatch(partition)
      written.sent.add(crc)
      let offset: number
      try {
        offset = await writeBatches(wire, this.#topic, partition, batch)
      } catch {
        return // The node was killed. This batch was not acknowledged, so it may or may not be in the log.
      }
      written.acknowledged.push({ baseOffset: offset, crc, count })
      this.acknowledged++
    }
  }

  #nextBatch(partition: number): { readonly batch: Buffer; readonly crc: number; readonly count: number } {
    const number = this.#batchNumber++
    const count = 1 + this.#random.below(20)
    const records = Array.from({ length: count }, (_, index) => ({
      key: Buffer.from(`${partition}/${number}/${index}`),
      value: this.#random.bytes(this.#random.below(500)),
      timestamp: 1_700_000_000_000 + number,
    }))
    const batch = buildBatch(records)
    return { batch, crc: storedCrc(batch), count }
  }

  /** Reads every partition back, and reports lost, changed, duplicated and unknown batches, and offset gaps. */
  async complaints(port: number): Promise<string[]> {
    const wire = await Wire.open(port)
    const found: string[] = []
    for (const [partition, written] of this.#written.entries()) {
      found.push(...compare(`${this.#topic}-${partition}`, written, await readPartition(wire, this.#topic, partition)))
    }
    wire.close()
    return found
  }
}

function compare(name: string, written: Written, batches: readonly Buffer[]): string[] {
  const found: string[] = []
  const at = new Map<number, Buffer>()
  const seen = new Set<number>()
  let expected = 0
  for (const batch of batches) {
    const offset = baseOffset(batch)
    const crc = storedCrc(batch)
    if (offset !== expected) found.push(`${name}: offset ${expected} is missing, the next batch is at ${offset}`)
    if (!written.sent.has(crc)) found.push(`${name}: the batch at ${offset} was never sent`)
    if (seen.has(crc)) found.push(`${name}: the batch at ${offset} is there twice`)
    seen.add(crc)
    at.set(offset, batch)
    expected = nextOffset(batch)
  }
  for (const one of written.acknowledged) {
    const batch = at.get(one.baseOffset)
    if (batch === undefined)
      found.push(`${name}: acknowledged at ${one.baseOffset} and lost; the log ends at ${expected}`)
    else if (storedCrc(batch) !== one.crc || recordCount(batch) !== one.count)
      found.push(`${name}: the batch at ${one.baseOffset} is not the acknowledged batch`)
  }
  return found
}
