/** Bumps the group epoch whenever partitions have to be reassigned. */
import type { Operation } from '../operation.ts'
import type { TopicsView } from '../shard-types.ts'
import type { ConsumerGroup } from './group.ts'

/** The epoch that precedes a new group's first epoch. */
const firstEpoch = 1

/** Bumps the epoch if `isRequired`, or if the subscribed topics or their partitions have changed. */
export function maybeBumpEpoch(op: Operation, group: ConsumerGroup, isRequired: boolean): void {
  if (!isRequired && group.epoch > 0 && group.hashedVersion === op.topics.version) return
  const hash = metadataHash(group.subscribedTopics, op.topics)
  group.hashedVersion = op.topics.version
  if (!isRequired && group.epoch > 0 && hash === group.metadataHash) return
  group.rebalanceStartedMs ??= op.now.monotonicMs
  op.apply({
    kind: 'consumerGroup',
    groupId: group.groupId,
    value: { epoch: Math.max(firstEpoch, group.epoch) + 1, metadataHash: hash },
  })
}

/** Reports the end of a rebalance once all members have reached the group epoch. */
export function reportFinishedRebalance(op: Operation, group: ConsumerGroup): void {
  const { groupId, epoch, members, stateName, rebalanceStartedMs } = group
  if (rebalanceStartedMs === undefined || (stateName !== 'Stable' && stateName !== 'Empty')) return
  group.rebalanceStartedMs = undefined
  op.events.push({ groupId, epoch, members: members.size, ms: op.now.monotonicMs - rebalanceStartedMs })
}

/**
 * Computes a signed 64-bit hash of the names, ids and partition counts of the existing topics, independent of their
 * order. It is 0 without topics, and is compared only with earlier results of this function.
 */
export function metadataHash(names: Iterable<string>, topics: TopicsView): bigint {
  const lines: string[] = []
  for (const name of names) {
    const count = topics.partitionCount(name)
    const topicId = topics.topicId(name)
    if (count !== undefined && topicId !== undefined) lines.push(`${name} ${topicId} ${count}\n`)
  }
  if (lines.length === 0) return 0n
  return hashText(lines.sort().join(''))
}

/** Two multiplicative 32-bit hashes with different constants, mixed at the end. */
function hashText(text: string): bigint {
  let [high, low] = [0x6a09e667, 0xbb67ae85 | 0]
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    high = Math.imul(high ^ unit, 0x9e3779b1)
    low = Math.imul(low ^ unit, 0x85ebca77)
  }
  high = Math.imul(high ^ (high >>> 16), 0xc2b2ae3d) ^ Math.imul(low ^ (low >>> 13), 0x27d4eb2f)
  low = Math.imul(low ^ (low >>> 16), 0xc2b2ae3d) ^ Math.imul(high ^ (high >>> 13), 0x27d4eb2f)
  return BigInt.asIntN(64, (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0))
}
