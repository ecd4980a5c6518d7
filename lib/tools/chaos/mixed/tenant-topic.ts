/** A tenant's topic: the format of its records, and the numbers of the records that were sent. */
import type { Compression, ProducerRecord } from '../../../client/producer/producer.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import { newSequence, type Sequence } from '../core/mixed/sequences.ts'
import { type Tenant, topicOf } from '../core/mixed/tenants.ts'
import type { SeededRandom } from '../core/seeded-random.ts'

/** The state of a tenant's topic. */
export interface TenantTopic {
  readonly name: string
  readonly tenant: Tenant
  /** The codec of each producer. */
  readonly codecs: readonly Compression[]
  readonly partitions: readonly (NamedPartition & { readonly sequences: readonly Sequence[] })[]
}

/** Creates the state of an empty topic. */
export function newTenantTopic(prefix: string, tenant: Tenant): TenantTopic {
  const name = topicOf(prefix, tenant)
  const codecs: readonly Compression[] = tenant.usesAllCodecs ? ['none', 'gzip', 'snappy', 'lz4', 'zstd'] : ['none']
  const partitions = Array.from({ length: tenant.partitions }, (_, partition) => ({
    topic: name,
    partition,
    sequences: codecs.map((_codec, producer) => newSequence(producer, partition)),
  }))
  return { name, tenant, codecs, partitions }
}

/** A value starts with its producer (1 byte), its partition (2 bytes) and its number (4 bytes). */
const headerBytes = 7
const fillerBytes = 2 << 20

/** Builds records whose values compress to about half of their size. */
export class RecordSource {
  readonly random: SeededRandom
  readonly #filler = Buffer.alloc(fillerBytes)

  constructor(random: SeededRandom) {
    this.random = random
    for (let at = 0; at < fillerBytes; at += 4) if (at % 128 < 64) this.#filler.writeUInt32BE(random.below(2 ** 32), at)
  }

  build(
    { recordBytes: [min, max], keys }: Pick<Tenant, 'recordBytes' | 'keys'>,
    { producer, partition }: Pick<Sequence, 'producer' | 'partition'>,
    number: number,
  ): ProducerRecord & { readonly value: Buffer } {
    const size = Math.round(min * (max / min) ** (this.random.between(0, 1000) / 1000))
    const start = this.random.below(fillerBytes - size)
    const value = Buffer.from(this.#filler.subarray(start, start + size))
    value.writeUInt8(producer, 0)
    value.writeUInt16BE(partition, 1)
    value.writeInt32BE(number, 3)
    return { partition, key: keys === undefined ? null : Buffer.from(String(number % keys)), value }
  }
}

/** Returns the producer and the number of a record. The producer is -1 unless it was built for this partition. */
export function identify(partition: number, value: Buffer | null): readonly [producer: number, number: number] {
  if (value === null || value.length < headerBytes || value.readUInt16BE(1) !== partition) return [-1, 0]
  return [value.readUInt8(0), value.readInt32BE(3)]
}
