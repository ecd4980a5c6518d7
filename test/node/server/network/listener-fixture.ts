/** A listener with fake APIs over real sockets. */
import { connect, type Socket } from 'node:net'
import type { Test } from 'tap'
import { FrameSplitter } from '../../../../lib/common/frame-splitter.ts'
import type { Clock, Logger } from '../../../../lib/common/deps.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { correlationIdOf, encodeRequest } from '../../../../lib/protocol/frames.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { describeCluster } from '../../../../lib/protocol/schemas/60-describe-cluster.ts'
import {
  type ApiResponse,
  type ApiHandler,
  defineApi,
  type RequestContext,
} from '../../../../lib/node/server/handler.ts'
import { Dispatcher } from '../../../../lib/node/server/network/dispatch.ts'
import { ConnectionQuotas, type QuotaLimits } from '../../../../lib/node/server/network/connection-quotas.ts'
import { Listener, type ListenerOptions } from '../../../../lib/node/server/network/listener.ts'
import { UnauthenticatedConnections } from '../../../../lib/node/server/network/unauthenticated-connections.ts'
import { RequestMemory } from '../../../../lib/node/server/network/request-memory.ts'
import { Turns } from '../../../../lib/io/turns.ts'
import { MemoryPool } from '../../../../lib/io/memory-pool.ts'
import { SocketBudget } from '../../../../lib/io/socket-budget.ts'
import { SimulatedClock } from '../../../support/clock.ts'

/** A promise that is settled from outside. */
class Later<T> {
  readonly promise: Promise<T>
  resolve!: (value: T) => void
  reject!: (error: Error) => void

  constructor() {
    this.promise = new Promise((resolve, reject) => {
      this.resolve = resolve
      this.reject = reject
    })
  }
}

/** A DescribeCluster response. */
export type Cluster = { throttleTimeMs: number; errorCode: number; clusterId: string; brokers: [] }

/** Builds a DescribeCluster response. */
export const cluster = (clusterId: string): Cluster => ({ throttleTimeMs: 0, errorCode: 0, clusterId, brokers: [] })

interface FixtureOptions extends Partial<ListenerOptions> {
  readonly clock?: Clock
  readonly memoryBytes?: number
  readonly maxSockets?: number
  /** Another listener's connection quotas, which are shared as if both listeners were on one broker. */
  readonly quotas?: ConnectionQuotas
}

/** A listener whose Produce (overlapping) and DescribeCluster handlers respond when the test tells them to. */
export class Fixture {
  readonly produced: { timeoutMs: number; answer: Later<ApiResponse<{ responses: [] }>>; context: RequestContext }[] =
    []
  readonly described: { answer: Later<ApiResponse<Cluster>>; context: RequestContext }[] = []
  readonly logged: string[] = []
  /** Why connections were closed. */
  readonly reasons: string[] = []
  readonly memory: RequestMemory
  readonly responseMemory: MemoryPool
  /** The clock by which clients count as stalled. */
  readonly stallClock = new SimulatedClock()
  readonly quotas: ConnectionQuotas
  readonly listener: Listener
  readonly dispatcher: Dispatcher
  port = 0
  /** How far the listener's clock is ahead of the real one. */
  aheadMs = 0
  clusterAnswer: (() => Cluster | Promise<Cluster>) | undefined
  clusterError = (error: string): Cluster => cluster(error)

