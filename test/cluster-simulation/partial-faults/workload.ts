/** Repeats every operation on every node, and measures how long each one waits. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import { partitionOfKey } from '../../../lib/common/partition-of-key.ts'
import { delay } from '../../../lib/io/delay.ts'
import { eventually, type JobDeps } from '../jobs/job.ts'
import { type PartialCase, replicasOf, requestTimeoutOf } from './cases.ts'
import { ModelClient } from './model-client.ts'
import { busyTopic, idleTopic, type Lane, operations } from './operations.ts'

const intervalMs: Millis = 300

interface Runner {
  readonly name: string
  readonly client: ModelClient
  readonly waits: { readonly from: Millis; to: Millis }[]
}

export class Workload {
  readonly #deps: JobDeps
  readonly #runners: Runner[] = []
  #isStopped = false

  constructor(deps: JobDeps) {
    this.#deps = deps
  }

  /** Resolves once every operation has succeeded. */
  async start(partial: PartialCase): Promise<void> {
    const { brokerIds, newClient, imageOf, fail, clock } = this.#deps
    const assignments = brokerIds.map((id) => replicasOf(id, partial))
    const common = { partitions: -1, replicationFactor: -1, configs: {}, assignments }
    const internal = { ...common, configs: { 'cleanup.policy': 'compact' } }
    const topics = [
      ...[busyTopic, idleTopic].map((name) => ({ ...common, name })),
      ...['__transaction_state', '__share_group_state'].map((name) => ({ ...internal, name })),
      { ...internal, name: '__consumer_offsets', assignments: [...assignments, ...assignments] },
    ]
    throwError(await createTopics(newClient(), topics, 10_000))
    await delay(clock, 500)
    const topicOf = (name: string) => imageOf(1)?.topicsByName.get(name)
    const laneOf = (node: NodeId): Lane => ({
      client: new ModelClient([node, ...brokerIds.filter((id) => id !== node)], requestTimeoutOf(partial)),
      node,
      partition: node - 1,
      partitions: brokerIds.map((id) => id - 1),
      busyTopicId: topicOf(busyTopic)?.topicId ?? '',
      keyOn: (topic, prefix, slot = 0) =>
        keyIn(node - 1 + slot * brokerIds.length, topicOf(topic)?.partitions.length ?? 0, prefix),
    })
    for (const [kind, prepare] of Object.entries(operations))
      for (const lane of brokerIds.map(laneOf)) {
        const runner = { name: `${kind} of node ${lane.node}`, client: lane.client, waits: [] }
        this.#runners.push(runner)
        prepare(lane)
          .then((perform) => this.#repeat(runner, perform))
          .catch((error: unknown) => this.#isStopped || fail(`${runner.name} failed: ${String(error)}`))
      }
    await this.progress()
  }

  /** Waits until every operation has succeeded once more. */
  progress(): Promise<void> {
    const now = this.#deps.clock.monotonic()
    return eventually(this.#deps, 35_000, async () => {
      const stuck = this.#runners.find(({ waits }) => !waits.some(({ to }) => to > now && to < Infinity))
      return this.#isStopped ? undefined : stuck && `${stuck.name} is stuck: ${stuck.client.failures.join(', ')}`
    })
  }

  /** Describes the operations that have waited for longer than `limitMs` since `faultAt`. */
  pauseProblem(faultAt: Millis, limitMs: Millis): string | undefined {
    const now = this.#deps.clock.monotonic()
    const late = this.#runners.flatMap(({ name, client, waits }) => {
      const pauseMs = Math.max(...waits.map(({ from, to }) => Math.min(to, now) - Math.max(from, faultAt)))
      return pauseMs > limitMs ? `${name} waited for ${Math.round(pauseMs)} ms [${client.failures.join(', ')}]` : []
    })
    return late.length === 0 ? undefined : `after the fault at ${Math.round(faultAt)}, ${late.join('; ')}`
  }

  /** Returns the failed attempts since the last call. Some clients would pass each of them to the application. */
  takeFailures(): readonly string[] {
    return this.#runners.flatMap(({ name, client }) => {
      const { failures } = client
      client.failures = []
      return failures.map((failure) => `${name}: ${failure}`)
    })
  }

  stop(): void {
    this.#isStopped = true
    for (const { client } of this.#runners) client.close()
  }

  async #repeat({ waits }: Runner, perform: () => Promise<unknown>): Promise<void> {
    const { clock } = this.#deps
    while (!this.#isStopped) {
      const wait = { from: clock.monotonic(), to: Infinity }
      waits.push(wait)
      await perform()
      wait.to = clock.monotonic()
      await delay(clock, Math.max(0, wait.from + intervalMs - wait.to))
    }
  }
}

function keyIn(partition: number, count: number, prefix: string): string {
  for (let number = 0; ; number++)
    if (partitionOfKey(`${prefix}-${number}`, count) === partition) return `${prefix}-${number}`
}
