/**
 * Runs the tenants of core/mixed/tenants.ts at the same time, for chaos runs and benchmarks. It uses only the Kafka
 * protocol, and its memory does not grow with the number of records.
 */
import { throwError } from '../../../client/admin/changes.ts'
import { createTopics, type NewTopic } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import { ResponseError } from '../../../client/errors.ts'
import { assert } from '../../../common/assert.ts'
import type { Millis } from '../../../common/ids.ts'
import { loadCodecs } from '../../../protocol/records/codecs.ts'
import { describeLogDirs } from '../../../protocol/schemas/35-describe-log-dirs.ts'
import { chaosClient } from '../clients.ts'
import type { FaultEvent, HealedEvent } from '../core/events.ts'
import { stallMs } from '../core/mixed/progress.ts'
import type { NodeUsage } from '../core/mixed/statistics.ts'
import { temporaryTopics, tenants, topicConfigs, topicOf } from '../core/mixed/tenants.ts'
import { SeededRandom } from '../core/seeded-random.ts'
import { delay } from '../../../io/delay.ts'
import type { Job } from '../job.ts'
import type { WatchedBroker } from '../watcher.ts'
import { startExpiry, startTemporaryTopics } from './admin-tasks.ts'
import { startReplay, startTail, verifyTopic } from './consumers.ts'
import { TenantProducers } from './producers.ts'
import { ReplicaMonitor } from './replica-monitor.ts'
import { type MixedLog, Session } from './session.ts'
import { newTenantTopic, RecordSource, type TenantTopic } from './tenant-topic.ts'

/** The cluster and the intensity of the workload. */
export interface MixedOptions {
  /** The prefix of all topic names. */
  readonly topic: string
  readonly brokers: readonly WatchedBroker[]
  /** Replication factor; min.insync.replicas is one less. */
  readonly replicas: number
  readonly seed: number
  /** The factor for the rates of all tenants. */
  readonly scale: number
  /** Timeout for creating the topics, and for the operations that are in flight at the end. */
  readonly recoveryMs: Millis
  /** A longer pause of any tenant is an anomaly. */
  readonly maxOutageMs?: Millis | undefined
}

/** Dependencies of the workload. */
export interface MixedDeps {
  readonly client: ClientDeps
  /** Measures the resources of every node. Without it, only latencies are reported. */
  readonly usage?: () => Promise<readonly NodeUsage[]>
}

/** The number of time windows in a report. */
const windows = 6
const usageIntervalMs: Millis = 2000

/** Returns the names of all topics that the workload creates. */
export function mixedTopics(prefix: string): readonly string[] {
  return [...tenants, temporaryTopics].map((tenant) => topicOf(prefix, tenant))
}

interface Running {
  readonly session: Session
  readonly monitor: ReplicaMonitor
  readonly producers: readonly TenantProducers[]
}

/** The workload on one cluster. It can be restarted after it has stopped. */
export class MixedWorkload implements Job {
  /** The next fault could end a stall before it is detected. */
  readonly patienceMs = 2 * stallMs
  readonly #options: MixedOptions
  readonly #deps: MixedDeps
  readonly #log: MixedLog
  readonly #topics: readonly TenantTopic[]
  readonly #records: RecordSource
  #running: Running | undefined

  constructor(options: MixedOptions, deps: MixedDeps, log: MixedLog) {
    this.#options = options
    this.#deps = deps
    this.#log = log
    this.#topics = tenants.map((tenant) => newTenantTopic(options.topic, tenant))
    this.#records = new RecordSource(new SeededRandom(options.seed))
  }

  obstacle(): string | undefined {
    return this.#running?.monitor.hasCaughtUp ? undefined : 'the replicas have not caught up with the mixed workload'
  }

