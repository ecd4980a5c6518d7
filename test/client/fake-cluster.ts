/**
 * A fake cluster: brokers keep batches in arrays and check sequence numbers like real ones. Tests change its fields or
 * intercept APIs to cause errors.
 */
import { type ErrorName, errorCode } from '../../lib/common/errors.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import type { Random } from '../../lib/common/deps.ts'
import {
  baseSequence,
  lastOffsetDelta,
  nextOffset,
  producerEpoch,
  producerId,
  setBaseOffset,
} from '../../lib/common/record-batch.ts'
import { apis } from '../../lib/protocol/apis.ts'
import { decodeRequest, encodeResponse } from '../../lib/protocol/frames.ts'
import { readRequestHeader } from '../../lib/protocol/request-header.ts'
import { type LogRecord, readRecords } from '../../lib/protocol/records/batch-reader.ts'
import { splitBatches } from '../../lib/protocol/records/split.ts'
import type { ApiSchema, RequestOf, ResponseInput } from '../../lib/protocol/schema.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../lib/protocol/schemas/02-list-offsets.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { initProducerId } from '../../lib/protocol/schemas/22-init-producer-id.ts'
import { Cluster, type ClusterOptions } from '../../lib/client/cluster.ts'
import { VirtualClock } from '../support/clock.ts'
import { randomOf, type ServerSide, VirtualNetwork } from './virtual-time.ts'

/** One partition. */
export interface FakePartition {
  leader: number
  leaderEpoch?: number
  readonly batches: Buffer[]
  batchesPerFetch?: number
  startOffset: number
  /** Producer state for validating sequence numbers. */
  readonly producers: Map<
    number,
    {
      epoch: number
      next: number
      readonly recent: { readonly sequence: number; readonly delta: number; readonly base: number }[]
    }
  >
}

/**
 * Overrides the response of an API. It returns a response; 'close' or 'silence' ('closeAfter' and 'silenceAfter'
 * process the request first); a function that responds later; or undefined for the normal response.
 */
export type Intercept = (request: never, broker: number, apiVersion: number) => unknown

export class FakeCluster {
  readonly clock = new VirtualClock()
  readonly network = new VirtualNetwork(this.clock)
  readonly random: Random
  readonly topics = new Map<string, FakePartition[]>()
  /** Topic ids by name. Topics without an entry have the zero UUID. */
  readonly topicIds = new Map<string, string>()
  readonly intercepts = new Map<number, Intercept>()
  /** Addresses in metadata responses. */
  readonly advertised = new Map<number, { host: string; port: number }>()
  /** All received requests, in order of arrival. */
  readonly requests: { readonly api: string; readonly broker: number }[] = []
  /** How long a fetch without records waits. */
  emptyFetchMs = 0
  /** The size limit of a batch, like "max.message.bytes". */
  maxBatchBytes = Infinity
  /** The throttle time to apply after each Produce request. */
  throttleMs = 0
  readonly #stopped = new Set<number>()
  /** Requests waiting at stopped brokers or behind a late response, by connection. */
  readonly #held = new Map<ServerSide, { readonly broker: number; readonly frames: Buffer[] }>()
  #nextProducerId = 1000

