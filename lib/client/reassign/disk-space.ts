/**
 * The rules for how much a reassignment may put on a disk. The capacity of a disk is the size of its replicas plus its
 * free space, so the files of other programs do not count.
 */
import type { BrokerDisk } from '../admin/log-dirs.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { PlanBroker } from './placement.ts'

/** The disks of brokers, by id. Nothing limits a broker whose disk is unknown. */
export type Disks = ReadonlyMap<number, BrokerDisk>

/** Balancing fills a disk up to this share of its capacity, which leaves room for new records. */
const targetShare = 0.8
/** No move may fill a disk beyond this share. The difference is the headroom for replicas that have yet to leave. */
const peakShare = 0.9

/** Returns the total size of the replicas on a disk. */
export function usedBytes({ replicaBytes }: BrokerDisk): number {
  let sum = 0
  for (const size of replicaBytes.values()) sum += size
  return sum
}

/** Returns the total size of the replicas that balancing may leave on a disk. */
export function targetBytes(disk: BrokerDisk): number {
  return targetShare * (usedBytes(disk) + disk.freeBytes)
}

/** Returns the number of bytes that may still be copied to a disk. It is negative if the disk is too full already. */
export function availableBytes(disk: BrokerDisk): number {
  return disk.freeBytes - (1 - peakShare) * (usedBytes(disk) + disk.freeBytes)
}

/** Adds to each broker the room that its disk has for the planned partitions. */
export function withRoom(
  brokers: readonly PlanBroker[],
  disks: Disks,
  planned: readonly NamedPartition[],
): readonly PlanBroker[] {
  const keys = new Set(planned.map(partitionKey))
  return brokers.map((broker) => {
    const disk = disks.get(broker.id)
    if (disk === undefined) return broker
    const others = [...disk.replicaBytes].reduce((sum, [key, size]) => (keys.has(key) ? sum : sum + size), 0)
    return { ...broker, roomBytes: targetBytes(disk) - others }
  })
}