  /** Creates the long-lived topics. Throws ResponseError and ClientError. */
  async createTopics(): Promise<void> {
    const client = chaosClient(this.#options.brokers, this.#deps.client)
    const topics = tenants.map((tenant) => this.#newTopic(tenant, topicConfigs(tenant)))
    throwError(await createTopics(client, topics, this.#options.recoveryMs).finally(() => client.close()))
  }

  /** Starts all tenants. `durationMs` determines the length of the time windows; the last one lasts until `drain`. */
  async start(durationMs: Millis): Promise<void> {
    const { brokers, scale, recoveryMs } = this.#options
    const session = new Session(brokers, this.#deps.client, this.#log, this.#options.maxOutageMs)
    const producers = this.#topics.map((topic) => new TenantProducers(session, topic, this.#records))
    const monitor = new ReplicaMonitor(session)
    this.#running = { session, monitor, producers }
    await Promise.all([loadCodecs(), ...producers.map((ofTenant) => ofTenant.connect(recoveryMs))])
    for (const ofTenant of producers) ofTenant.start(scale)
    for (const topic of this.#topics) {
      if (topic.tenant.consumers.includes('tail')) startTail(session, topic)
      if (topic.tenant.retentionMs !== undefined) startExpiry(session, topic, topic.tenant.retentionMs)
    }
    startReplay(
      session,
      this.#topics.filter(({ tenant }) => tenant.consumers.includes('replay')),
    )
    startTemporaryTopics(session, this.#newTopic(temporaryTopics, {}), this.#records, scale)
    monitor.start(this.#topics.map(({ name }) => name))
    const client = session.client()
    session.repeat('usage', usageIntervalMs, () => this.#sampleUsage(session, client))
    for (let window = 1; window < windows; window++)
      session.clock.after((window * durationMs) / windows, () => {
        if (!session.isStopping) session.endWindow()
      })
  }

  /** Reports that a fault has begun or ended. Each fault gets a burst, so that replicas have a backlog afterwards. */
  onFault(event: FaultEvent | HealedEvent): void {
    this.#running?.monitor.onFault(event)
    if (event.e === 'fault' && event.beside === undefined)
      for (const ofTenant of this.#running?.producers ?? []) ofTenant.burst()
  }

  /** Stops all tenants, and records the statistics. */
  async drain(): Promise<void> {
    assert(this.#running !== undefined, 'the workload was started')
    const { session } = this.#running
    session.isStopping = true
    const deadline = session.clock.monotonic() + this.#options.recoveryMs
    while (session.inFlight > 0 && session.clock.monotonic() < deadline) await delay(session.clock, 20)
    const { inFlight } = session
    session.endWindow()
    this.#log.add({ e: 'total', t: this.#log.now(), period: session.summarize() })
    this.stop()
    if (inFlight > 0) throw new Error(`${inFlight} operations of the tenants still have no outcome`)
  }

  /** Reads and checks all topics. */
  async finish(): Promise<void> {
    const session = new Session(this.#options.brokers, this.#deps.client, this.#log)
    const client = session.client()
    // Retention may delete a segment during the read.
    const isExpired = (error: unknown): boolean =>
      error instanceof ResponseError && error.error === 'OFFSET_OUT_OF_RANGE'
    try {
      for (const topic of this.#topics)
        await client.retry(this.#options.recoveryMs, () => verifyTopic(session, client, topic), isExpired)
    } finally {
      session.close()
    }
  }

  /** Disconnects all tenants immediately. */
  stop(): void {
    this.#running?.session.close()
    this.#running = undefined
  }

  #newTopic(tenant: Pick<NewTopic, 'name' | 'partitions'>, configs: NewTopic['configs']): NewTopic {
    const { topic, replicas } = this.#options
    return {
      name: topicOf(topic, tenant),
      partitions: tenant.partitions,
      replicationFactor: replicas,
      configs: { ...configs, 'min.insync.replicas': String(Math.max(1, replicas - 1)) },
    }
  }

  async #sampleUsage(session: Session, client: Cluster): Promise<void> {
    const sizes = this.#options.brokers.map(async ({ id }) => {
      const { results } = await (await client.broker(id)).request(describeLogDirs, { topics: null })
      return results.flatMap(({ topics }) => topics).flatMap(({ partitions }) => partitions)
    })
    const retainedBytes = await Promise.all(sizes).then(
      (replicas) => replicas.flat().reduce((sum, { partitionSize }) => sum + partitionSize, 0),
      // Brokers are expected to be down during faults.
      () => null,
    )
    session.addUsage((await this.#deps.usage?.()) ?? [], retainedBytes)
  }
}
