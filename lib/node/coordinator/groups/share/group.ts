/** A share group: its members, their assignments, and the partitions in which it may have state. */
import { unreachable } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis } from '../../../../common/ids.ts'
import type { Timer } from '../../timers.ts'
import { noPartitions, type PartitionSet } from '../reconciliation/partition-set.ts'
import type { ExpiryBase, GroupKind } from '../group.ts'
import type { CoordinatorRecord, KnownTopic, ShareAssignment, ShareGroupRecord, ShareMember } from '../records.ts'
import type { StateCreation } from './requests.ts'

const noAssignment: ShareAssignment = { memberEpoch: 0, previousMemberEpoch: 0, assigned: noPartitions }

/**
 * The target assignment for a group epoch. It is not stored, because a new coordinator can derive it from the members'
 * current assignments.
 */
export interface ShareTarget {
  readonly epoch: number
  readonly computedMs: Millis
  readonly byMember: ReadonlyMap<string, PartitionSet>
}

/** A share group. Several members may be assigned the same partition, so partitions are never revoked first. */
export class ShareGroup implements GroupKind {
  readonly kind = 'share'
  readonly protocolTypeName = 'share'
  readonly expiryBase: ExpiryBase = { kind: 'never' }
  readonly groupId: string
  readonly members = new Map<string, ShareMember>()
  readonly sessions = new Map<string, Timer>()
  readonly #assignments = new Map<string, ShareAssignment>()
  epoch = 0
  /** Hash of the subscribed topics when the group epoch was last bumped. */
  metadataHash = 0n
  /** The `TopicsView.version` for which the hash was last computed. */
  hashedVersion: number | undefined = undefined
  target: ShareTarget | undefined = undefined
  /** A partition is listed here before its state is created, so that deleting the group finds all its state. */
  knownTopics: readonly KnownTopic[] = []
  /** The status of the subscribed partitions' state in the share coordinator: unknown, complete, or being created. */
  stateCreation: 'unknown' | 'complete' | StateCreation = 'unknown'

  constructor(groupId: string) {
    this.groupId = groupId
  }

  get stateName(): string {
    return this.isEmpty ? 'Empty' : 'Stable'
  }

  get isEmpty(): boolean {
    return this.members.size === 0
  }

  /** Topic names that any member subscribes to. */
  get subscribedTopics(): ReadonlySet<string> {
    const names = new Set<string>()
    for (const member of this.members.values()) for (const name of member.subscribedTopicNames) names.add(name)
    return names
  }

  assignmentOf(memberId: string): ShareAssignment {
    return this.#assignments.get(memberId) ?? noAssignment
  }

  replay(record: ShareGroupRecord): void {
    switch (record.kind) {
      case 'shareGroup':
        this.epoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0n
        return
      case 'shareMember':
        return setOrDelete(this.members, record.memberId, record.value)
      case 'shareAssignment':
        return setOrDelete(this.#assignments, record.memberId, record.value)
      case 'sharePartitions':
        this.knownTopics = record.value?.topics ?? []
        return
      default:
        return unreachable(record)
    }
  }

  checkCommit(): ErrorName {
    return 'GROUP_ID_NOT_FOUND'
  }

  checkFetch(): ErrorName {
    return 'NONE'
  }

  checkOffsetDelete(): ErrorName {
    return 'GROUP_ID_NOT_FOUND'
  }

  /** The broker must delete the group's state in the share coordinator before it can delete the group. */
  checkDelete(): ErrorName {
    return this.isEmpty && this.knownTopics.every(({ partitions }) => partitions.length === 0)
      ? 'NONE'
      : 'NON_EMPTY_GROUP'
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic)
  }

  tombstones(): readonly CoordinatorRecord[] {
    const { groupId } = this
    return [
      { kind: 'sharePartitions', groupId, value: null },
      { kind: 'shareGroup', groupId, value: null },
    ]
  }
}

function setOrDelete<V>(map: Map<string, V>, key: string, value: V | null): void {
  if (value === null) map.delete(key)
  else map.set(key, value)
}
