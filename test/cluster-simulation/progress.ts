/** Checks liveness: every partition, including those of new topics, must accept writes and serve all its records. */
import { throwError } from '../../lib/client/admin/changes.ts'
import { commitOffsets } from '../../lib/client/admin/group-offsets.ts'
import { createTopics } from '../../lib/client/admin/topics.ts'
import type { Cluster } from '../../lib/client/cluster.ts'
import { GroupCoordinator } from '../../lib/client/group-coordinator.ts'
import { BatchingProducer } from '../../lib/client/producer/producer.ts'
import { withTimeLimit } from '../../lib/client/time-limit.ts'
import type { NamedPartition } from '../../lib/client/topic-partition.ts'
import type { Millis, Offset } from '../../lib/common/ids.ts'
import { delay } from '../../lib/io/delay.ts'
import type { SimulatedNode } from './cluster.ts'
import type { Scene } from './faults/scene.ts'
import { eventually, type JobDeps, readTopic } from './jobs/job.ts'

/** Twice `replica.lag.time.max.ms`, the longest timeout for which a faulty node can block progress. */
export const progressMs: Millis = 60_000
const attemptMs: Millis = 8000

/** Waits until all nodes are ready, and each of them sees all replicas in sync. */
export function waitUntilWhole(scene: Scene, deps: JobDeps): Promise<void> {
  return eventually(deps, progressMs, async () => whyNotWhole(scene))
}

export function whyNotWhole({ cluster, operator }: Scene): string | undefined {
  if (operator.isMoving) return 'replicas are still being moved'
  for (const { id, running } of cluster.nodes) {
    if (running === undefined) return `node ${id} is not ready`
    for (const { name, partitions } of running.quorum.image.topicsById.values())
      if (partitions.some(({ isr, replicas }) => isr.length < replicas.length)) return `${name} is under-replicated`
  }
  return undefined
}

/** Stops a node gracefully. */
export async function stopAndWait(node: SimulatedNode, { cluster }: Scene, { clock }: JobDeps): Promise<void> {
  // Poll a flag, because the callback runs on the node's machine and this code must continue on the clients' machine.
  let hasStopped = false
  cluster.stop(node, () => (hasStopped = true))
  while (!hasStopped) await delay(clock, 200)
}

/** Clients whose requests must succeed within a time limit. */
export class Progress {
  readonly #deps: JobDeps
  /** The topics to write and read, and their numbers of partitions. */
  readonly #topics: Map<string, number>
  /** Values that were acknowledged, by topic, partition and offset. */
  readonly #written: { topic: string; partition: number; offset: Offset; value: string }[] = []

  constructor(deps: JobDeps) {
    this.#deps = deps
    this.#topics = new Map([[deps.topic, deps.partitions]])
  }

  /** Requires a write and a read on every partition, and an offset commit, to succeed. `newTopic` gets 3 partitions. */
  demandWrites(when: string, newTopic: string | undefined): Promise<void> {
    return this.#demand(when, async (cluster) => {
      if (newTopic !== undefined && !this.#topics.has(newTopic)) {
        const topic = { name: newTopic, partitions: 3, replicationFactor: this.#deps.replicas, configs: {} }
        const results = await createTopics(cluster, [topic], attemptMs)
        throwError(results.filter(({ error }) => error?.error !== 'TOPIC_ALREADY_EXISTS'))
        this.#topics.set(newTopic, topic.partitions)
      }
      const producer = new BatchingProducer(cluster, {
        lingerMs: 0,
        requestTimeoutMs: 2000,
        deliveryTimeoutMs: attemptMs,
      })
      const offsets = [{ topic: this.#deps.topic, partition: 0, offset: 0 }]
      await Promise.all([
        commitOffsets(new GroupCoordinator(cluster, 'progress'), offsets, attemptMs).then(throwError),
        ...this.#partitions.map((place) => this.#write(producer, place).then(() => this.#read(cluster, place))),
      ])
    })
  }

  /** Requires a read of every partition to succeed. */
  demandReads(when: string): Promise<void> {
    return this.#demand(when, (cluster) => Promise.all(this.#partitions.map((place) => this.#read(cluster, place))))
  }

  get #partitions(): readonly NamedPartition[] {
    return [...this.#topics].flatMap(([topic, count]) =>
      Array.from({ length: count }, (_, partition) => ({ topic, partition })),
    )
  }

  /** Fails the history unless one attempt succeeds in time. */
  #demand(when: string, attempt: (cluster: Cluster) => Promise<unknown>): Promise<void> {
    const { clock, newClient, trace } = this.#deps
    return eventually(this.#deps, progressMs, async () => {
      const cluster = newClient()
      const problem = await withTimeLimit(clock, attemptMs, 'the attempt timed out', attempt(cluster)).then(
        () => undefined,
        (error: unknown) => `no progress ${when}: ${String(error)}`,
      )
      cluster.close()
      trace(problem ?? `progress ${when}`)
      return problem
    })
  }

  async #write(producer: BatchingProducer, { topic, partition }: NamedPartition): Promise<void> {
    const value = `written at ${this.#deps.clock.monotonic()}`
    const { offset } = await producer.send(topic, { partition, key: null, value: Buffer.from(value) })
    this.#written.push({ topic, partition, offset, value })
  }

  async #read(cluster: Cluster, { topic, partition }: NamedPartition): Promise<void> {
    const { fail } = this.#deps
    const expected = this.#written.filter((written) => written.topic === topic && written.partition === partition)
    const { records, end } = await readTopic(cluster, topic, 'readUncommitted', partition)
    const gap = records.findIndex(({ offset }, at) => offset !== at)
    if (gap >= 0) fail(`${topic}/${partition} lacks the record at offset ${gap}`)
    for (const { offset, value } of expected) {
      // A deposed leader may not have the latest records.
      if (offset >= end) throw new Error(`${topic}/${partition} ends at ${end}, but offset ${offset} was acknowledged`)
      if (String(records[offset]?.value) !== value) fail(`${topic}/${partition} has another record at offset ${offset}`)
    }
  }
}
