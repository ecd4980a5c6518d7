/**
 * Concurrent administration. Each step in the life of a short-lived topic goes to all brokers concurrently, so both
 * sides of a network partition decide it. New names keep the history of each resource short enough to check.
 */
import { createTopics, deleteTopics } from '../../../client/admin/topics.ts'
import type { Millis } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import { AdminCalls } from './admin-calls.ts'
import type { Job, JobContext } from './job.ts'

/** Shorter than the time for which an isolated controller stays active, so that it always receives a creation. */
const creationIntervalMs: Millis = 900
/** The time between writing and checking a topic, which spans a typical fault. */
const lifetimeMs: Millis = 6000
/** The limit on the topics that wait for their check during an outage. */
const maxTopics = 16

export class AdminJob implements Job {
  readonly #context: JobContext
  readonly #stop = new AbortController()
  readonly #names: string[] = []
  /** Unused sets of connections to all brokers. A request on a shared connection would wait for the ones before it. */
  readonly #idle: (readonly AdminCalls[])[] = []
  readonly #running: Promise<void>
  hasStarted = false

  constructor(context: JobContext) {
    this.#context = context
    this.#running = this.#run()
  }

  async finish(): Promise<void> {
    await this.stop()
    const { topic, replicas: replicationFactor, recorder, recoveryMs, newClient } = this.#context
    const [client, marker, startedAt] = [newClient(), `${topic}-admin-end`, recorder.now()]
    const retry = <T>(work: () => Promise<T>): Promise<T> => client.retry(recoveryMs, work, () => true)
    await retry(() =>
      createTopics(client, [{ name: marker, partitions: 1, replicationFactor, configs: {} }], recoveryMs),
    )
    const remaining = await Promise.all(
      this.#connections().map((calls) => retry(() => calls.readTopics(this.#names, marker, startedAt))),
    )
    await retry(() => deleteTopics(client, [marker, ...new Set(remaining.flat())], recoveryMs))
  }

  stop(): Promise<void> {
    this.#stop.abort()
    return this.#running
  }

  async #run(): Promise<void> {
    const { topic, clock } = this.#context
    const active = new Set<Promise<void>>()
    for (const { signal } = this.#stop; !signal.aborted; await delay(clock, creationIntervalMs, signal)) {
      if (active.size >= maxTopics) continue
      const name = `${topic}-admin-${this.#names.length}`
      this.#names.push(name)
      const testing = this.#testTopic(name).finally(() => active.delete(testing))
      active.add(testing)
    }
    await Promise.all(active)
  }

  async #testTopic(name: string): Promise<void> {
    const { clock, recorder } = this.#context
    await this.#onAllBrokers((calls) => calls.create(name))
    if (await this.#onAllBrokers((calls) => calls.setConfig(name))) this.hasStarted = true
    // A signal warns about more than ten listeners, so each topic derives its own.
    await delay(clock, lifetimeMs, AbortSignal.any([this.#stop.signal]))
    const startedAt = recorder.now()
    // A deletion before a successful read would hide the loss of the topic.
    while (!(await this.#onAllBrokers((calls) => calls.read(name, startedAt)))) {
      if (this.#stop.signal.aborted) return
      await delay(clock, creationIntervalMs)
    }
    await this.#onAllBrokers((calls) => calls.delete(name))
  }

  /** Returns whether any of the calls had a definite outcome. */
  async #onAllBrokers(call: (calls: AdminCalls) => Promise<void>): Promise<boolean> {
    const connections = this.#connections()
    const results = await Promise.allSettled(connections.map(call))
    for (const result of results)
      if (result.status === 'rejected') this.#context.recorder.trouble('admin', result.reason)
    this.#idle.push(connections)
    return results.some(({ status }) => status === 'fulfilled')
  }

  #connections(): readonly AdminCalls[] {
    return this.#idle.pop() ?? this.#context.brokers.map(({ id }) => new AdminCalls(id, this.#context))
  }
}
