/** The state of a consumer group (KIP-848): the members' subscriptions, in addition to their assignments. */
import type { Millis } from '../../../../common/ids.ts'
import type { Timer } from '../../timers.ts'
import type { GroupKind } from '../group.ts'
import { ReconciledGroup } from '../reconciliation/group.ts'
import type { ConsumerGroupRecord, ConsumerMember, ConsumerRegexRecord, CoordinatorRecord } from '../records.ts'
import { SharedLists } from './shared-lists.ts'

/** The progress of matching a regular expression against all topics. */
export interface RegexProgress {
  /** The version of the topic list (`TopicsView.version`) that the regular expression is being matched against. */
  readonly version: number
  /** The topics that have matched so far. */
  readonly topics: readonly string[]
  /** Index of the next topic name to check; undefined when all are checked. */
  readonly next: number | undefined
}

/** The topics that a regular expression matches. */
export type ResolvedRegex = NonNullable<ConsumerRegexRecord['value']>

/** A group that uses the consumer protocol, in which the coordinator assigns the partitions. */
export class ConsumerGroup extends ReconciledGroup<ConsumerMember> implements GroupKind {
  readonly kind = 'consumer'
  readonly protocolTypeName = 'consumer'
  readonly recordKinds = {
    group: 'consumerGroup',
    targetEpoch: 'targetAssignment',
    target: 'targetAssignmentMember',
    current: 'currentAssignment',
  } as const
  /**
   * The `TopicsView.version` at the last topic hash computation, and at the last refresh of all regular expressions.
   */
  hashedVersion: number | undefined = undefined
  resolvedVersion: number | undefined = undefined
  resolvedAtMs: Millis | undefined = undefined
  readonly resolving = new Map<string, RegexProgress>()
  /** Restricts regular expressions to the topics that the sender of the latest heartbeat may describe. */
  mayDescribe: ((topic: string) => boolean) | undefined = undefined
  /** The timer that continues the work in `resolving`. */
  resolveTimer: Timer | undefined = undefined
  readonly #regexes = new Map<string, ResolvedRegex>()
  readonly #lists = new SharedLists()
  #subscribed: ReadonlySet<string> | undefined = undefined

  /** Applies a record of this group. */
  replay(record: ConsumerGroupRecord): void {
    switch (record.kind) {
      case 'consumerGroup':
        this.epoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0n
        return
      case 'consumerMember':
        return this.#replayMember(record.memberId, record.value)
      case 'targetAssignment':
        return this.setTargetEpoch(record.value)
      case 'targetAssignmentMember':
        return this.setTarget(record.memberId, record.value?.partitions)
      case 'currentAssignment':
        return this.setCurrent(record.memberId, record.value)
      case 'consumerRegex':
        if (record.value) this.#regexes.set(record.regex, record.value)
        else this.#regexes.delete(record.regex)
        this.#subscribed = undefined
    }
  }

  /** Members with equal subscriptions share one list of topic names. */
  #replayMember(memberId: string, member: ConsumerMember | null): void {
    const previous = this.members.get(memberId)
    this.#subscribed = undefined
    if (previous) this.#lists.release(previous.subscribedTopicNames)
    this.setMember(
      memberId,
      member && { ...member, subscribedTopicNames: this.#lists.take(member.subscribedTopicNames) },
    )
  }

  memberRecord(memberId: string, value: ConsumerMember | null): CoordinatorRecord {
    return { kind: 'consumerMember', groupId: this.groupId, memberId, value }
  }

  protected override isClassic(member: ConsumerMember): boolean {
    return member.classic !== null
  }

  /** Resolved regular expressions. */
  get regexes(): ReadonlyMap<string, ResolvedRegex> {
    return this.#regexes
  }

  /** Topic names that a member subscribes to, directly or by regular expression; they need not exist. */
  topicsOf(member: ConsumerMember): ReadonlySet<string> {
    const byRegex = member.subscribedTopicRegex === null ? undefined : this.#regexes.get(member.subscribedTopicRegex)
    return new Set(byRegex ? [...member.subscribedTopicNames, ...byRegex.topics] : member.subscribedTopicNames)
  }

  /** Topic names that any member subscribes to. */
  get subscribedTopics(): ReadonlySet<string> {
    if (this.#subscribed) return this.#subscribed
    const topics = new Set<string>()
    for (const list of this.#lists.values()) for (const name of list) topics.add(name)
    const regexes = new Set<string>()
    for (const { subscribedTopicRegex } of this.members.values())
      if (subscribedTopicRegex !== null) regexes.add(subscribedTopicRegex)
    for (const regex of regexes) for (const name of this.#regexes.get(regex)?.topics ?? []) topics.add(name)
    this.#subscribed = topics
    return topics
  }

  /** The assignor that most members prefer, with ties broken by name. Undefined if no member has a preference. */
  get preferredAssignor(): string | undefined {
    const votes = new Map<string, number>()
    for (const { serverAssignor } of this.members.values())
      if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1)
    const [most] = [...votes].sort(([nameA, a], [nameB, b]) => b - a || (nameA < nameB ? -1 : 1))
    return most?.[0]
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic)
  }

  tombstones(): readonly CoordinatorRecord[] {
    const { groupId } = this
    return this.tombstonesWith(
      Array.from(this.#regexes.keys(), (regex) => ({ kind: 'consumerRegex', groupId, regex, value: null })),
    )
  }
}
