/** The clients, tasks and statistics of the mixed workload, from one start until the next stop. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import type { Address } from '../../../common/address.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { chaosClient } from '../clients.ts'
import type { MixedEvent, Period, TenantAnomaly } from '../core/mixed/events.ts'
import { type NodeUsage, PeriodStatistics } from '../core/mixed/statistics.ts'
import { type Activity, Outages } from '../core/outages.ts'
import { delay } from '../../../io/delay.ts'

/** The part of a history that the workload writes to. */
export interface MixedLog {
  now(): Millis
  add(event: MixedEvent): void
  /** Records an error that is expected during faults. */
  trouble(who: string, error: unknown): void
}

/** An activity on a tenant's topic. */
export type TenantActivity = Required<Activity>

/** The interval at which waiting tasks check whether the session has stopped. */
const stopCheckMs: Millis = 100

/** The shared state of the running tenants. The caller must close it. */
export class Session {
  readonly clock: Clock
  readonly log: MixedLog
  /** Set when no more operations may start. */
  isStopping = false
  /** The number of measured operations in flight. */
  inFlight = 0
  readonly #bootstrap: readonly Address[]
  readonly #deps: ClientDeps
  readonly #resources = new Set<{ close(): void }>()
  readonly #total: PeriodStatistics
  readonly #outages: Outages
  #window: PeriodStatistics
  #isClosed = false

  constructor(bootstrap: readonly Address[], deps: ClientDeps, log: MixedLog, maxOutageMs: Millis = Infinity) {
    this.#outages = new Outages(maxOutageMs)
    this.#bootstrap = bootstrap
    this.#deps = deps
    this.clock = deps.clock
    this.log = log
    this.#total = new PeriodStatistics(log.now())
    this.#window = new PeriodStatistics(log.now())
  }

  /** Opens a client, which is closed with the session. */
  client(): Cluster {
    const client = chaosClient(this.#bootstrap, this.#deps)
    this.#resources.add(client)
    return client
  }

  /** Closes the resource when `work` ends or the session is closed. */
  async use<Resource extends { close(): void }, T>(
    resource: Resource,
    work: (resource: Resource) => Promise<T>,
  ): Promise<T> {
    this.#resources.add(resource)
    try {
      return await work(resource)
    } finally {
      this.#resources.delete(resource)
      resource.close()
    }
  }

  /** Calls `step` until the session stops. Calls never overlap, and start at least `intervalMs` apart. */
  repeat(who: string, intervalMs: Millis, step: () => Promise<unknown> | void): void {
    const loop = async (): Promise<void> => {
      while (!this.isStopping) {
        const nextAt = this.clock.monotonic() + intervalMs
        try {
          await step()
        } catch (error) {
          if (!this.#isClosed) this.log.trouble(who, error)
        }
        do await delay(this.clock, Math.min(stopCheckMs, nextAt - this.clock.monotonic()))
        while (!this.isStopping && this.clock.monotonic() < nextAt)
      }
    }
    void loop()
  }

  /** Records the latency or the failure of an operation, which returns the bytes that it has written. Never rejects. */
  async measure(tenant: string, activity: TenantActivity, operation: () => Promise<number>): Promise<void> {
    const began = this.clock.monotonic()
    this.inFlight++
    try {
      const writtenBytes = await this.judge(activity, operation)
      this.addOperation(tenant, this.clock.monotonic() - began, writtenBytes)
    } catch (error) {
      this.addFailure(tenant)
      if (!this.#isClosed) this.log.trouble(tenant, error)
    } finally {
      this.inFlight--
    }
  }

  /** Runs an operation, and reports an outage if its activity has waited for too long. */
  async judge<T>(activity: TenantActivity, operation: () => Promise<T>): Promise<T> {
    const began = this.log.now()
    try {
      const result = await operation()
      this.progressed(activity, this.log.now() - began)
      return result
    } catch (error) {
      this.#outages.failed(activity, began)
      throw error
    }
  }

  /** Records the progress of an activity that has waited for `waitedMs`. */
  progressed(activity: TenantActivity, waitedMs: Millis): void {
    const now = this.log.now()
    const text = this.#outages.progressed(activity, now, now - waitedMs)
    const { topic, partition } = activity
    if (text !== undefined) this.addAnomaly({ kind: 'outage', topic, partition, offset: -1, text })
  }

  addOperation(tenant: string, ms: Millis, writtenBytes = 0): void {
    for (const period of [this.#window, this.#total]) period.addOperation(tenant, ms, writtenBytes)
  }

  addFailure(tenant: string): void {
    for (const period of [this.#window, this.#total]) period.addFailure(tenant)
  }

  addUsage(nodes: readonly NodeUsage[], retainedBytes: number | null): void {
    for (const period of [this.#window, this.#total]) period.addUsage(nodes, retainedBytes)
  }

  addAnomaly(anomaly: TenantAnomaly): void {
    if (!this.#isClosed) this.log.add({ e: 'anomaly', t: this.log.now(), anomaly })
  }

  /** Records the statistics of the current window, and starts the next one. */
  endWindow(): void {
    const t = this.log.now()
    this.log.add({ e: 'window', t, period: this.#window.summarize(t) })
    this.#window = new PeriodStatistics(t)
  }

  /** Returns the statistics of all windows together. */
  summarize(): Period {
    return this.#total.summarize(this.log.now())
  }

  close(): void {
    this.isStopping = true
    this.#isClosed = true
    for (const resource of this.#resources) resource.close()
  }
}
