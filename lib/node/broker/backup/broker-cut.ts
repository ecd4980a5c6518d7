/**
 * One broker's part of a backup's cut (docs/internals/storage.md#how-a-backup-works). All methods throw ApiError.
 *
 * A cut omits each partition that the broker cannot describe completely, instead of failing. Clients of every release
 * compare the cut with the metadata, so they retry, or record a gap.
 */
import { releaseAll } from '../../../common/buffer-pool.ts'
import { maxCommitPauseMs } from '../../../common/backup.ts'
import type { Clock } from '../../../common/deps.ts'
import { ApiError } from '../../../common/errors.ts'
import type { Millis, TopicId, TopicPartition } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { offsetsTopic } from '../groups/group-coordinator.ts'
import type { GroupCoordinatorService } from '../groups/group-coordinator-service.ts'
import type { LeadershipChecks } from '../leadership/leadership-checks.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Partition } from '../partition.ts'
import type { CommitPause } from '../transactions/commit-gate.ts'
import { transactionsTopic } from '../transactions/transaction-coordinator.ts'
import type { TransactionCoordinatorService } from '../transactions/transaction-coordinator-service.ts'
import { type CutPosition, type CutRecords, PartitionCut } from './partition-cut.ts'
import { mapSteps } from '../../../common/steps.ts'
import { markReached } from '../../../common/mark.ts'
import type { Turns } from '../../../io/turns.ts'

/** Dependencies of a cut. */
export interface CutDeps {
  readonly replicas: LocalReplicas
  readonly groups: Pick<GroupCoordinatorService, 'serves' | 'partitionOf'>
  readonly transactions: Pick<TransactionCoordinatorService, 'serves' | 'list' | 'openProducers' | 'commits'>
  readonly leadership: Pick<LeadershipChecks, 'confirm'>
  readonly clock: Clock
  readonly turns: Turns
}

const confirmationMs: Millis = 2000
const markerPollMs: Millis = 3
/** A commit counts as stuck if its markers are not written after this time. */
const stuckCommitMs: Millis = 1000

/** The state of a cut, from its first step until `close`. */
export class BrokerCut {
  readonly #deps: CutDeps
  /** The cuts of the internal topics' partitions that this broker led when the backup began. */
  #coordinated: readonly PartitionCut[]
  /** The transactional ids whose commits the pause does not wait for. */
  #stuck: ReadonlySet<string> = new Set()
  /** The partitions that are not completely read yet. */
  readonly unread = new Map<Partition, PartitionCut>()
  #pause: CommitPause | undefined

  constructor(deps: CutDeps) {
    this.#deps = deps
    this.#coordinated = this.#cutLed((partition) => isInternalTopic(partition.topicName) && this.#isLoaded(partition))
  }

  get coordinated(): readonly PartitionCut[] {
    return this.#coordinated
  }

