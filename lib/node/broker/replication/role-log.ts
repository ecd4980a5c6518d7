/** Logs new leaders and followers, and ISR changes. */
import type { Logger } from '../../../common/deps.ts'
import type { PartitionImage } from '../../metadata/image.ts'
import type { ReplicaDriver } from './replica-driver.ts'

/** Logs the role of a replica in a new leader epoch. */
export function logRole(
  logger: Logger,
  partition: string,
  replica: ReplicaDriver,
  image: PartitionImage | undefined,
): void {
  const { role } = replica
  if (role.kind === 'idle') return
  const leader = role.kind === 'follower' ? { leader: role.leader } : {}
  const { leaderEpoch } = role
  const { partitionEpoch, isr } = image ?? {}
  const fields = { partition, ...leader, leaderEpoch, partitionEpoch, isr, ...offsetsOf(replica) }
  const message = role.kind === 'leader' ? 'became leader' : 'became follower'
  // The first consumer group creates 50 partitions, whose messages would flood the log at info level.
  if (partitionEpoch === 0 && partition.startsWith('__consumer_offsets-')) logger.debug(fields, message)
  else logger.info(fields, message)
}

/** Logs an ISR change, unless the members are the same. */
export function logIsr(
  logger: Logger,
  partition: string,
  replica: ReplicaDriver,
  before: PartitionImage,
  { isr, leaderEpoch, partitionEpoch }: PartitionImage,
): void {
  const added = isr.filter((id) => !before.isr.includes(id))
  const removed = before.isr.filter((id) => !isr.includes(id))
  if (added.length === 0 && removed.length === 0) return
  logger.info(
    { partition, leaderEpoch, partitionEpoch, isr, added, removed, ...offsetsOf(replica) },
    removed.length === 0 ? 'ISR expanded' : 'ISR shrunk',
  )
}

function offsetsOf({ highWatermark, log: { logStartOffset, logEndOffset } }: ReplicaDriver): object {
  return { logStartOffset, highWatermark, logEndOffset }
}
