/** The HTTP server's Kafka client, which connects when the first request needs it. */
import { ReadableEnds } from '../../client/admin/readable-ends.ts'
import { Cluster } from '../../client/cluster.ts'
import { BatchingProducer } from '../../client/producer/producer.ts'
import { RegistryClient } from '../../client/schemas/registry-client.ts'
import { SchemaLookups } from '../../client/schemas/schema-lookups.ts'
import { ownTransport } from '../../client/schemas/transport.ts'
import { messageOf } from '../../common/errors.ts'
import { toolClientIds } from '../../common/client-faults.ts'
import type { Millis } from '../../common/ids.ts'
import type { SchemaSource } from '../../schema/references.ts'
import type { HttpDeps, HttpOptions } from './types.ts'
import { webUiClientId } from '../../common/traffic.ts'
import type { FetchGate } from '../../client/consumer/fetch-gate.ts'
import type { MemoryPool } from '../../io/memory-pool.ts'
import { standaloneMemory } from './budget.ts'
import type { RegistryTransport } from '../../client/schemas/requests.ts'
import { BoundedCache } from '../../common/bounded-cache.ts'
import type { PlainMessage } from '../../schema/plain-protobuf.ts'

/** The client id for everything but the web UI's own reads. */
export const httpClientId = toolClientIds.http

/** The timeout of a request to the cluster, including retries. */
export const timeoutMs: Millis = 10_000

/** The timeout of a request to the schema registry, which includes the failover of its leader. */
const registryTimeoutMs: Millis = 20_000

/**
 * The time after which `hedged` resends a request. It is longer than the client needs to detect an unresponsive broker.
 */
const hungAfterMs: Millis = 750
const maxAttempts = 3
const late = Symbol('late')

/** The maximum size of the .proto files of one upload. */
export const maxProtoBytes = 512 * 1024

/** The lazily created clients of one API instance. The caller must close it. */
export class Kafka {
  readonly #options: HttpOptions
  readonly deps: HttpDeps
  readonly memory: MemoryPool
  /** The uploaded .proto files by id. The web UI uploads its files again before each use. */
  readonly protos = new BoundedCache<string, PlainMessage>(2 * maxProtoBytes)
  /** The time until which each topic counts as writable in the check that precedes a large body. */
  readonly writableUntil = new BoundedCache<string, Millis>(100)
  #cluster: Cluster | undefined
  #reader: Cluster | undefined
  #producer: BatchingProducer | undefined
  #readableEnds: ReadableEnds | undefined
  #registry: { readonly cluster: Cluster; readonly transport: RegistryTransport } | undefined
  #schemas: SchemaLookups<SchemaSource> | undefined

  constructor(options: HttpOptions, deps: HttpDeps) {
    this.#options = options
    this.deps = deps
    this.memory = deps.memory ?? standaloneMemory(deps.clock)
  }

  /** The client that all requests share, except those that read records. */
  get cluster(): Cluster {
    // Recreate the client if it has no bootstrap servers: a controller knows no brokers until the first one registers.
    if (this.#cluster?.options.bootstrap.length === 0) this.#cluster = this.#producer = undefined
    return (this.#cluster ??= this.connect(httpClientId))
  }

  /**
   * Opens a dedicated client, which the caller must close. Consumers need one because brokers respond in order, so a
   * long poll would delay all other requests on a shared connection.
   */
  connect(clientId: string = webUiClientId, fetchGate?: FetchGate): Cluster {
    return new Cluster(
      {
        bootstrap: this.#options.bootstrap(),
        clientId,
        connectTimeoutMs: timeoutMs,
        requestTimeoutMs: timeoutMs,
      },
      { ...this.deps, fetchGate },
      fetchGate && this.cluster,
    )
  }

  /**
   * Sends a request, and sends it again if there is no quick response. By then the client has detected the unresponsive
   * broker and picks another one. This is meant for requests that are polled continuously.
   */
  async hedged<T>(send: () => Promise<T>): Promise<T> {
    for (let attempt = 1; attempt < maxAttempts; attempt++) {
      const result = await Promise.race([send(), this.cluster.delay(hungAfterMs).then(() => late)])
      if (result !== late) return result as T
    }
    return send()
  }

  /** The readable end offsets of partitions, cached and shared by all lag calculations. */
  get readableEnds(): ReadableEnds {
    if (this.#reader?.options.bootstrap.length === 0) this.#reader = this.#readableEnds = undefined
    return (this.#readableEnds ??= new ReadableEnds((this.#reader ??= this.connect())))
  }

  /** Sends a request to the cluster's schema registry. */
  readonly registryTransport: RegistryTransport = (request) => {
    const { cluster } = this
    if (this.#registry?.cluster !== cluster)
      this.#registry = { cluster, transport: ownTransport(cluster, registryTimeoutMs) }
    return this.#registry.transport(request)
  }

  readonly registry = new RegistryClient(this.registryTransport)

  /** Looks up the text of the schemas that records refer to. Only the sandbox parses these schemas. */
  get schemas(): SchemaLookups<SchemaSource> {
    return (this.#schemas ??= new SchemaLookups(this.registry, this.deps.clock, (source) => source))
  }

  /** Returns why no broker is reachable, or undefined if one is. */
  async unreachableReason(): Promise<string | undefined> {
    try {
      await this.cluster.anyBroker()
      return undefined
    } catch (error) {
      return messageOf(error)
    }
  }

  get producer(): BatchingProducer {
    // Each HTTP request waits for its own records, so lingering would only add latency.
    const { cluster } = this
    const options = { lingerMs: 0, deliveryTimeoutMs: 30_000, requestTimeoutMs: timeoutMs }
    return (this.#producer ??= new BatchingProducer(cluster, options))
  }

  close(): void {
    this.#cluster?.close()
    this.#reader?.close()
  }
}
