/** Proves that reserved topics equal their sources, and then opens them for producers. */
import { partitionKey } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { delay } from '../../io/delay.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { releaseTopics } from '../backup/restore/topics.ts'
import { exit, Failure } from '../common/failure.ts'
import { Comparison } from './comparison.ts'
import { type GroupState, groupStateTexts, readGroupStates } from './group-states.ts'
import { Mirror, type MirrorOptions } from './mirror.ts'
import { hasOpenTransaction, type PartitionProgress, readProgress } from './progress.ts'
import { inTarget, partitionName, type Route, writeCutoverMarks } from './route.ts'
import { compareLookups } from './time-lookups.ts'
import type { TopicFailure } from './topic-failure.ts'

/** The topics of a cutover, and its dialogue with the operator. */
export interface CutoverOptions extends Route, Pick<MirrorOptions, 'onClearedTimestamp'> {
  /** The reservation of each source topic. */
  readonly reservations: ReadonlyMap<string, string>
  readonly compacted: ReadonlySet<string>
  /** Called for each topic whose records are equal, but whose lookups by time differ. The cutover continues. */
  readonly onLookupDifference: (difference: TopicFailure) => void
  /** How long the source must have had no writes. */
  readonly quietMs: Millis
  readonly timeoutMs: Millis
  /** Called when the logs are equal so far. Resolves once the operator has stopped the producers. */
  readonly confirm: () => Promise<void>
  /** Copies the latest configs. Throws if the topics are no longer the same. */
  readonly updateTopics: () => Promise<void>
  readonly onRetry: (error: Error) => void
}

/** A partition whose bounds are known in both clusters. */
type Measured = PartitionProgress & { readonly [Side in 'source' | 'target']: NonNullable<PartitionProgress[Side]> }

const concurrentPartitions = 4
const pollMs: Millis = 200

/** One attempt at a cutover. Nothing is opened unless all topics pass, so a failed attempt can be repeated. */
export class Cutover {
  readonly #options: CutoverOptions
  readonly #topics: readonly string[]
  readonly #comparisons = new Map<string, Comparison>()
  #partitions: readonly Measured[] = []
  /** When the ends of the source were first seen at their current values. */
  #quietSince: Millis = 0
  /** When the latest measurement began. */
  #measuredAt: Millis = 0
  #areProducersStopped = false
  #failure: Error | undefined

  constructor(options: CutoverOptions) {
    this.#options = options
    this.#topics = [...options.reservations.keys()]
  }