  constructor(brokers: number, seed = 1) {
    this.random = randomOf(seed)
    for (let id = 1; id <= brokers; id++) {
      this.advertised.set(id, { host: 'fake', port: 9000 + id })
      this.network.servers.set(`fake:${9000 + id}`, (frame, side) => this.#arrived(id, frame, side))
    }
  }

  client(options: Partial<ClusterOptions> = {}): Cluster {
    return new Cluster(
      { bootstrap: [{ host: 'fake', port: 9001 }], ...options },
      { connect: this.network.connect, clock: this.clock, random: this.random },
    )
  }

  /** Leaders are assigned round-robin. */
  addTopic(name: string, partitions: number): FakePartition[] {
    const created = Array.from({ length: partitions }, (_, index) => ({
      leader: 1 + (index % this.advertised.size),
      batches: [],
      startOffset: 0,
      producers: new Map(),
    }))
    this.topics.set(name, created)
    return created
  }

  intercept<A extends ApiSchema>(
    api: A,
    response: (
      request: RequestOf<A>,
      broker: number,
    ) => ResponseInput<A> | 'close' | 'closeAfter' | 'silence' | 'silenceAfter' | undefined,
  ): void {
    this.intercepts.set(api.key, response)
  }

  /** All records of a partition. */
  records(topic: string, partition: number): LogRecord[] {
    return (this.topics.get(topic)?.[partition]?.batches ?? []).flatMap((batch) => readRecords(batch))
  }

  /** Like SIGSTOP: connections are accepted, but requests wait. */
  stop(broker: number): void {
    this.#stopped.add(broker)
  }

  /** Like SIGCONT: processes the waiting requests of each connection in order after `lagMs`, even if it was closed. */
  resume(broker: number, lagMs: () => number = () => 0): void {
    this.#stopped.delete(broker)
    for (const [side, held] of this.#held)
      if (held.broker === broker) this.clock.after(lagMs(), () => this.#catchUp(side))
  }

  #arrived(broker: number, frame: Buffer, side: ServerSide): void {
    const held = this.#held.get(side)
    if (held !== undefined) held.frames.push(frame)
    else if (this.#stopped.has(broker)) this.#held.set(side, { broker, frames: [frame] })
    else this.#serve(broker, frame, side)
  }

  #catchUp(side: ServerSide): void {
    const held = this.#held.get(side)
    if (held === undefined || this.#stopped.has(held.broker)) return
    this.#held.delete(side)
    for (const frame of held.frames) this.#arrived(held.broker, frame, side)
  }

  #serve(broker: number, frame: Buffer, side: ServerSide): void {
    const header = readRequestHeader(frame)
    const { api } = header
    if (api === undefined) return side.close()
    this.requests.push({ api: api.name, broker })
    const request = decodeRequest(api, header.apiVersion, header.body)
    const intercepted = this.intercepts.get(api.key)?.(request as never, broker, header.apiVersion)
    if (intercepted === 'close') return side.close()
    if (intercepted === 'silence') return
    if (typeof intercepted === 'function') {
      // Responses must be sent in request order, so hold later requests on this connection.
      this.#held.set(side, { broker, frames: [] })
      ;(intercepted as (send: (response: unknown) => void) => void)((later) => {
        side.send(Buffer.concat(encodeResponse(api, header.apiVersion, header.correlationId, later as never)))
        this.#catchUp(side)
      })
      return
    }
    const isResponse = intercepted !== undefined && intercepted !== 'closeAfter' && intercepted !== 'silenceAfter'
    const reply = isResponse ? intercepted : this.#respond(api, request, broker)
    if (intercepted === 'closeAfter') return side.close()
    if (intercepted === 'silenceAfter') return
    if (reply === undefined) return
    const send = (body: unknown): void =>
      side.send(Buffer.concat(encodeResponse(api, header.apiVersion, header.correlationId, body as never)))
    if (api.key === fetch.key && this.emptyFetchMs > 0 && isEmpty(reply as ResponseInput<typeof fetch>)) {
      // Includes records that arrived in the meantime.
      this.clock.after(this.emptyFetchMs, () => send(this.#respond(api, request, broker)))
    } else if (api.key === produce.key && this.throttleMs > 0) {
      send({ ...(reply as ResponseInput<typeof produce>), throttleTimeMs: this.throttleMs })
      this.#held.set(side, { broker, frames: [] })
      this.clock.after(this.throttleMs, () => this.#catchUp(side))
    } else send(reply)
  }

  #respond(api: ApiSchema, request: unknown, broker: number): unknown {
    switch (api.key) {
      case apiVersions.key:
        return {
          errorCode: 0,
          apiKeys: apis.map(({ key, versions }) => ({
            apiKey: key,
            minVersion: versions.min,
            maxVersion: versions.max,
          })),
        }
      case metadata.key:
        return this.#metadata(request as RequestOf<typeof metadata>)
      case initProducerId.key:
        return { throttleTimeMs: 0, errorCode: 0, producerId: this.#nextProducerId++, producerEpoch: 0 }
      case produce.key:
        return this.#produce(request as RequestOf<typeof produce>, broker)
      case fetch.key:
        return this.#fetch(request as RequestOf<typeof fetch>, broker)
      case listOffsets.key:
        return this.#listOffsets(request as RequestOf<typeof listOffsets>, broker)
      default:
        return undefined
    }
  }

  #metadata(request: RequestOf<typeof metadata>): ResponseInput<typeof metadata> {
    const names = request.topics === null ? [...this.topics.keys()] : request.topics.map(({ name }) => name ?? '')
    return {
      brokers: [...this.advertised].map(([nodeId, address]) => ({ nodeId, ...address, rack: null })),
      clusterId: 'fake-cluster',
      controllerId: 1,
      topics: names.map((name) => ({
        errorCode: this.topics.has(name) ? 0 : errorCode('UNKNOWN_TOPIC_OR_PARTITION'),
        name,
        topicId: this.topicIds.get(name) ?? zeroUuid,
        partitions: (this.topics.get(name) ?? []).map(({ leader, leaderEpoch = -1 }, partitionIndex) => ({
          errorCode: leader < 0 ? errorCode('LEADER_NOT_AVAILABLE') : 0,
          partitionIndex,
          leaderId: leader,
          leaderEpoch,
          replicaNodes: [leader],
          isrNodes: [leader],
        })),
      })),
    }
  }

  #nameOf(topicId: string): string {
    return [...this.topicIds].find(([, id]) => id === topicId)?.[0] ?? ''
  }

  #partition(topic: string, index: number, broker: number): FakePartition | ErrorName {
    const partition = this.topics.get(topic)?.[index]
    if (partition === undefined) return 'UNKNOWN_TOPIC_OR_PARTITION'
    return partition.leader === broker ? partition : 'NOT_LEADER_OR_FOLLOWER'
  }

  #produce(request: RequestOf<typeof produce>, broker: number): ResponseInput<typeof produce> | undefined {
    const responses = request.topicData.map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ index, records }) => {
        const isTooLarge = (records?.length ?? 0) > this.maxBatchBytes
        const partition = isTooLarge ? 'MESSAGE_TOO_LARGE' : this.#partition(name, index, broker)
        const result =
          typeof partition === 'string' ? { error: partition, base: -1 } : append(partition, Buffer.from(records ?? []))
        return { index, errorCode: errorCode(result.error), baseOffset: result.base }
      }),
    }))
    return request.acks === 0 ? undefined : { responses }
  }

  #fetch(request: RequestOf<typeof fetch>, broker: number): ResponseInput<typeof fetch> {
    const responses = request.topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition: index, fetchOffset }) => {
        const partition = this.#partition(topic === '' ? this.#nameOf(topicId) : topic, index, broker)
        if (typeof partition === 'string') return fetchError(index, partition)
        const end = endOffset(partition)
        if (fetchOffset < partition.startOffset || fetchOffset > end) return fetchError(index, 'OFFSET_OUT_OF_RANGE')
        const records = partition.batches
          .filter((batch) => nextOffset(batch) > fetchOffset)
          .slice(0, partition.batchesPerFetch ?? 2)
        return {
          partitionIndex: index,
          errorCode: 0,
          highWatermark: end,
          abortedTransactions: null,
          records: Buffer.concat(records),
        }
      }),
    }))
    return { throttleTimeMs: 0, errorCode: 0, responses }
  }

  #listOffsets(request: RequestOf<typeof listOffsets>, broker: number): ResponseInput<typeof listOffsets> {
    const topics = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, timestamp }) => {
        const partition = this.#partition(name, partitionIndex, broker)
        if (typeof partition === 'string') return { partitionIndex, errorCode: errorCode(partition) }
        return { partitionIndex, errorCode: 0, offset: timestamp === -2 ? partition.startOffset : endOffset(partition) }
      }),
    }))
    return { throttleTimeMs: 0, topics }
  }
}

