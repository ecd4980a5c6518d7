/**
 * Sends each dead letter exactly once. The batches of a round are announced in the ledger before they are written, so
 * after a failure the next run can find out which of them arrived, and write only the others.
 */
import type { Cluster } from '../../client/cluster.ts'
import { wholeRanges } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import type { ProducerIdentity } from '../../client/producer/batch-queue.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import type { Millis } from '../../common/ids.ts'
import { hasBatch, newProducer, writeBatch } from './batches.ts'
import { exists, type Ledger } from './ledger.ts'
import type { Planned, RedrivePlanner, Sendable } from './plan.ts'
import { plural } from '../../common/quantities.ts'
import { exit, Failure } from '../common/failure.ts'

/** The limits of a round, and of one batch in it. */
const [maxRecords, maxRoundBytes, maxBatchBytes] = [1000, 8 * 1024 * 1024, 512 * 1024]

interface Batch extends NamedPartition {
  readonly letters: Sendable[]
  bytes: number
}

/** One run of a redrive. All methods throw KafkaError. */
export class RedriveSender {
  readonly #cluster: Cluster
  readonly #ledger: Ledger
  readonly #timeoutMs: Millis
  readonly #onOutcome: (outcome: Planned) => void
  readonly #batches = new Map<string, Batch>()
  #records = 0
  #bytes = 0

  /** `onOutcome` receives each dead letter once it has been written or rejected. */
  constructor(cluster: Cluster, ledger: Ledger, timeoutMs: Millis, onOutcome: (outcome: Planned) => void) {
    this.#cluster = cluster
    this.#ledger = ledger
    this.#timeoutMs = timeoutMs
    this.#onOutcome = onOutcome
  }

  /** Completes the round that an earlier run has announced. Returns the number of dead letters that it wrote. */
  async recover(planner: RedrivePlanner): Promise<number> {
    const [cluster, timeoutMs, round] = [this.#cluster, this.#timeoutMs, this.#ledger.round]
    if (round === undefined) return 0
    let written = 0
    let uncertain = 0
    for (const { entries, topicId, ...target } of round.batches) {
      if (!(await exists(cluster, target.topic, timeoutMs)) || cluster.knownTopic(target.topic)?.id !== topicId)
        continue
      const found = await hasBatch(cluster, target, round.producer, timeoutMs)
      if (found === true) {
        this.#ledger.add(entries)
        continue
      }
      // Reuse the earlier run's producer id. If that run is still alive, the leader then discards the second copy.
      const letters = await planner.reread(entries)
      const records = letters.map(({ content }) => content)
      if (found === 'deleted') uncertain += records.length
      if (records.length === 0 || found === 'deleted') continue
      const problem = await writeBatch(cluster, { ...target, producer: round.producer }, records, timeoutMs)
      if (problem !== undefined) continue
      this.#ledger.add(letters.map(({ entry }) => entry))
      written += letters.length
    }
    await this.#ledger.commit(undefined)
    if (uncertain === 0) return written
    const message = `an interrupted run may have sent ${plural(uncertain, 'dead letter')}, but the target's records from that time were deleted.`
    throw new Failure(exit.conflict, message, {
      advice:
        'The next run sends them, possibly for the second time. Preview it without --execute, and exclude them with --where.',
    })
  }

  async add(letter: Sendable): Promise<void> {
    const { key, value, headers } = letter.content
    const parts = [key, value, ...headers.flatMap((header) => [header.key, header.value])]
    const bytes = parts.reduce((sum, part) => sum + (part?.length ?? 0), 0)
    const batchKey = partitionKey(letter.target)
    const isBatchFull = (this.#batches.get(batchKey)?.bytes ?? -Infinity) + bytes > maxBatchBytes
    if (isBatchFull || this.#records >= maxRecords || this.#bytes >= maxRoundBytes) await this.flush()
    const batch = this.#batches.get(batchKey) ?? { ...letter.target, letters: [], bytes: 0 }
    this.#batches.set(batchKey, batch)
    batch.letters.push(letter)
    batch.bytes += bytes
    this.#bytes += bytes
    this.#records++
  }

  /** Writes the dead letters that have been added. */
  async flush(): Promise<void> {
    const batches = [...this.#batches.values()]
    this.#batches.clear()
    this.#records = this.#bytes = 0
    if (batches.length > 0) await this.#sendRound(batches)
  }

  async #sendRound(batches: readonly Omit<Batch, 'bytes'>[]): Promise<void> {
    const producer = await this.#announce(batches)
    const results = await Promise.allSettled(
      batches.map(async ({ letters, ...target }) => {
        const records = letters.map(({ content }) => content)
        const problem = await writeBatch(this.#cluster, { ...target, producer }, records, this.#timeoutMs)
        if (problem !== undefined) return [{ target, letters, problem }]
        this.#ledger.add(letters.map(({ entry }) => entry))
        for (const letter of letters) this.#onOutcome(letter)
        return []
      }),
    )
    const errors = results.flatMap((result): unknown[] => (result.status === 'rejected' ? [result.reason] : []))
    // Remove the round from the ledger only for authorization errors. After any other error, a batch may have been
    // written, and the next run must check that.
    if (errors.length > 0 && errors.every(isDenial)) await this.#ledger.commit(undefined)
    if (errors.length > 0) throw errors[0]
    for (const { target, letters, problem } of results.flatMap((result) => ('value' in result ? result.value : []))) {
      const [first, middle] = [letters[0], letters.length >> 1]
      if (first !== undefined && middle === 0) this.#onOutcome({ ...first, outcome: 'impossible', problem })
      else
        for (const half of [letters.slice(0, middle), letters.slice(middle)])
          await this.#sendRound([{ ...target, letters: half }])
    }
  }

  async #announce(batches: readonly Omit<Batch, 'bytes'>[]): Promise<ProducerIdentity> {
    const ranges = await wholeRanges(this.#cluster, batches, this.#timeoutMs, 'readUncommitted')
    const producer = await newProducer(this.#cluster, this.#timeoutMs)
    const announced = batches.map(({ topic, partition, letters }, index) => ({
      topic,
      topicId: this.#cluster.knownTopic(topic)?.id ?? '',
      partition,
      from: ranges[index]?.to ?? 0,
      entries: letters.map(({ entry }) => entry),
    }))
    await this.#ledger.commit({ producer, batches: announced })
    return producer
  }
}

function isDenial(error: unknown): boolean {
  return error instanceof ResponseError && error.error === 'TOPIC_AUTHORIZATION_FAILED'
}