  constructor(options: FixtureOptions = {}) {
    const note = (fields: { readonly reason?: string }, message: string): void => {
      this.logged.push(message)
      if (fields.reason !== undefined) this.reasons.push(fields.reason)
    }
    const logger: Logger = { ...silentLogger, error: note, warn: note, debug: note }
    const { clock: base = systemClock } = options
    const clock: Clock = { ...base, monotonic: () => base.monotonic() + this.aheadMs }
    this.quotas = options.quotas ?? new ConnectionQuotas(new SocketBudget(options.maxSockets ?? 100), { clock, logger })
    this.memory = new RequestMemory(options.memoryBytes ?? 64 * 1024 * 1024, this.stallClock)
    this.responseMemory = new MemoryPool(options.memoryBytes ?? 64 * 1024 * 1024, this.stallClock)
    const turns = new Turns(clock)
    this.dispatcher = new Dispatcher(this.#apis(), { logger, turns })
    const limits = { maxFrameBytes: 8 * 1024 * 1024, maxRequests: 64, maxUnsentBytes: 1024 * 1024 }
    this.listener = new Listener(
      {
        name: 'PLAINTEXT',
        host: '127.0.0.1',
        port: 0,
        limits,
        maxIdleMs: 60_000,
        backlog: 50,
        ...options,
      },
      {
        memory: this.memory,
        responseMemory: this.responseMemory,
        quotas: this.quotas,
        unauthenticated: new UnauthenticatedConnections(10, 10_000, { clock, logger }),
        turns,
        clock,
        logger,
      },
    )
  }

  #apis(): ApiHandler[] {
    return [
      defineApi({
        schema: produce,
        overlaps: true,
        handle: (request, context) => {
          const response = new Later<ApiResponse<{ responses: [] }>>()
          this.produced.push({ timeoutMs: request.timeoutMs, answer: response, context })
          return response.promise
        },
        errorResponse: () => ({ responses: [] }),
      }),
      defineApi({
        schema: describeCluster,
        handle: (_request, context) => {
          if (this.clusterAnswer !== undefined) return this.clusterAnswer()
          const response = new Later<ApiResponse<Cluster>>()
          this.described.push({ answer: response, context })
          return response.promise
        },
        errorResponse: (_request, error, errorMessage) => ({ ...this.clusterError(error), errorMessage }),
      }),
      defineApi({
        schema: apiVersions,
        handle: () => ({ errorCode: 0, apiKeys: [] }),
        errorResponse: () => ({ errorCode: -1, apiKeys: [] }),
      }),
    ]
  }

  static async start(t: Test, options: FixtureOptions = {}): Promise<Fixture> {
    const fixture = new Fixture(options)
    fixture.port = await fixture.listener.bind()
    t.teardown(() => fixture.listener.stop(100))
    fixture.serve()
    return fixture
  }

  serve(limits: Partial<QuotaLimits> = {}): void {
    this.listener.serve(this.dispatcher)
    this.limit(limits)
  }

  limit(limits: Partial<QuotaLimits>): void {
    this.quotas.apply({
      maxConnections: 100,
      maxPerIp: 100,
      maxPerIpOverrides: new Map(),
      maxCreationRate: 1000,
      ...limits,
    })
  }

  async client(t: Test, localAddress = '127.0.0.1'): Promise<Client> {
    const client = new Client(this.port, localAddress)
    t.teardown(() => client.socket.destroy())
    await client.connected
    return client
  }
}

/** A raw client. */
export class Client {
  readonly socket: Socket
  readonly connected: Promise<void>
  readonly frames: Buffer[] = []
  closed = false
  readonly #splitter = new FrameSplitter(1 << 30)

  constructor(port: number, localAddress: string) {
    this.socket = connect({ host: '127.0.0.1', port, localAddress })
    this.connected = new Promise((resolve) => this.socket.once('connect', () => resolve()))
    this.socket.on('data', (chunk: Buffer) => this.frames.push(...this.#splitter.push(chunk)))
    this.socket.on('error', () => undefined)
    this.socket.on('close', () => (this.closed = true))
  }

  get correlations(): number[] {
    return this.frames.map(correlationIdOf)
  }

  send(...frames: Buffer[][]): void {
    this.socket.write(Buffer.concat(frames.flat()))
  }
}

/** Builds a Produce frame with the given correlation id. */
export const produceFrame = (correlation: number, timeoutMs = correlation, acks = -1) =>
  encodeRequest(produce, 9, correlation, 'c', { acks, timeoutMs, topicData: [] })
export const clusterFrame = (correlation: number) =>
  encodeRequest(describeCluster, 0, correlation, 'c', { includeClusterAuthorizedOperations: false })
export const versionsFrame = (correlation: number) =>
  encodeRequest(apiVersions, 0, correlation, 'c', { clientSoftwareName: '', clientSoftwareVersion: '' })