function isEmpty({ responses }: ResponseInput<typeof fetch>): boolean {
  return responses.every(({ partitions }) =>
    partitions.every(({ errorCode: code, records }) => code === 0 && (records === null || records.length === 0)),
  )
}

function fetchError(partitionIndex: number, error: ErrorName) {
  return {
    partitionIndex,
    errorCode: errorCode(error),
    highWatermark: -1,
    abortedTransactions: null,
    records: Buffer.alloc(0),
  }
}

function endOffset(partition: FakePartition): number {
  const last = partition.batches.at(-1)
  return last === undefined ? partition.startOffset : nextOffset(last)
}

/** Appends a batch after validating its sequence number. */
function append(partition: FakePartition, records: Buffer): { readonly error: ErrorName; readonly base: number } {
  const [batch] = splitBatches(records).batches
  if (batch === undefined) return { error: 'INVALID_RECORD', base: -1 }
  const base = endOffset(partition)
  const id = producerId(batch)
  if (id >= 0) {
    const sequence = baseSequence(batch)
    const epoch = producerEpoch(batch)
    // An unknown producer may start with any sequence number, but a new epoch must start at 0.
    let producer = partition.producers.get(id) ?? { epoch, next: sequence, recent: [] }
    if (epoch < producer.epoch) return { error: 'INVALID_PRODUCER_EPOCH', base: -1 }
    if (epoch > producer.epoch) producer = { epoch, next: 0, recent: [] }
    const delta = lastOffsetDelta(batch)
    const duplicate = producer.recent.find((entry) => entry.sequence === sequence && entry.delta === delta)
    if (duplicate !== undefined) return { error: 'NONE', base: duplicate.base }
    if (sequence !== producer.next) return { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', base: -1 }
    producer.next = sequence + delta + 1
    producer.recent.push({ sequence, delta, base })
    if (producer.recent.length > 5) producer.recent.shift()
    partition.producers.set(id, producer)
  }
  setBaseOffset(batch, base)
  partition.batches.push(batch)
  return { error: 'NONE', base }
}
