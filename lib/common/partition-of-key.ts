/**
 * Returns the coordinator partition of a group or transactional id: the absolute value of Java's `String.hashCode`,
 * modulo the partition count. Tools and mirrored topics rely on this matching Kafka.
 */
export function partitionOfKey(key: string, partitionCount: number): number {
  let hash = 0
  for (let i = 0; i < key.length; i++) hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0
  return hash === -0x80000000 ? 0 : Math.abs(hash) % partitionCount // the smallest int32 has no absolute value
}
