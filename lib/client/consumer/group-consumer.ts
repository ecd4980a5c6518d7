/**
 * Reads topics as a member of a group. Delivery is at least once: a chunk counts as processed when the next one is
 * requested. Only processed records are committed, which happens periodically, before partitions are revoked, and on
 * close. A coordinator change does not cause records to be read again.
 */
import type { LeaderEpoch, Millis, Offset } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import type { Membership, NewOffset } from '../admin/group-offsets.ts'
import type { Truncation } from '../api/records.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, lostPartitions, withResource, withOperation } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { type AssignedPartition, AssignedPartitions } from './assigned-partitions.ts'
import { InFlightChunk, InFlightChunks } from './in-flight-chunks.ts'
import { type Choice, Fetcher } from './fetcher.ts'
import { truncationText } from './consumer-options.ts'
import type { RecordChunk } from './fetched-batches.ts'
import type { GroupMember, MemberListener } from './group-member.ts'
import { defaultGroupOptions, type GroupConsumerOptions, type GroupOptions, memberOptions } from './group-options.ts'
import { groupProtocol } from './group-protocol.ts'
import { ManualMember } from './manual-member.ts'
import { retryForMember } from './member-retries.ts'
import { reportMissingTopics } from './missing-topics.ts'
import { PollLimit } from './poll-limit.ts'
import { withTimeLimit } from '../time-limit.ts'
import { resetOffsets, startPositions } from './start-positions.ts'

let consumers = 0

/** Minimum time allowed for leaving the group, even if the final commit used up the whole timeout. */
const leaveMs: Millis = 1000

/** A consumer that joins its group on construction. The caller must close it. */
export class GroupConsumer {
  readonly #cluster: Cluster
  readonly #options: GroupOptions
  readonly #coordinator: GroupCoordinator
  readonly #consumer: Fetcher
  readonly #assigned: AssignedPartitions
  readonly #polls: PollLimit
  #newMember: (() => GroupMember) | undefined
  #member: GroupMember | undefined
  /** Whether the consumer has left the group after a poll timeout. It rejoins when the application polls again. */
  #isAway = false
  /** The error that `commit` throws after partitions were lost. It is cleared when the application polls again. */
  #loss: ResponseError | undefined
  readonly #inFlight = new InFlightChunks()
  /** Increases whenever all partitions are lost; work that began earlier is dropped. */
  #lossCount = 0
  #timer: Timer | undefined
  #failure: Error | undefined
  #closing: Promise<void> | undefined

