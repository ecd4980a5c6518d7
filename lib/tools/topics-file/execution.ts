/** Executes the steps of a plan against a cluster. */
import { alterConfigs } from '../../client/admin/configs.ts'
import { createPartitions, createTopics, deleteTopics } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { groupByTopic, partitionKey } from '../../client/topic-partition.ts'
import { untilWritable } from '../common/writable-topics.ts'
import { failureOf, type Failure } from '../common/failure.ts'
import { requestMoves } from '../../client/admin/reassignments.ts'
import { checkPlan } from '../../client/reassign/plan-check.ts'
import { assignmentsOf, requestedMoves, shortageFailure } from '../reassign/requested-plan.ts'
import type { Step } from './plan.ts'
import type { Outcome } from '../../client/admin/changes.ts'
import { ClientError } from '../../client/errors.ts'
import type { Move } from '../../client/reassign/planner.ts'

/** A step that failed. */
export interface FailedStep {
  readonly topic: string
  readonly failure: Failure
}

/** The maximum number of topics per request. */
const batchSize = 100

/** The maximum number of topics whose configs are altered concurrently. */
const parallelTopics = 20

type StepOf<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>

/**
 * Executes all steps, and waits until every partition has a leader. With `validateOnly`, the cluster only validates the
 * steps, as far as the Kafka protocol allows.
 */
export async function executeSteps(
  cluster: Cluster,
  steps: readonly Step[],
  timeoutMs: number,
  validateOnly: boolean,
): Promise<readonly FailedStep[]> {
  const execution = new Execution(cluster, timeoutMs, validateOnly)
  const of = <Kind extends Step['kind']>(kind: Kind): readonly StepOf<Kind>[] =>
    steps.filter((step): step is StepOf<Kind> => step.kind === kind)
  await execution.delete(of('delete'))
  await execution.create(of('create'))
  await execution.addPartitions(of('partitions'))
  await execution.changeConfigs(of('config'))
  // Change the replicas last, so that the new replication factor also applies to new partitions.
  await execution.changeReplicas(of('replicas'))
  return execution.failed
}

class Execution {
  readonly failed: FailedStep[] = []
  readonly #cluster: Cluster
  readonly #timeoutMs: number
  readonly #validateOnly: boolean

  constructor(cluster: Cluster, timeoutMs: number, validateOnly: boolean) {
    this.#cluster = cluster
    this.#timeoutMs = timeoutMs
    this.#validateOnly = validateOnly
  }

  async delete(steps: readonly StepOf<'delete'>[]): Promise<void> {
    if (this.#validateOnly) return
    for (const batch of batches(steps, batchSize))
      this.#collect(
        await deleteTopics(
          this.#cluster,
          batch.map(({ topic }) => topic),
          this.#timeoutMs,
        ),
      )
  }

  async create(steps: readonly StepOf<'create'>[]): Promise<void> {
    for (const batch of batches(steps, batchSize)) {
      const topics = batch.map(({ topic: name, partitions, replicas, configs }) => ({
        name,
        partitions: partitions ?? -1,
        replicationFactor: replicas ?? -1,
        configs,
      }))
      await this.#request(topics, (part) => createTopics(this.#cluster, part, this.#timeoutMs, this.#validateOnly))
    }
    await this.#untilWritable(steps.map(({ topic }) => [topic, 1]))
  }

  async addPartitions(steps: readonly StepOf<'partitions'>[]): Promise<void> {
    for (const batch of batches(steps, batchSize)) {
      const topics = batch.map(({ topic: name, to: count }) => ({ name, count }))
      await this.#request(topics, (part) => createPartitions(this.#cluster, part, this.#timeoutMs, this.#validateOnly))
    }
    await this.#untilWritable(steps.map(({ topic, to }) => [topic, to]))
  }

  async changeConfigs(steps: readonly StepOf<'config'>[]): Promise<void> {
    for (const batch of batches([...groupByTopic(steps)], parallelTopics))
      await Promise.all(
        batch.map(async ([topic, configs]) => {
          const values = configs.map(({ name, to: value }) => ({ name, value }))
          const resource = { type: 'topic', name: topic } as const
          await alterConfigs(this.#cluster, resource, values, this.#timeoutMs, this.#validateOnly).catch(
            (error: unknown) => this.#fail(topic, error),
          )
        }),
      )
  }

