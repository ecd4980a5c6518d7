/** The partitioners of Kafka's clients, and their recognition from a sample of keys. Performs no I/O. */
import zlib from 'node:zlib'
import { murmur2 } from '../../protocol/murmur2.ts'

/** `murmur2` is the default of the Java client, and `crc32` is the default of librdkafka. */
export type Partitioner = 'murmur2' | 'crc32'

const partitioners: readonly Partitioner[] = ['murmur2', 'crc32']

/**
 * Returns the hash whose remainder is the partition of a key, or -1 if the producer may choose any partition.
 * librdkafka treats an empty key like a missing one, but the Java client hashes it.
 */
export function keyHash(partitioner: Partitioner, key: Uint8Array | null): number {
  if (key === null) return -1
  if (partitioner === 'murmur2') return murmur2(key) & 0x7fffffff
  return key.length === 0 ? -1 : zlib.crc32(key)
}

/** The hashes of a key, and a partition in which it was found. */
export interface SampledKey extends Readonly<Record<Partitioner, number>> {
  readonly partition: number
}

/** The conclusions from a sample. */
export interface KeyEvidence {
  readonly verdict: Partitioner | 'onePartition' | 'noKeys' | 'tooFewKeys' | 'neither'
  /** The partitioners for which enough keys show that the topic once had fewer partitions. */
  readonly grownWith: readonly Partitioner[]
}

/** The number of earlier partition counts that an explanation may assume. */
const maxIncreases = 3
/** A verdict needs a match that is 2^10 times less likely to be a coincidence than any other explanation. */
const requiredBits = 10

/** Decides which partitioner has placed the keys, which must be distinct, in a topic with this many partitions. */
export function judgeKeys(keys: readonly SampledKey[], partitions: number): KeyEvidence {
  if (partitions === 1) return { verdict: 'onePartition', grownWith: [] }
  if (keys.length === 0) return { verdict: 'noKeys', grownWith: [] }
  const matches = partitioners
    .flatMap((partitioner) => {
      const hashed = keys.filter((key) => key[partitioner] >= 0)
      const counts = explainingCounts(hashed, partitioner, partitions)
      if (counts === undefined) return []
      // A stray key of another client fits some earlier count by chance, and may be newer than the key's other records.
      const moved = hashed.filter((key) => key[partitioner] % partitions !== key.partition).length
      const hasGrown = (moved - counts.length + 1) * Math.log2(partitions) >= requiredBits
      return [{ partitioner, hasGrown, bits: evidenceBits(hashed, counts, partitions) }]
    })
    .sort((a, b) => b.bits - a.bits)
  const [best, second] = matches
  const grownWith = matches.flatMap(({ partitioner, hasGrown }) => (hasGrown ? partitioner : []))
  if (best === undefined) return { verdict: 'neither', grownWith }
  const isClear = best.bits - Math.max(0, second?.bits ?? 0) >= requiredBits
  return { verdict: isClear ? best.partitioner : 'tooFewKeys', grownWith }
}

/** Returns the current and the earlier partition counts that explain every key, or undefined if there are none. */
function explainingCounts(
  keys: readonly SampledKey[],
  partitioner: Partitioner,
  partitions: number,
): readonly number[] | undefined {
  const unexplained = (among: readonly SampledKey[], count: number): readonly SampledKey[] =>
    among.filter((key) => key[partitioner] % count !== key.partition)
  const counts = [partitions]
  let rest = unexplained(keys, partitions)
  while (rest.length > 0) {
    let best = { count: 0, rest }
    // Larger counts are preferred, because a count of 1 explains any key of partition 0.
    for (let count = partitions - 1; count > 0; count--) {
      const left = unexplained(rest, count)
      if (left.length < best.rest.length) best = { count, rest: left }
    }
    if (best.count === 0 || counts.length > maxIncreases) return undefined
    counts.push(best.count)
    rest = best.rest
  }
  return counts
}

/** Returns the negative logarithm of the probability that an unrelated hash would match the keys equally well. */
function evidenceBits(keys: readonly SampledKey[], counts: readonly number[], partitions: number): number {
  // Each earlier count was chosen to fit the keys, which makes a coincidence more likely.
  let bits = -(counts.length - 1) * Math.log2(partitions)
  for (const { partition } of keys) {
    const missesAll = counts.reduce((chance, count) => (partition < count ? chance * (1 - 1 / count) : chance), 1)
    bits -= Math.log2(1 - missesAll)
  }
  return bits
}
