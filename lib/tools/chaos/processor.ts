/**
 * One processor of a stage. It copies the records of its partitions from one topic to the next, and commits its input
 * offsets in the same transaction. It can be killed, or suspended and then resumed as a zombie.
 */
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import type { RecordChunk } from '../../client/consumer/fetched-batches.ts'
import { TransactionError } from '../../client/errors.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { Clock, Random } from '../../common/deps.ts'
import { answerTimeoutMs } from './clients.ts'
import { decodeCopy, encodeCopy } from './core/record-value.ts'
import { delay } from '../../io/delay.ts'
import { readingOptions } from './reader.ts'
import type { Recorder } from './recorder.ts'
import type { RunPace } from './pace.ts'

/** The identity and the work of a processor, which its successors inherit. */
export interface ProcessorRole {
  /** The processor's name, which is also its transactional id. */
  readonly name: string
  readonly stage: number
  readonly input: string
  readonly output: string
  readonly group: string
  readonly partitions: readonly number[]
  /** Returns a number for a new transaction that is unique within the run. */
  readonly newTransaction: () => number
}

/** The percentage of transactions that are aborted on purpose. */
const abortedPercent = 5

/** A transactional read-process-write loop. */
export class Processor {
  readonly #cluster: Cluster
  readonly #role: ProcessorRole
  readonly #recorder: Recorder
  readonly #clock: Clock
  readonly #random: Random
  readonly #pace: RunPace
  readonly #transactions: TransactionalProducer
  readonly #timeoutMs: Millis
  #consumer: Fetcher | undefined
  #upcoming: Promise<RecordChunk | undefined> | undefined
  #suspension: Promise<void> | undefined

  /** `timeoutMs` is the transaction timeout. */
  constructor(
    cluster: Cluster,
    role: ProcessorRole,
    timeoutMs: Millis,
    recorder: Recorder,
    { clock, random, pace }: { readonly clock: Clock; readonly random: Random; readonly pace: RunPace },
  ) {
    this.#cluster = cluster
    this.#role = role
    this.#timeoutMs = timeoutMs
    this.#recorder = recorder
    this.#clock = clock
    this.#random = random
    this.#pace = pace
    this.#transactions = new TransactionalProducer(cluster, role.name, timeoutMs, {
      requestTimeoutMs: answerTimeoutMs,
      responseGraceMs: 500,
      deliveryTimeoutMs: timeoutMs,
    })
  }

  /** Copies records until the processor is killed or fenced, or until a commit has an unknown outcome. */
  async run(): Promise<void> {
    // This fences the previous processor and completes its transaction, after which the committed offsets are final.
    let producer = await this.#transactions.begin()
    try {
      await this.#seekToCommitted()
      for (;;) {
        const chunks = await this.#gather()
        if (chunks === undefined) return
        const copied = await this.#copy(producer, chunks).catch(async (error: unknown) => {
          if (!(error instanceof TransactionError) || error.remedy !== 'abort') throw error
          this.#recorder.trouble(this.#role.name, error)
          return false
        })
        if (!copied) await this.#transactions.abort()
        producer = await this.#transactions.begin()
        if (!copied) await this.#seekToCommitted()
      }
    } finally {
      this.kill()
    }
  }

  /** Closes the connections immediately, even in the middle of a transaction. */
  kill(): void {
    this.#consumer?.close()
    this.#cluster.close()
  }

  /** Suspends the processor at its next step, until `until` resolves. */
  fallSilent(until: Promise<void>): void {
    this.#suspension = until
  }

  /** Resumes reading at the committed offsets. */
  async #seekToCommitted(): Promise<void> {
    const { input, partitions, group } = this.#role
    this.#consumer?.close()
    const inputPartitions = partitions.map((partition) => ({ topic: input, partition }))
    const committed = await fetchOffsets(new GroupCoordinator(this.#cluster, group), inputPartitions, this.#timeoutMs)
    this.#consumer = new Fetcher(this.#cluster, { ...readingOptions(this.#pace), isolation: 'readCommitted' })
    this.#upcoming = undefined
    this.#consumer.assign(
      inputPartitions.map((inputPartition) => ({
        ...inputPartition,
        offset: committed.find(({ partition }) => partition === inputPartition.partition)?.offset ?? 0,
      })),
    )
  }

  /** Collects the records for one transaction. Returns undefined once the consumer is closed. */
  async #gather(): Promise<readonly RecordChunk[] | undefined> {
    const chunks: RecordChunk[] = []
    let late: Promise<'late'> | undefined
    for (;;) {
      const next = (this.#upcoming ??= this.#consumer?.next())
      const chunk = await (late === undefined ? next : Promise.race([next, late]))
      if (chunk === 'late') {
        // Prevent an unhandled rejection. The next transaction, if there is one, awaits the pending read.
        next?.catch(() => undefined)
        return chunks
      }
      this.#upcoming = undefined
      if (chunk === undefined) return undefined
      chunks.push(chunk)
      if (chunk.records.length > 0) late ??= delay(this.#clock, this.#pace.gatherMs).then(() => 'late')
    }
  }

  /** Returns whether the transaction was committed. Otherwise the caller must abort it. */
  async #copy(
    producer: Awaited<ReturnType<TransactionalProducer['begin']>>,
    chunks: readonly RecordChunk[],
  ): Promise<boolean> {
    const { name, stage, input, output, group, newTransaction } = this.#role
    const id = newTransaction()
    const copies = chunks.flatMap(({ partition, records }) =>
      records.map(({ offset, value }) => ({ partition, record: stage === 1 ? offset : originOf(value) })),
    )
    this.#recorder.add({
      e: 'transaction',
      t: this.#recorder.now(),
      id,
      stage,
      processor: name,
      copies: runsOf(copies),
    })
    for (const { partition, record } of copies)
      await producer.append(output, { partition, key: null, value: encodeCopy({ transaction: id, record }) })
    await this.#waitIfSuspended()
    const offsets = new Map(chunks.map(({ partition, nextOffset }) => [partition, nextOffset]))
    await this.#transactions.sendOffsets(
      Array.from(offsets, ([partition, offset]) => ({ topic: input, partition, offset })),
      { groupId: group, memberId: '', groupInstanceId: null, generationId: -1 },
    )
    await this.#waitIfSuspended()
    if (this.#random.below(100) < abortedPercent) return false
    this.#recordState(id, 'committing')
    try {
      await this.#transactions.commit()
    } catch (error) {
      // The remedy `abort` means that the transaction is still open and will never be committed.
      if (error instanceof TransactionError && error.remedy === 'abort') this.#recordState(id, 'aborted')
      throw error
    }
    this.#recordState(id, 'committed')
    await this.#waitIfSuspended()
    return true
  }

  async #waitIfSuspended(): Promise<void> {
    const suspension = this.#suspension
    this.#suspension = undefined
    await suspension
  }

  #recordState(id: number, state: 'committing' | 'committed' | 'aborted'): void {
    this.#recorder.add({ e: 'state', t: this.#recorder.now(), id, state })
  }
}

function originOf(value: Buffer | null): Offset {
  const copy = decodeCopy(value)
  if (copy === undefined) throw new Error('a stage has a record that no transaction of this run wrote')
  return copy.record
}

function runsOf(
  copies: readonly { readonly partition: number; readonly record: Offset }[],
): readonly (readonly [number, Offset, number])[] {
  const runs: [number, Offset, number][] = []
  for (const { partition, record } of copies) {
    const last = runs.at(-1)
    if (last !== undefined && last[0] === partition && last[1] + last[2] === record) last[2]++
    else runs.push([partition, record, 1])
  }
  return runs
}
