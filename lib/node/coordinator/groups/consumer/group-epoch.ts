/** Bumps the group epoch whenever partitions have to be reassigned. */
import type { Operation } from '../operation.ts'
import { bumpEpoch, metadataHash } from '../reconciliation/epochs.ts'
import type { ConsumerGroup } from './group.ts'

/** Bumps the epoch if `isRequired`, or if the subscribed topics or their partitions have changed. */
export function maybeBumpEpoch(op: Operation, group: ConsumerGroup, isRequired: boolean): void {
  if (!isRequired && group.epoch > 0 && group.hashedVersion === op.topics.version) return
  const hash = metadataHash(group.subscribedTopics, op.topics)
  group.hashedVersion = op.topics.version
  if (!isRequired && group.epoch > 0 && hash === group.metadataHash) return
  bumpEpoch(op, group, hash)
}