  #isLoaded({ topicName, topicPartition }: Partition): boolean {
    const { groups, transactions } = this.#deps
    const coordinator = { [offsetsTopic]: groups, [transactionsTopic]: transactions }[topicName]
    return coordinator?.serves(topicPartition.partition) !== false
  }

  #omit(topic: string, matches: (index: number) => boolean): void {
    this.#coordinated = this.#coordinated.filter(
      ({ partition }) => partition.topicName !== topic || !matches(partition.topicPartition.partition),
    )
  }

  /** Omits the partition of a group whose offsets are unavailable. */
  omitGroup(groupId: string): void {
    this.#omit(offsetsTopic, (index) => index === this.#deps.groups.partitionOf(groupId))
  }

  /** Omits the partitions of the commits that cannot finish, because the cut may split their transactions. */
  async omitStuckCommits(): Promise<void> {
    const { transactions, clock } = this.#deps
    const deadline = clock.monotonic() + stuckCommitMs
    let stuck = new Set(this.#committing())
    while (stuck.size > 0 && clock.monotonic() < deadline) {
      await delay(clock, markerPollMs)
      const earlier = stuck
      stuck = new Set(this.#committing().filter((id) => earlier.has(id)))
    }
    if (stuck.size === 0) return
    this.#stuck = stuck
    this.#omit(
      transactionsTopic,
      (index) => transactions.openProducers(index)?.some(({ transactionalId }) => stuck.has(transactionalId)) !== false,
    )
  }

  #committing(): readonly string[] {
    const { listed } = this.#deps.transactions.list()
    return listed.filter(({ state }) => state === 'PrepareCommit').map(({ transactionalId }) => transactionalId)
  }

  #cutLed(matches: (partition: Partition) => boolean): readonly PartitionCut[] {
    const led = [...this.#deps.replicas.all()].filter(
      (partition) => matches(partition) && partition.servingError('leader', 'wait') === 'NONE' && partition.isEndKnown,
    )
    return led.map((partition) => new PartitionCut(partition))
  }

  /** Throws unless the group and transaction coordinators still serve their partitions in `coordinated`. */
  requireCoordinators(): void {
    const unloaded = this.#coordinated.find(({ partition }) => !this.#isLoaded(partition))?.partition
    if (unloaded !== undefined) throw new ApiError('COORDINATOR_LOAD_IN_PROGRESS', `${unloaded.name} is not loaded`)
  }

  /** Delays new commits, and waits until the markers of the decided commits that are not stuck are replicated. */
  async pause(limitMs: Millis): Promise<void> {
    const { transactions, clock } = this.#deps
    this.#pause ??= transactions.commits.pause(Math.max(1, Math.min(limitMs, maxCommitPauseMs)))
    if (this.#pause === undefined) throw new ApiError('CONCURRENT_TRANSACTIONS', 'another backup has paused commits')
    const isCommitting = (): boolean =>
      transactions.commits.inFlight > 0 || this.#committing().some((id) => !this.#stuck.has(id))
    markReached('a backup pauses commits')
    while (this.#pause.isActive() && isCommitting()) await delay(clock, markerPollMs)
    this.#requirePause()
    this.requireCoordinators()
  }

  #requirePause(): void {
    if (this.#pause?.isActive() !== true)
      throw new ApiError('REQUEST_TIMED_OUT', 'the pause of transaction commits has reached its time limit')
  }

  cutTopics(topicIds: ReadonlySet<TopicId>): readonly PartitionCut[] {
    this.#requirePause()
    const cuts = this.#cutLed(({ topicPartition }) => topicIds.has(topicPartition.topicId))
    for (const cut of cuts) this.unread.set(cut.partition, cut)
    return cuts
  }

  /** Resumes the commits, and checks that the cut is valid. */
  async finish(): Promise<void> {
    this.#requirePause()
    this.#pause?.end()
    await this.confirmLeadership()
  }

  /** Checks that no partition has had another leader since it was cut. That leader could have committed records. */
  async confirmLeadership(): Promise<void> {
    const { leadership, turns } = this.#deps
    const cuts = [...this.#coordinated, ...this.unread.values()]
    const asking = mapSteps(cuts, ({ partition, leaderEpoch }) =>
      leadership.confirm(partition, leaderEpoch, confirmationMs),
    )
    const results = await Promise.all(await turns.complete('confirming a backup cut', asking))
    const unconfirmed = cuts.find((_, index) => results[index] !== 'NONE')?.partition.name
    if (unconfirmed !== undefined)
      throw new ApiError('NOT_LEADER_OR_FOLLOWER', `the replicas of ${unconfirmed} did not confirm its leader`)
  }

  /** Reads from a partition. Retention and compaction resume there as soon as its last record has been read. */
  async read(position: TopicPartition & CutPosition, maxBytes: number): Promise<CutRecords & { isLast: boolean }> {
    const partition = this.#deps.replicas.get(position)
    const cut = partition && this.unread.get(partition)
    if (cut === undefined) throw new ApiError('NOT_LEADER_OR_FOLLOWER', 'a partition was moved or deleted')
    const records = await cut.read(position, maxBytes)
    // A compaction may have started if the cut has expired during the read.
    if (!this.unread.has(cut.partition)) {
      releaseAll(records.batches)
      throw cutExpired()
    }
    const isLast = records.nextOffset >= cut.endOffset
    if (isLast) this.unread.delete(cut.partition)
    return { ...records, isLast }
  }

  close(): void {
    this.#pause?.end()
    this.unread.clear()
  }
}

/** Creates the error for a request that needs a cut. */
export function cutExpired(): ApiError {
  return new ApiError('FETCH_SESSION_ID_NOT_FOUND', 'the connection has no cut, or its cut has expired')
}
