/** The Murmur2 hash that Kafka's clients use, so that all clients send a key to the same partition. */

const seed = 0x9747b28c
const multiplier = 0x5bd1e995

/** 32-bit Murmur2 of `data`, as a signed number. */
export function murmur2(data: Uint8Array): number {
  const length = data.length
  let hash = seed ^ length
  let position = 0
  for (; position + 4 <= length; position += 4) {
    let word =
      (data[position] as number) |
      ((data[position + 1] as number) << 8) |
      ((data[position + 2] as number) << 16) |
      ((data[position + 3] as number) << 24)
    word = Math.imul(word, multiplier)
    word ^= word >>> 24
    hash = Math.imul(hash, multiplier) ^ Math.imul(word, multiplier)
  }
  const left = length - position
  if (left > 2) hash ^= (data[position + 2] as number) << 16
  if (left > 1) hash ^= (data[position + 1] as number) << 8
  if (left > 0) hash = Math.imul(hash ^ (data[position] as number), multiplier)
  hash ^= hash >>> 13
  hash = Math.imul(hash, multiplier)
  return (hash ^ (hash >>> 15)) | 0
}

/** The partition of a key, as in Java's default partitioner and librdkafka's murmur2 partitioners. */
export function partitionForKey(key: Uint8Array, partitions: number): number {
  return (murmur2(key) & 0x7fffffff) % partitions
}
