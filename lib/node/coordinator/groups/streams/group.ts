/**
 * The state of a streams group (KIP-1071). It has two invariants, which include the tasks that are being revoked:
 *
 * 1. A task has at most one active owner.
 * 2. A process holds a task at most once, in any role, because its threads share one state directory.
 */
import { unreachable } from '../../../../common/assert.ts'
import type { Millis } from '../../../../common/ids.ts'
import { inputsOf, taskName } from '../../../../common/streams-groups.ts'
import type { CommittedPartition, GroupKind } from '../group.ts'
import { heldPartitions, ReconciledGroup } from '../reconciliation/group.ts'
import type { CoordinatorRecord, StreamsGroupRecord, StreamsMember, Topology } from '../records.ts'
import type { StreamsDescription, StreamsHeartbeatResponse } from '../requests.ts'
import { hasRole, subtopologyOf, taskKey } from './tasks.ts'
import type { ResolvedTopology } from './topology.ts'

/** The partitions that each process serves to interactive queries. */
export type Endpoints = Required<
  Pick<StreamsHeartbeatResponse, 'endpointInformationEpoch' | 'partitionsByUserEndpoint'>
>

/** The progress of a member's local state stores, as it has last reported it. */
type ReportedOffsets = Pick<StreamsDescription['members'][number], 'taskOffsets' | 'taskEndOffsets'>

/** A group of stream threads, to which the coordinator assigns the tasks of a topology. */
export class StreamsGroup extends ReconciledGroup<StreamsMember> implements GroupKind {
  readonly kind = 'streams'
  readonly protocolTypeName = 'streams'
  readonly recordKinds = {
    group: 'streamsGroup',
    targetEpoch: 'streamsTargetEpoch',
    target: 'streamsTarget',
    current: 'streamsAssignment',
  } as const
  topology: Topology = { epoch: -1, subtopologies: [] }
  /** The topology as resolved for one `TopicsView.version`, with the hash of its topics. */
  resolved: (ResolvedTopology & { readonly version: number; readonly hash: bigint }) | undefined = undefined
  /** A cache, which every record clears. */
  endpoints: Endpoints | undefined = undefined
  /** The end of the initial rebalance delay, on the monotonic clock. */
  delayedUntilMs: Millis = -Infinity
  /** The member that has asked all others to shut down. As in Kafka, the request is not stored. */
  shutdownRequestedBy: string | undefined = undefined
  readonly reportedOffsets = new Map<string, ReportedOffsets>()
  /** The subtopology that reads each topic. */
  #readers: ReadonlyMap<string, string> = new Map()

  replay(record: StreamsGroupRecord): void {
    this.endpoints = undefined
    switch (record.kind) {
      case 'streamsGroup':
        this.epoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0n
        return
      case 'streamsTopology':
        this.topology = record.value ?? { epoch: -1, subtopologies: [] }
        this.resolved = undefined
        this.#readers = new Map(
          this.topology.subtopologies.flatMap((part) =>
            inputsOf(part).map((topic) => [topic, part.subtopologyId] as const),
          ),
        )
        return
      case 'streamsMember':
        if (record.value === null) this.reportedOffsets.delete(record.memberId)
        return this.setMember(record.memberId, record.value)
      case 'streamsTargetEpoch':
        return this.setTargetEpoch(record.value)
      case 'streamsTarget':
        return this.setTarget(record.memberId, record.value?.partitions)
      case 'streamsAssignment':
        return this.setCurrent(record.memberId, record.value)
      default:
        return unreachable(record)
    }
  }

  memberRecord(memberId: string, value: StreamsMember | null): CoordinatorRecord {
    return { kind: 'streamsMember', groupId: this.groupId, memberId, value }
  }

  protected override unitOf(offset: CommittedPartition): CommittedPartition {
    const subtopologyId = this.#readers.get(offset.topic)
    return { ...offset, topicId: subtopologyId === undefined ? '' : taskKey('activeTasks', subtopologyId) }
  }

  /** Returns a function that checks whether both invariants allow a member to hold a task. */
  availableTo(memberId: string): (key: string, partition: number) => boolean {
    let heldInProcess: ReadonlySet<string> | undefined
    return (key, partition) => {
      if (hasRole(key, 'activeTasks') && !this.isFreeFor(memberId, key, partition)) return false
      heldInProcess ??= this.#heldByOtherThreads(memberId)
      return !heldInProcess.has(taskName(subtopologyOf(key), partition))
    }
  }

  #heldByOtherThreads(memberId: string): ReadonlySet<string> {
    const processId = this.members.get(memberId)?.processId
    const held = new Set<string>()
    for (const [otherId, other] of this.members) {
      if (otherId === memberId || other.processId !== processId) continue
      for (const { topicId, partitions } of heldPartitions(this.currentOf(otherId)))
        for (const partition of partitions) held.add(taskName(subtopologyOf(topicId), partition))
    }
    return held
  }

  override get stateName(): ReconciledGroup['stateName'] {
    return !this.isEmpty && this.resolved?.problem !== undefined ? 'NotReady' : super.stateName
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isEmpty && this.#readers.has(topic)
  }

  tombstones(): readonly CoordinatorRecord[] {
    return this.tombstonesWith([{ kind: 'streamsTopology', groupId: this.groupId, value: null }])
  }
}
