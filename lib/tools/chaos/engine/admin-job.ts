/**
 * Concurrent administration. Each step in the life of a short-lived topic, ACL or user goes to all brokers
 * concurrently, so both sides of a network partition decide it. New names keep the history of each resource short
 * enough to check.
 */
import { createTopics, deleteTopics } from '../../../client/admin/topics.ts'
import { ResponseError } from '../../../client/errors.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import type { FaultEvent, HealedEvent } from '../core/events.ts'
import { AdminCalls } from './admin-calls.ts'
import type { Job, JobContext } from '../job.ts'
import { type SecurityResource, securityResources } from './security-resources.ts'

/** The interval of creations. They are skipped while the cluster is busy, where more load would cause timeouts. */
const creationIntervalMs: Millis = 900
/** The cluster counts as busy while a call takes longer than this, and afterwards for as long as that call took. */
const promptMs: Millis = 400
/** The time between writing and checking a topic, which spans a typical fault. */
const lifetimeMs: Millis = 6000
/** The limit on the topics that wait for their check during an outage. Faults may add about as many again. */
const maxTopics = 16

export class AdminJob implements Job {
  readonly #context: JobContext
  readonly #stop = new AbortController()
  readonly #names: string[] = []
  readonly #active = new Set<Promise<void>>()
  /** Unused sets of connections to all brokers. A request on a shared connection would wait for the ones before it. */
  readonly #idle: (readonly AdminCalls[])[] = []
  readonly #running: Promise<void>
  /** The kinds of resources that the cluster supports. Each topic shares its name with one such resource. */
  readonly #supported = new Set(securityResources)
  readonly #inFlight = new Set<{ readonly startedAt: Millis }>()
  #busyUntil: Millis = 0
  #hasWritten = false

  constructor(context: JobContext) {
    this.#context = context
    this.#running = this.#run()
  }

  obstacle(): string | undefined {
    return this.#hasWritten ? undefined : 'no admin call has succeeded'
  }

  get isBusy(): boolean {
    const now = this.#context.recorder.now()
    return now < this.#busyUntil || [...this.#inFlight].some(({ startedAt }) => now - startedAt > promptMs)
  }

  /**
   * Writes through each affected broker alone, before that broker can notice the fault. If the other brokers received
   * the same change, their success could hide its loss. One more change goes to all brokers, even if they are busy.
   */
  onFault(event: FaultEvent | HealedEvent): void {
    if (event.e === 'healed' || this.#active.size >= 2 * maxTopics) return
    for (const { id } of this.#context.brokers) if (event.nodes.includes(id)) this.#startTest(id)
    this.#startTest()
  }

  async finish(): Promise<void> {
    await this.stop()
    const { topic, replicas: replicationFactor, recorder, recoveryMs, newClient } = this.#context
    const [client, marker, startedAt] = [newClient(), `${topic}-admin-end`, recorder.now()]
    const retry = <T>(work: () => Promise<T>): Promise<T> => client.retry(recoveryMs, work, () => true)
    await retry(() =>
      createTopics(client, [{ name: marker, partitions: 1, replicationFactor, configs: {} }], recoveryMs),
    )
    const connections = this.#connections()
    const remaining = await Promise.all(
      connections.map((calls) => retry(() => calls.readAll(this.#names, this.#supported, marker, startedAt))),
    )
    for (const resource of this.#supported) await retry(async () => connections[0]?.removeAll(resource, this.#names))
    await retry(() => deleteTopics(client, [marker, ...new Set(remaining.flat())], recoveryMs))
  }

  stop(): Promise<void> {
    this.#stop.abort()
    return this.#running
  }

  async #run(): Promise<void> {
    const { clock } = this.#context
    const { signal } = this.#stop
    while (!signal.aborted && !(await this.#onBrokers((calls) => this.#detectSupport(calls))))
      await delay(clock, creationIntervalMs, signal)
    for (; !signal.aborted; await delay(clock, creationIntervalMs, signal))
      if (this.#active.size < maxTopics && !this.isBusy) this.#startTest()
    await Promise.all(this.#active)
  }

  async #detectSupport(calls: AdminCalls): Promise<void> {
    for (const resource of securityResources) {
      try {
        await calls.list(resource)
      } catch (error) {
        const name = error instanceof ResponseError ? error.error : undefined
        if (name !== 'SECURITY_DISABLED' && name !== 'CLUSTER_AUTHORIZATION_FAILED') throw error
        this.#supported.delete(resource)
      }
    }
  }

  /** Tests resources with a new name. They are written through `writer`, or through all brokers by default. */
  #startTest(writer?: NodeId): void {
    const name = `${this.#context.topic}-admin-${this.#names.length}`
    const resource = [...this.#supported][this.#names.length % this.#supported.size]
    this.#names.push(name)
    const testing = this.#test(name, resource, writer).finally(() => this.#active.delete(testing))
    this.#active.add(testing)
  }

  async #test(name: string, resource: SecurityResource | undefined, writer: NodeId | undefined): Promise<void> {
    const { clock, recorder } = this.#context
    await Promise.all([
      this.#onBrokers((calls) => calls.create(name), writer),
      resource && this.#onBrokers((calls) => calls.set(resource, name), writer),
    ])
    if (await this.#onBrokers((calls) => calls.setConfig(name), writer)) this.#hasWritten = true
    // A signal warns about more than ten listeners, so each topic derives its own.
    await delay(clock, lifetimeMs, AbortSignal.any([this.#stop.signal]))
    const startedAt = recorder.now()
    const reads: boolean[] = []
    // A deletion before a successful read would hide a loss, so a resource that was not read stays until the end.
    while (!(await this.#onBrokers(async (calls) => reads.push(await calls.read(name, resource, startedAt))))) {
      if (this.#stop.signal.aborted) return
      await delay(clock, creationIntervalMs)
    }
    await Promise.all([
      this.#onBrokers((calls) => calls.delete(name)),
      resource && reads.includes(true) ? this.#onBrokers((calls) => calls.remove(resource, name)) : undefined,
    ])
  }

  /** Calls one broker, or all by default. Returns whether any of the calls had a definite outcome. */
  async #onBrokers(call: (calls: AdminCalls) => Promise<unknown>, only?: NodeId): Promise<boolean> {
    const connections = this.#connections()
    const { recorder } = this.#context
    const round = { startedAt: recorder.now() }
    this.#inFlight.add(round)
    const results = await Promise.allSettled(connections.filter(({ broker }) => broker === (only ?? broker)).map(call))
    this.#inFlight.delete(round)
    const elapsedMs = recorder.now() - round.startedAt
    if (elapsedMs > promptMs) this.#busyUntil = Math.max(this.#busyUntil, recorder.now() + elapsedMs)
    for (const result of results) if (result.status === 'rejected') recorder.trouble('admin', result.reason)
    this.#idle.push(connections)
    return results.some(({ status }) => status === 'fulfilled')
  }

  #connections(): readonly AdminCalls[] {
    return this.#idle.pop() ?? this.#context.brokers.map((broker) => new AdminCalls(broker, this.#context))
  }
}
