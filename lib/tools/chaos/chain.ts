/**
 * The transactional workload of a run. Stages of processors copy the run's topic from one topic to the next, while
 * processors are killed or suspended at random. Readers record what the stages commit.
 */
import { latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import type { RecordChunk } from '../../client/consumer/fetched-batches.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { type CopiesEvent, finalReader } from './core/events.ts'
import { decodeCopy } from './core/record-value.ts'
import type { SeededRandom } from './core/seeded-random.ts'
import { delay } from '../../io/delay.ts'
import type { Job, JobContext } from './job.ts'
import { Processor, type ProcessorRole } from './processor.ts'
import { readingOptions } from './reader.ts'
import type { Recorder } from './recorder.ts'
import type { RunPace } from './pace.ts'

const stages = [1, 2] as const
const processorsPerStage = 2

/** Returns the output topic of a stage. */
function outputOf(topic: string, stage: number): string {
  return `${topic}-stage-${stage}`
}

/** Returns all topics that the transactional workload writes. */
export function chainTopics(topic: string): readonly string[] {
  return stages.map((stage) => outputOf(topic, stage))
}

/** Runs the processors and readers of all stages. */
export class Chain implements Job {
  readonly #topic: string
  readonly #partitions: readonly number[]
  readonly #judgesOutages: boolean
  readonly #recoveryMs: Millis
  readonly #newClient: () => Cluster
  readonly #recorder: Recorder
  readonly #deps: ClientDeps & { readonly pace: RunPace }
  readonly #random: SeededRandom
  readonly #processors = new Set<Processor>()
  /** The number of copies that the reader of the last stage has read, keyed by partition. */
  readonly #copied = new Map<number, number>()
  readonly #work: Promise<void>[] = []
  #followers: Fetcher[] = []
  #transactions = 0
  #isFinishing = false
  #hasStopped = false

  /** Starts all processors and readers. */
  constructor(context: JobContext, deps: ClientDeps, random: SeededRandom) {
    const { topic, partitions, maxOutageMs, newClient, recorder, pace } = context
    this.#recoveryMs = context.recoveryMs
    this.#topic = topic
    this.#judgesOutages = maxOutageMs !== undefined
    this.#partitions = Array.from({ length: partitions }, (_, partition) => partition)
    this.#newClient = newClient
    this.#recorder = recorder
    this.#deps = { ...deps, pace }
    this.#random = random
    for (const role of this.#roles()) this.#work.push(this.#keepRunning(role))
    for (const stage of stages) this.#work.push(this.#follow(stage))
  }

  /**
   * Lets the processors copy the remaining records, up to the `ends` of the run's topic, and then reads every stage
   * from start to end. Rejects unless both succeed in time.
   */
  async finish(ends: readonly (Offset | undefined)[]): Promise<void> {
    const limitMs = this.#recoveryMs
    this.#isFinishing = true
    const deadline = this.#recorder.now() + limitMs
    const lagging = (): readonly number[] =>
      this.#partitions.filter((partition) => (this.#copied.get(partition) ?? 0) < (ends[partition] ?? 0))
    while (lagging().length > 0 && this.#recorder.now() < deadline) await delay(this.#deps.clock, 50)
    const backlogs = lagging().map(
      (partition) => `${this.#copied.get(partition) ?? 0} of ${ends[partition]} records of partition ${partition}`,
    )
    await this.stop()
    await this.#endTransactions(limitMs)
    for (const stage of stages) await this.#readAll(stage, limitMs)
    this.#recorder.add({ e: 'stagesRead', t: this.#recorder.now() })
    if (backlogs.length > 0)
      throw new Error(`the transactions have copied only ${backlogs.join(', ')} through all stages`)
  }

  /** Kills all processors. */
  async stop(): Promise<void> {
    this.#hasStopped = true
    for (const processor of this.#processors) processor.kill()
    for (const follower of this.#followers) follower.close()
    await Promise.all(this.#work)
  }

  #roles(): readonly ProcessorRole[] {
    const slots = Array.from({ length: Math.min(processorsPerStage, this.#partitions.length) }, (_, slot) => slot)
    return stages.flatMap((stage) =>
      slots.map((slot) => ({
        name: `${outputOf(this.#topic, stage)}-${slot}`,
        stage,
        input: stage === 1 ? this.#topic : outputOf(this.#topic, stage - 1),
        output: outputOf(this.#topic, stage),
        group: outputOf(this.#topic, stage),
        partitions: this.#partitions.filter((partition) => partition % processorsPerStage === slot),
        newTransaction: () => this.#transactions++,
      })),
    )
  }

  /**
   * Completes the transactions of killed processors. Such a transaction may still be open, or have only some of its
   * markers written.
   */
  async #endTransactions(limitMs: Millis): Promise<void> {
    const cluster = this.#newClient()
    await Promise.all(this.#roles().map(({ name }) => new TransactionalProducer(cluster, name, limitMs, {}).begin()))
  }

  /** Starts a new processor whenever the previous one has failed, was killed or was suspended. */
  async #keepRunning(role: ProcessorRole): Promise<void> {
    const { clock } = this.#deps
    while (!this.#hasStopped) {
      const timeoutMs = this.#random.pick([3000, 15_000])
      const processor = new Processor(this.#newClient(), role, timeoutMs, this.#recorder, this.#deps)
      this.#processors.add(processor)
      let isRunning = true
      const running = processor
        .run()
        .catch((error: unknown) => {
          if (!this.#hasStopped) this.#recorder.trouble(role.name, error)
        })
        .finally(() => {
          isRunning = false
          this.#processors.delete(processor)
        })
      // A suspended processor is still alive when its successors start.
      this.#work.push(running)
      await Promise.race([running, delay(clock, this.#random.between(500, this.#deps.pace.processorLifeMs))])
      if (this.#isFinishing) await running
      else if (isRunning && this.#random.chance(0.5)) {
        this.#recorder.trouble(role.name, 'killed')
        processor.kill()
      } else if (isRunning) {
        const suspensionMs = this.#random.between(50, 5000)
        this.#recorder.trouble(role.name, `silent for ${suspensionMs} ms`)
        processor.fallSilent(delay(clock, suspensionMs))
        const successorDelayMs = this.#random.between(0, 1000)
        // The run's own pause must not count as an outage of the cluster.
        if (!this.#judgesOutages) await delay(clock, successorDelayMs)
      }
      await delay(clock, 50)
    }
  }

  /** Tails the committed output of a stage. */
  async #follow(stage: number): Promise<void> {
    const topic = outputOf(this.#topic, stage)
    const positions = new Map(this.#partitions.map((partition) => [partition, 0]))
    const cluster = this.#newClient()
    while (!this.#hasStopped) {
      const consumer = new Fetcher(cluster, { ...readingOptions(this.#deps.pace), isolation: 'readCommitted' })
      this.#followers = [...this.#followers, consumer]
      consumer.assign(Array.from(positions, ([partition, offset]) => ({ topic, partition, offset })))
      try {
        for (let chunk = await consumer.next(); chunk !== undefined; chunk = await consumer.next()) {
          const { partition, records, nextOffset } = chunk
          positions.set(partition, nextOffset)
          this.#recordCopies('follow', stage, chunk)
          if (stage === stages.length) this.#copied.set(partition, (this.#copied.get(partition) ?? 0) + records.length)
        }
      } catch (error) {
        if (!this.#hasStopped) this.#recorder.trouble(`reader of stage ${stage}`, error)
        await delay(this.#deps.clock, 200)
      }
      consumer.close()
    }
  }

  async #readAll(stage: number, limitMs: Millis): Promise<void> {
    const topic = outputOf(this.#topic, stage)
    const cluster = this.#newClient()
    const queries = this.#partitions.map((partition) => ({ topic, partition, timestamp: latestTimestamp }))
    const ends = await listOffsets(cluster, queries, limitMs, 'readCommitted')
    const open = new Map(ends.filter(({ offset }) => offset > 0).map(({ partition, offset }) => [partition, offset]))
    const consumer = new Fetcher(cluster, {
      ...readingOptions(this.#deps.pace),
      isolation: 'readCommitted',
      retryTimeoutMs: limitMs,
    })
    const timer = this.#deps.clock.after(limitMs, () => consumer.close())
    consumer.assign([...open.keys()].map((partition) => ({ topic, partition, offset: 0 })))
    try {
      while (open.size > 0) {
        const chunk = await consumer.next()
        if (chunk === undefined) throw new Error(`stage ${stage} could not be read to its end in time`)
        this.#recordCopies(finalReader, stage, chunk)
        if (chunk.nextOffset < (open.get(chunk.partition) ?? 0)) continue
        open.delete(chunk.partition)
        consumer.unassign(topic, chunk.partition)
      }
    } finally {
      timer.cancel()
      consumer.close()
    }
  }

  #recordCopies(reader: string, stage: number, { partition, records }: RecordChunk): void {
    const runs: [Offset, number, Offset, number][] = []
    for (const { offset, value } of records) {
      const copy = decodeCopy(value)
      if (copy === undefined)
        throw new Error(`stage ${stage} has a record that this run did not write at offset ${offset}`)
      const last = runs.at(-1)
      if (
        last !== undefined &&
        last[0] + last[3] === offset &&
        last[1] === copy.transaction &&
        last[2] + last[3] === copy.record
      )
        last[3]++
      else runs.push([offset, copy.transaction, copy.record, 1])
    }
    const event: CopiesEvent = { e: 'copies', t: this.#recorder.now(), reader, stage, partition, runs }
    if (runs.length > 0) this.#recorder.add(event)
  }
}