  constructor(cluster: Cluster, options: GroupConsumerOptions) {
    this.#cluster = cluster
    this.#options = { ...defaultGroupOptions, ...options }
    this.#coordinator = new GroupCoordinator(cluster, options.groupId, `member ${++consumers}`)
    this.#assigned = new AssignedPartitions(cluster, this.#coordinator, options)
    const onOutOfRange = ({ topic, partition }: NamedPartition): void =>
      void this.#resetOffset({ topic, partition }).catch((error: unknown) => this.#fail(error))
    this.#consumer = new Fetcher(cluster, {
      onRetry: (error) => this.#reportRetry(error),
      ...(options.rackId !== undefined && { rackId: options.rackId }),
      ...options.consumer,
      onOutOfRange,
      onTruncation: (truncation) => this.#handleTruncation(truncation),
    })
    const { maxPollIntervalMs } = this.#options
    this.#polls = new PollLimit(cluster.deps.clock, maxPollIntervalMs, () => void this.#leaveUntilNext())
    void this.#start()
  }

  /** Currently assigned partitions. */
  get assignment(): readonly NamedPartition[] {
    return this.#assigned.all.map(({ topic, partition }) => ({ topic, partition }))
  }

  /** Whether all returned records are processed and `next` is waiting for more. */
  get isIdle(): boolean {
    return this.#inFlight.last === undefined && this.#polls.isWaiting
  }

  /** Whether `close` was called or the consumer has failed. */
  get isClosed(): boolean {
    return this.#closing !== undefined || this.#failure !== undefined
  }

  /** The member id, or an empty string until the group has assigned one. */
  get memberId(): string {
    return this.#member?.membership.memberId ?? ''
  }

  /** Identifies this member in transactions; its epoch is 0 before it has joined. */
  get membership(): Membership | undefined {
    return this.#member?.membership
  }

  /**
   * Marks the previous chunk as processed and waits for the next chunk. Returns undefined once the consumer is closed.
   * Throws ResponseError and ClientError after a fatal error.
   */
  async next(): Promise<RecordChunk | undefined> {
    this.#finishProcessing()
    this.#loss = undefined
    if (this.#isAway && !this.isClosed) this.#join()
    this.#polls.wait()
    const next = await this.#take().finally(() => this.#polls.restart())
    this.#inFlight.last = next?.chunk
    return next?.chunk
  }

  /**
   * Waits for a chunk from a partition that has none in flight. Returns undefined if the consumer is closed or
   * `isOver()` returns true. The partition cannot be revoked until the chunk is passed to `releaseConcurrent`.
   */
  async nextConcurrent(isOver: () => boolean): Promise<InFlightChunk | undefined> {
    this.#polls.wait()
    this.#rejoinAfterPollTimeout()
    const next = await this.#take({
      accepts: (partition) => !this.#inFlight.concurrent.has(partitionKey(partition)),
      isOver,
    })
    if (next !== undefined) this.#inFlight.concurrent.set(partitionKey(next.chunk), next)
    return next
  }

  async #take(choice?: Choice): Promise<InFlightChunk | undefined> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure
      const chunk = await this.#consumer.next(choice)
      if (chunk === undefined) {
        if (this.#failure !== undefined) throw this.#failure as Error
        return undefined
      }
      const held = this.#assigned.get(chunk)
      // The partition may have been revoked, and even reassigned, while the chunk was decoded.
      if (held === undefined || chunk.nextOffset <= held.position) continue
      held.end = chunk.nextOffset
      return new InFlightChunk(chunk, held)
    }
  }

  /** Restarts the poll timer when the application starts the next record of a chunk from `nextConcurrent`. */
  progress(work: InFlightChunk): void {
    this.#polls.restart(work)
  }

  /** Marks the records below `offset` as processed, for applications that stop in the middle of a chunk. */
  markProcessed(topic: string, partition: number, offset: Offset): void {
    this.#assigned.advance({ topic, partition }, offset)
  }

  /**
   * The partition of the last chunk, for applications that process records one by one: they advance its `position`,
   * stop when `isRevoked` is set, and call `release` instead of leaving both to `next`.
   */
  get processing(): AssignedPartition | undefined {
    return this.#inFlight.last === undefined ? undefined : this.#assigned.get(this.#inFlight.last)
  }

  /** Releases the last chunk. Only the records that were explicitly marked are considered processed. */
  release(): void {
    this.#stopProcessing()
  }

  /** Releases a chunk from `nextConcurrent`. Its unprocessed records will be delivered again. */
  releaseConcurrent(work: InFlightChunk): void {
    const { chunk, held, isDropped } = work
    this.#inFlight.concurrent.delete(partitionKey(chunk))
    this.#polls.wait(work)
    if (!this.#inFlight.hasRevoked) this.#loss = undefined
    const isLeft = held.position < held.end && !isDropped && !held.isRevoked
    if (isLeft && held.isPaused) this.#consumer.pause(held, held.position)
    else if (isLeft) this.#consumer.seek(held, held.position)
    this.#rejoinAfterPollTimeout()
    this.#inFlight.changed()
    this.#consumer.chooseAgain()
  }

  /** Wakes a pending `nextConcurrent` call so that it checks `isOver` again. */
  chooseAgain(): void {
    this.#consumer.chooseAgain()
  }

  /** Rejoins the group once the application has recovered from a poll timeout. */
  #rejoinAfterPollTimeout(): void {
    if (this.#isAway && !this.isClosed && !this.#polls.isExceeded) this.#join()
  }

  /** Marks a chunk as in flight, even after `release`, so that its partition cannot be revoked yet. */
  hold(chunk: RecordChunk): void {
    this.#polls.restart()
    this.#inFlight.last = chunk
  }

  /**
   * Moves the position to `offset`, which the next commit may store. Has no effect on partitions that are not assigned.
   */
  seek(partition: NamedPartition, offset: Offset): void {
    const held = this.#assigned.get(partition)
    if (held === undefined || held.isRevoked) return
    if (this.processing === held) this.#stopProcessing()
    const concurrent = this.#inFlight.concurrent.get(partitionKey(partition))
    if (concurrent !== undefined) concurrent.isDropped = true
    held.position = offset
    held.end = offset
    this.#consumer.seek(partition, offset)
  }

  /** Pauses a partition until it is resumed or reassigned. Fetching later resumes at `offset`, if it is given. */
  pause(partition: NamedPartition, offset?: Offset): void {
    const held = this.#assigned.get(partition)
    if (held === undefined) return
    held.isPaused = true
    this.#consumer.pause(partition, offset)
  }

  /** Resumes a paused partition. */
  resume(partition: NamedPartition): void {
    const held = this.#assigned.get(partition)
    if (held === undefined) return
    held.isPaused = false
    this.#consumer.resume(partition)
  }

  /** Replaces the assignment, which defaults to all partitions of the topics. Requires the `manual` protocol. */
  assign(partitions: readonly NamedPartition[]): void {
    if (this.#member instanceof ManualMember) this.#member.assign(partitions)
  }

  /** The error to report if the application has lost its partitions since it last polled. */
  get loss(): ResponseError | undefined {
    return this.#loss
  }

  /** Commits processed records. Throws ClientError, or ResponseError if, for example, partitions were reassigned. */
  async commit(): Promise<void> {
    if (this.#loss !== undefined) throw this.#loss
    await this.#commit(this.#assigned.all)
  }

  /** Returns the leader epoch of the last record read before `offset`, or -1 if it is unknown. */
  epochBefore(partition: NamedPartition, offset: Offset): LeaderEpoch {
    return this.#assigned.get(partition)?.epochs.before(offset) ?? -1
  }

  /** Commits exactly these offsets. Throws the same errors as `commit`. */
  commitOffsets(offsets: readonly NewOffset[]): Promise<void> {
    const { commitTimeoutMs } = this.#options
    return this.#assigned.commitOffsets(
      () => offsets,
      () => this.#member?.membership,
      commitTimeoutMs,
    )
  }

  /** Commits processed records (in the last chunk, only those passed to `markProcessed`) and leaves the group. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    this.#timer?.cancel()
    this.#polls.stop()
    this.#consumer.close()
    this.#stopProcessing()
    const held = this.#assigned.all
    const { clock } = this.#cluster.deps
    const deadline = clock.monotonic() + this.#options.commitTimeoutMs
    // Errors are ignored: if the member cannot leave, its session will expire.
    const limited = (work: Promise<void>): Promise<void> =>
      withTimeLimit(clock, Math.max(leaveMs, deadline - clock.monotonic()), '', work).catch(() => undefined)
    try {
      if (this.#failure === undefined && held.length > 0) {
        await limited(this.#autoCommit(held))
        await this.#notify(this.#options.onRevoked, held)
      }
    } finally {
      // Leave even if the callback throws, because other members are waiting for the partitions.
      this.#assigned.remove(held)
      if (!this.#isAway && this.#member !== undefined) await limited(this.#member.leave('the consumer was closed'))
      this.#coordinator.close()
    }
  }

  async #start(): Promise<void> {
    try {
      const cluster = this.#cluster
      const Member =
        this.#options.protocol === 'manual'
          ? ManualMember
          : await this.#retry(
              () => this.isClosed,
              () => groupProtocol(cluster, this.#options),
            )
      if (Member === undefined || this.isClosed) return
      const options = memberOptions(this.#options)
      const deps = { cluster, coordinator: this.#coordinator, options, listener: this.#listener() }
      this.#newMember = () => new Member(deps)
      this.#join()
      this.#commitLater()
      const report = (error: Error): void => this.#reportRetry(error)
      if (Member !== ManualMember) void reportMissingTopics(cluster, this.#options.topics, () => this.isClosed, report)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Retries transient errors indefinitely, until `isOver` returns true. */
  #retry<T>(isOver: () => boolean, work: () => Promise<T>): Promise<T | undefined> {
    return retryForMember(this.#cluster, isOver, (error) => this.#reportRetry(error), work)
  }

  #join(): void {
    this.#isAway = false
    this.#member = this.#newMember?.()
    this.#member?.start()
  }

  /**
   * Leaves the group after a poll timeout, so that other members can take over from the last committed offsets. As in
   * Kafka's clients, a static member only stops sending heartbeats.
   */
  async #leaveUntilNext(): Promise<void> {
    if (this.#member === undefined) return this.#polls.restart()
    const held = this.#inFlight.last
    await this.#autoCommit(this.#assigned.all)
    if (!this.#polls.isExceeded || this.isClosed) return
    this.#isAway = true
    const { groupId, maxPollIntervalMs } = this.#options
    const loss = lostPartitions(groupId, { maxPollIntervalMs, inFlight: held && this.#assigned.get(held) })
    this.#reportRetry(loss)
    void this.#member.leave('the application did not poll within maxPollIntervalMs')
    await this.#loseAll(loss)
  }

  #listener(): MemberListener {
    return {
      reconcile: (partitions) => this.#reconcile(partitions),
      lost: () => this.#loseAll(lostPartitions(this.#options.groupId)),
      failed: (error) => this.#fail(error),
      retrying: (error) => this.#reportRetry(error),
    }
  }

  async #reconcile(target: readonly NamedPartition[]): Promise<void> {
    if (this.#closing !== undefined) return
    const losses = this.#lossCount
    const targetKeys = new Set(target.map(partitionKey))
    const revoked = this.#assigned.all.filter((held) => !targetKeys.has(partitionKey(held)))
    if (revoked.length > 0) await this.#revoke(revoked)
    if (losses !== this.#lossCount || this.#closing !== undefined) return
    const added = target.filter((partition) => this.#assigned.get(partition) === undefined)
    if (added.length > 0) await this.#addPartitions(added)
  }

  async #revoke(partitions: readonly AssignedPartition[]): Promise<void> {
    const losses = this.#lossCount
    for (const partition of partitions) {
      partition.isRevoked = true
      this.#consumer.unassign(partition.topic, partition.partition)
    }
    await this.#waitUntilProcessed(partitions)
    if (losses !== this.#lossCount || this.#closing !== undefined) return
    await this.#autoCommit(partitions)
    if (losses !== this.#lossCount || this.#closing !== undefined) return
    this.#assigned.remove(partitions)
    await this.#notify(this.#options.onRevoked, partitions)
  }

  async #addPartitions(partitions: readonly NamedPartition[]): Promise<void> {
    const losses = this.#lossCount
    const isOver = (): boolean => losses !== this.#lossCount || this.#closing !== undefined
    const starts = await this.#retry(isOver, () =>
      startPositions(this.#cluster, this.#coordinator, this.#options, partitions, this.membership, (name) =>
        this.#assigned.topicBefore(name),
      ),
    )
    if (starts === undefined || isOver()) return
    for (const start of starts) this.#assigned.add(start)
    // The application may seek and pause in its callback.
    await this.#notify(this.#options.onAssigned, partitions)
    if (isOver()) return
    this.#consumer.assign(
      starts.map(({ topic, partition, position, epochs }) => ({ topic, partition, offset: position, epochs })),
    )
    for (const start of starts) if (start.isPaused) this.#consumer.pause(start)
  }

  /** Applies the offset reset policy to a position that was deleted by retention or never existed. */
  async #resetOffset(partition: NamedPartition): Promise<void> {
    const held = this.#assigned.get(partition)
    const end = held?.end
    const isOver = (): boolean => this.#closing !== undefined || this.#assigned.get(partition) !== held
    const [reset] = (await this.#retry(isOver, () => resetOffsets(this.#cluster, this.#options, [partition]))) ?? []
    if (reset === undefined || held === undefined || isOver()) return
    // If the application called `seek` in the meantime, keep its position.
    const move = { ...partition, from: held.position, to: held.end === end ? reset.offset : held.end }
    held.position = move.to
    held.end = move.to
    held.committed = -1
    this.#consumer.assign([{ ...partition, offset: move.to, epochs: held.epochs }])
    if (held.isPaused) this.#consumer.pause(partition)
    if (move.from === move.to) return
    const { onTruncation } = this.#options
    const text = `Partition ${move.partition} of "${move.topic}" continues at offset ${move.to} instead of ${move.from}.`
    if (onTruncation !== undefined && move.to < move.from) onTruncation({ ...move, isNewTopic: false })
    else this.#reportRetry(new ResponseError('OFFSET_OUT_OF_RANGE', '', text))
  }

  /** Handles a log truncation. Without a callback, the consumer continues only if it has an offset reset policy. */
  #handleTruncation(truncation: Truncation): void {
    const held = this.#assigned.get(truncation)
    const { onTruncation, offsetReset } = this.#options
    if (held === undefined) return
    const error = new ResponseError('OFFSET_OUT_OF_RANGE', '', truncationText(truncation))
    if (onTruncation === undefined && offsetReset === 'none') return this.#fail(error)
    // The chunk in flight may extend past the truncation point. Do not commit beyond that point.
    held.end = truncation.to
    held.position = Math.min(held.position, held.end)
    held.committed = -1
    if (onTruncation === undefined) this.#reportRetry(error)
    else onTruncation(truncation)
  }

  async #loseAll(loss: ResponseError): Promise<void> {
    this.#lossCount++
    const held = this.#assigned.all
    if (held.length > 0 && !this.#polls.isWaiting) this.#loss = loss
    for (const { topic, partition } of held) this.#consumer.unassign(topic, partition)
    this.#assigned.remove(held)
    this.#stopProcessing()
    if (held.length === 0) return
    const { onLost } = this.#options
    await this.#notify((partitions) => onLost?.(partitions, loss), held).catch((error: unknown) => this.#fail(error))
  }

  /** Resolves once the application has finished the in-flight chunks of these partitions. */
  async #waitUntilProcessed(partitions: readonly NamedPartition[]): Promise<void> {
    const losses = this.#lossCount
    while (
      losses === this.#lossCount &&
      !this.isClosed &&
      partitions.some((partition) => this.#inFlight.includes(partition))
    )
      await this.#inFlight.change()
  }

  #finishProcessing(): void {
    if (this.#inFlight.last !== undefined)
      this.markProcessed(this.#inFlight.last.topic, this.#inFlight.last.partition, this.#inFlight.last.nextOffset)
    this.#stopProcessing()
  }

  #stopProcessing(): void {
    this.#inFlight.last = undefined
    this.#inFlight.changed()
  }

  async #commit(partitions: readonly AssignedPartition[]): Promise<void> {
    if (this.#options.groupId === '') return
    await this.#assigned.commit(partitions, () => this.#member?.membership, this.#options.commitTimeoutMs)
  }

  async #autoCommit(partitions: readonly AssignedPartition[]): Promise<void> {
    if (this.#options.commits === 'manual') return
    await this.#commit(partitions).catch((error: unknown) => this.#reportRetry(error))
  }

  #commitLater(): void {
    const { autoCommitMs } = this.#options
    if (autoCommitMs === undefined || this.isClosed) return
    this.#timer = this.#cluster.deps.clock.after(autoCommitMs, () => {
      void this.#autoCommit(this.#assigned.all).finally(() => this.#commitLater())
    })
  }

  async #notify(
    callback: ((partitions: readonly NamedPartition[]) => void | Promise<void>) | undefined,
    partitions: readonly NamedPartition[],
  ): Promise<void> {
    await callback?.(partitions.map(({ topic, partition }) => ({ topic, partition })))
  }

  #reportRetry(error: unknown): void {
    if (this.#closing === undefined) this.#options.onRetry?.(error instanceof Error ? error : new Error(String(error)))
  }

  #fail(error: unknown): void {
    const failure = withOperation('read', withResource(error, { group: this.#options.groupId }))
    this.#failure ??= failure instanceof Error ? failure : new Error(String(failure))
    this.#timer?.cancel()
    this.#polls.stop()
    this.#consumer.close()
    this.#stopProcessing()
  }
}