  async changeReplicas(steps: readonly StepOf<'replicas'>[]): Promise<void> {
    if (this.#validateOnly) return
    for (const replicationFactor of new Set(steps.map(({ to }) => to))) {
      const topics = steps.filter(({ to }) => to === replicationFactor).map(({ topic }) => topic)
      const moves = await resizingMoves(this.#cluster, topics, replicationFactor, this.#timeoutMs).catch(
        (error: unknown) => {
          for (const topic of topics) this.#fail(topic, error)
          return []
        },
      )
      const { shortages } = await checkPlan(this.#cluster, moves, 'allAtOnce', this.#timeoutMs)
      if (shortages.length > 0) {
        for (const topic of topics) this.#fail(topic, shortageFailure(shortages, 'allAtOnce'))
        continue
      }
      const rejections = await requestMoves(this.#cluster, moves, this.#timeoutMs)
      for (const [topic, group] of groupByTopic(moves)) {
        const rejection = group.map((move) => rejections.get(partitionKey(move))).find((error) => error !== undefined)
        if (rejection !== undefined) this.#fail(topic, rejection)
      }
    }
  }

  /** Halves a request that has too many partitions. Only the cluster knows the limit and the default count. */
  async #request<Topic extends { readonly name: string }>(
    topics: readonly Topic[],
    send: (topics: readonly Topic[]) => Promise<readonly Outcome<unknown>[]>,
  ): Promise<void> {
    const outcomes = await send(topics)
    const tooLarge = new Set(
      outcomes.flatMap(({ name, error }) => (topics.length > 1 && error?.error === 'POLICY_VIOLATION' ? name : [])),
    )
    this.#collect(outcomes.filter(({ name }) => !tooLarge.has(name)))
    const again = topics.filter(({ name }) => tooLarge.has(name))
    for (const half of batches(again, Math.ceil(again.length / 2))) await this.#request(half, send)
  }

  async #untilWritable(counts: readonly (readonly [topic: string, partitions: number])[]): Promise<void> {
    const failed = new Set(this.failed.map(({ topic }) => topic))
    const partitions = new Map(counts.filter(([topic]) => !failed.has(topic)))
    if (!this.#validateOnly) await untilWritable(this.#cluster, partitions, this.#timeoutMs)
  }

  #collect(outcomes: readonly { readonly name: string; readonly error?: unknown }[]): void {
    for (const { name, error } of outcomes) if (error !== undefined) this.#fail(name, error)
  }

  #fail(topic: string, error: unknown): void {
    // Without a connection, every further topic would wait for the timeout too.
    if (error instanceof ClientError && error.retriable) throw error
    this.failed.push({ topic, failure: failureOf(error, topic) })
  }
}

/**
 * Returns the moves that give topics a replication factor. A reassignment in progress continues if it leads to that
 * factor. Otherwise it is planned again from its origin, whose replicas already have the data.
 */
async function resizingMoves(
  cluster: Cluster,
  topics: readonly string[],
  replicationFactor: number,
  timeoutMs: number,
): Promise<readonly Move[]> {
  const origins = await assignmentsOf(cluster, topics, timeoutMs, 'adding')
  const planned = await requestedMoves(cluster, { topics, replicationFactor }, timeoutMs)
  const reverted = origins
    .filter(({ replicas }) => replicas.length === replicationFactor)
    .map((origin) => ({ ...origin, before: origin.replicas }))
  const moves = new Map([...reverted, ...planned].map((move) => [partitionKey(move), move]))
  return (await assignmentsOf(cluster, topics, timeoutMs, 'removing'))
    .filter(({ replicas }) => replicas.length !== replicationFactor)
    .flatMap((target) => moves.get(partitionKey(target)) ?? [])
}

function* batches<T>(all: readonly T[], size: number): Generator<readonly T[]> {
  for (let index = 0; index < all.length; index += size) yield all.slice(index, index + size)
}
