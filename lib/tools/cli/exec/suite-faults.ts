/** `samsa exec --faults`: injects node faults while the command runs, and lists when they occurred. */
import type { Cluster } from '../../../client/cluster.ts'
import { systemClock } from '../../../common/system-deps.ts'
import { messageOf } from '../../../common/errors.ts'
import { delay } from '../../../io/delay.ts'
import { chaosClient } from '../../chaos/clients.ts'
import type { FaultEvent, HealedEvent } from '../../chaos/core/events.ts'
import { drawSchedule, runDefaults } from '../../chaos/core/schedule.ts'
import { FaultInjector } from '../../chaos/fault-injector.ts'
import { describeTopics, weakTopicWarning } from '../../chaos/core/durability.ts'
import { topicDurabilities } from '../../chaos/topic-durability.ts'
import { localClientDeps, queryNodes } from '../../local-cluster/node-client.ts'
import { TopicWatch } from '../../chaos/topic-watch.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import { say } from '../shared/output.ts'
import type { FaultKind } from '../../../common/fault-table.ts'
import { type ObservedAcks, watchAcks } from './acks-watch.ts'

/** The length of the fault schedule. No test suite is expected to run longer. */
const longestMs = 3_600_000

const describeMs = 5000

const brokersOf = ({ nodes }: ClusterState) =>
  nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }]))

/** Starts to observe the clients. The returned function stops, and describes their acks and the remaining topics. */
export async function watchSettings(state: ClusterState): Promise<() => Promise<readonly string[]>> {
  const endWatch = await watchAcks(brokersOf(state), localClientDeps(state.dir))
  return async () => (await settingsLines(state, await endWatch())).map((line) => `  ${line}`)
}

async function settingsLines(state: ClusterState, acks: ObservedAcks): Promise<readonly string[]> {
  try {
    const topics = await queryNodes(state.nodes, describeMs, (cluster) => topicDurabilities(cluster, null, describeMs))
    const tested = `tested: ${describeTopics(topics) || 'no topic is left'}; ${acks.tested}`
    return [tested, weakTopicWarning(topics, brokersOf(state).length) ?? [], acks.warnings].flat()
  } catch (error) {
    return [`tested: ${acks.tested}; the settings of the topics are unknown: ${messageOf(error)}`, ...acks.warnings]
  }
}

/** Injects faults from construction until `end` is called. */
export class SuiteFaults {
  readonly #startedAt = performance.now()
  readonly #stop = new AbortController()
  readonly #events: (FaultEvent | HealedEvent)[] = []
  readonly #failures: string[] = []
  readonly #kinds: readonly FaultKind[]
  readonly #watch: TopicWatch
  readonly #client: Cluster
  readonly #running: Promise<unknown>

  constructor(state: ClusterState, kinds: readonly FaultKind[], seed: number) {
    this.#kinds = kinds
    const deps = localRunDeps(state, say)
    const brokers = brokersOf(state)
    this.#client = chaosClient(brokers, deps.client)
    const now = (): number => Math.round(performance.now() - this.#startedAt)
    this.#watch = new TopicWatch(this.#client, null, now)
    const cluster = {
      nodes: state.nodes.map(({ id }) => id),
      brokers: brokers.map(({ id }) => id),
      leaderOf: (index: number) => this.#watch.leaderOf(index),
      isHealthy: (sinceMs: number) => this.#watch.isWholeSince(sinceMs),
    }
    const log = {
      now,
      add: (event: FaultEvent | HealedEvent) => void this.#events.push(event),
      trouble: (who: string, error: unknown): void => {
        if (!this.#stop.signal.aborted) this.#failures.push(`  ${who} failed: ${messageOf(error)}`)
      },
    }
    const pauseMs = runDefaults.pauseBetween * 1000
    const plan = { seed, durationMs: longestMs, pauseMs, kinds, nodes: state.nodes.length, partitions: 1000 }
    const injector = new FaultInjector(deps, cluster, log, this.#stop.signal)
    this.#running = Promise.all([this.#watch.run(), injector.run(drawSchedule(plan), longestMs)])
  }

  /** Stops injecting faults, and returns one line per fault with its time since the command started. */
  async end(): Promise<readonly string[]> {
    const ended = performance.now() - this.#startedAt
    this.#stop.abort()
    this.#watch.stop()
    this.#client.close()
    await Promise.race([this.#running, delay(systemClock, 5000)])
    const time = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
    const missing = new Set<string>(this.#kinds)
    const injected = this.#events.flatMap((event) => {
      if (event.e !== 'fault' || event.t > ended) return []
      missing.delete(event.kind)
      const healed = this.#events.find((other) => other.e === 'healed' && other.id === event.id)
      const until = healed === undefined || healed.t > ended ? 'the end' : time(healed.t)
      return [`${time(event.t).padStart(8)} to ${until}: ${event.what}`]
    })
    const lines = [...injected, ...this.#failures]
    return lines.length === 0 || missing.size === 0 ? lines : [...lines, `  not injected: ${[...missing].join(', ')}`]
  }
}