  /** The number of records that were found to be equal. */
  get records(): number {
    return [...this.#comparisons.values()].reduce((sum, { records }) => sum + records, 0)
  }

  /** Opens the topics, and returns the states of their groups. Throws Failure and KafkaError. */
  async run(): Promise<readonly GroupState[]> {
    const { target, rename, reservations, timeoutMs } = this.#options
    await this.#whileCopying(async () => {
      await this.#measure()
      await this.#compareToStableOffsets()
      await this.#compareLookups()
      await this.#requireFullIsrs()
      await this.#compareUntil(this.#options.confirm())
      await this.#requireQuietSource()
      await this.#options.updateTopics()
      await this.#compareToStableOffsets()
    })
    for (const partition of this.#partitions) this.#comparisonOf(partition).finish(partition.source.start)
    const groups = await this.#requireMovableGroups()
    await this.#requireFullIsrs()
    await this.#measure()
    const unequal = this.#partitions.find((entry) => entry.source.end !== entry.target.end)
    if (unequal !== undefined)
      throw refusal(`the end of ${partitionName(unequal)} has changed in the target`, 'Check the target')
    const marks = this.#partitions.map((from) => ({
      ...inTarget(this.#options, from),
      offset: from.source.end,
      reservation: reservations.get(from.topic) ?? '',
    }))
    await writeCutoverMarks(this.#options, marks, timeoutMs)
    await releaseTopics({ cluster: target, timeoutMs, topics: this.#topics.map((topic) => ({ name: rename(topic) })) })
    return groups
  }

  /** Compares what has been copied so far, without changing anything. Throws Failure and KafkaError. */
  async rehearse(): Promise<void> {
    await loadCodecs()
    await this.#measure()
    await this.#compare()
    await this.#compareLookups()
    await this.#requireFullIsrs()
  }

  /** Runs `work` next to a mirror, whose last act is to copy the offsets of all groups. */
  async #whileCopying(work: () => Promise<void>): Promise<void> {
    await loadCodecs()
    const mirror = new Mirror({
      ...this.#options,
      topics: this.#topics,
      isAlone: true,
      change: undefined,
      isTransactional: false,
      measureMs: pollMs,
      onProblem: (message) => {
        this.#failure ??= new Failure(exit.conflict, message, { advice: 'To accept that loss, run the cutover again.' })
      },
    })
    const running = mirror.run().catch((error: unknown) => void (this.#failure ??= error as Error))
    try {
      await work()
    } finally {
      await mirror.close()
      await running
    }
    const failure = this.#failure ?? mirror.status().groupFailures[0]
    if (failure !== undefined) throw failure
  }

  async #measure(): Promise<void> {
    const { timeoutMs } = this.#options
    const deadline = this.#now() + timeoutMs
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure
      this.#measuredAt = this.#now()
      const partitions = await readProgress(this.#options, this.#topics, () => true, timeoutMs)
      const unknown = partitions.find(({ source, target }) => source === undefined || target === undefined)
      if (unknown === undefined) return this.#update(partitions as readonly Measured[])
      if (this.#now() > deadline)
        throw new Failure(
          exit.unreachable,
          `the ${unknown.source === undefined ? 'source' : 'target'} does not report the end of ${partitionName(unknown)}.`,
        )
      await this.#pause()
    }
  }

  #update(partitions: readonly Measured[]): void {
    const ends = new Map(this.#partitions.map((entry) => [partitionKey(entry), entry.source.end]))
    const grown = partitions.find((entry) => entry.source.end !== ends.get(partitionKey(entry)))
    this.#partitions = partitions
    if (grown === undefined) return
    if (this.#areProducersStopped)
      throw refusal(
        `a producer still writes to ${partitionName(grown)} in the source`,
        'Stop all producers of these topics',
      )
    this.#quietSince = this.#now()
  }

  #compare(): Promise<void> {
    return forEachLimited(this.#partitions, concurrentPartitions, (partition) =>
      this.#comparisonOf(partition).advance(partition, this.#options.timeoutMs),
    )
  }

  async #compareLookups(): Promise<void> {
    const logs = Array.from(this.#comparisons.values(), ({ compared }) => compared)
    for (const difference of await compareLookups(this.#options, logs, this.#options.timeoutMs))
      this.#options.onLookupDifference(difference)
  }

  /** Waits until the target has the source's current bounds, and everything between them is compared. */
  async #compareToStableOffsets(): Promise<void> {
    const goals = new Map(this.#partitions.map((entry) => [partitionKey(entry), entry.source]))
    let best = { remaining: Infinity, at: 0 }
    for (;;) {
      await this.#compare()
      const remainders = this.#partitions.map((entry): Offset => {
        const { start = 0, stable = 0 } = goals.get(partitionKey(entry)) ?? {}
        return Math.max(0, stable - this.#comparisonOf(entry).position) + Math.max(0, start - entry.target.start)
      })
      const behind = this.#partitions[remainders.findIndex((offsets) => offsets > 0)]
      if (behind === undefined) return
      const remaining = remainders.reduce((a, b) => a + b)
      if (remaining < best.remaining) best = { remaining, at: this.#now() }
      else if (this.#now() - best.at > this.#options.timeoutMs)
        throw new Failure(exit.unreachable, `the copy of ${partitionName(behind)} is not making progress.`, {
          advice: '--verbose shows the errors that are retried.',
        })
      await this.#pause()
      await this.#measure()
    }
  }

  async #compareUntil(confirmation: Promise<void>): Promise<void> {
    const confirmed = confirmation.then(() => true)
    while ((await Promise.race([confirmed, this.#pause()])) !== true) {
      await this.#measure()
      await this.#compare()
    }
  }

  async #requireQuietSource(): Promise<void> {
    await this.#measure()
    this.#areProducersStopped = true
    while (this.#measuredAt - this.#quietSince < this.#options.quietMs) {
      await this.#compare()
      await this.#pause()
      await this.#measure()
    }
    const open = this.#partitions.find(hasOpenTransaction)
    if (open !== undefined)
      throw refusal(
        `a transaction is open in ${partitionName(open)} in the source, from offset ${open.source.stable} on`,
        'Let it finish, or end it with "samsa transaction abort"',
      )
  }

  async #requireMovableGroups(): Promise<readonly GroupState[]> {
    const groups = await readGroupStates(this.#options, this.#partitions, this.#options.timeoutMs)
    const obstacles = groups.filter(({ state }) => state !== 'ready' && state !== 'moved' && state !== 'ahead')
    if (obstacles.length === 0) return groups
    throw refusal(
      obstacles.map(({ group, state }) => `group "${group}" ${groupStateTexts[state]}`).join(', and '),
      'Stop or move those consumers, or select other groups with --groups',
    )
  }

  /** A follower that misses a gap in the offsets before the release would copy its whole partition again. */
  async #requireFullIsrs(): Promise<void> {
    const { target, rename, timeoutMs } = this.#options
    const { topics } = await target.retry(timeoutMs, () => target.metadata(this.#topics.map(rename)))
    for (const { name: topic, partitions } of topics)
      for (const { partition, replicas, isr } of partitions) {
        const missing = replicas.find((id) => !isr.includes(id))
        if (missing !== undefined)
          throw refusal(
            `the replica of ${partitionName({ topic, partition })} on node ${missing} of the target is not in sync`,
            'Wait until it has caught up',
          )
      }
  }

  #comparisonOf(partition: Measured): Comparison {
    const key = partitionKey(partition)
    const isCompacted = this.#options.compacted.has(partition.topic)
    const comparison = this.#comparisons.get(key) ?? new Comparison(this.#options, { ...partition, isCompacted })
    this.#comparisons.set(key, comparison)
    return comparison
  }

  #pause(): Promise<void> {
    return delay(this.#options.source.deps.clock, pollMs)
  }

  #now(): Millis {
    return this.#options.source.deps.clock.monotonic()
  }
}

function refusal(obstacle: string, remedy: string): Failure {
  return new Failure(exit.conflict, `cannot cut over: ${obstacle}.`, {
    advice: `No topic was opened. ${remedy}, and run the cutover again.`,
  })
}
