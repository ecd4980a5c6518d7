/**
 * Measures acknowledgement latency and end-to-end latency under a constant load. The load is open-loop: a slow response
 * does not delay later records. As in a real client, at most five requests per node are in flight, and records that
 * become due in the meantime go into the next request.
 */
import { nextOffset } from '../../lib/common/record-batch.ts'
import { splitBatches } from '../../lib/protocol/records/split.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { until } from '../support/waiting.ts'
import type { Wire } from '../support/wire.ts'
import { connectTo, type Leader, type Target } from './target.ts'
import { makeBatch } from './throughput.ts'

/** Milliseconds from when each record was due until it was acknowledged, and until a consumer received it. */
export interface Latencies {
  readonly acknowledged: readonly number[]
  readonly consumed: readonly number[]
}

/** A constant load that sends a few records every `everyMs`, rotating through the partitions. */
export interface SteadyLoad {
  readonly topic: string
  readonly partitions: number
  readonly recordBytes: number
  readonly recordsPerSecond: number
  /** Records sent during the warm-up are excluded from the results. */
  readonly warmUpSeconds: number
  readonly seconds: number
}

const everyMs = 2
const maxInFlight = 5
/** Below the default of `message.max.bytes`. */
const maxBatchBytes = 900_000

/** Records of one partition that are due at the same time, and the time of their acknowledgement. */
interface Portion {
  readonly partition: number
  readonly dueAt: number
  acknowledgedAt: number
  baseOffset: number
}

/** Sends the records that are due to one leader. */
class SteadyProducer {
  readonly #wire: Wire
  readonly #load: SteadyLoad
  readonly #recordsPerPortion: number
  /** Maximum number of portions in one batch. */
  readonly #maxPortions: number
  readonly #due = new Map<number, Portion[]>()
  readonly #batches = new Map<number, Buffer>()
  #inFlight = 0
  #failure: Error | undefined

  constructor(wire: Wire, load: SteadyLoad, recordsPerPortion: number) {
    this.#wire = wire
    this.#load = load
    this.#recordsPerPortion = recordsPerPortion
    this.#maxPortions = Math.max(1, Math.floor(maxBatchBytes / (recordsPerPortion * load.recordBytes)))
    for (let portions = 1; portions <= 10; portions++) this.#batchOf(portions)
  }

  /** Whether all records have been acknowledged. Throws if a request has failed. */
  get isDone(): boolean {
    if (this.#failure !== undefined) throw this.#failure
    return this.#inFlight === 0 && this.#due.size === 0
  }

  add(portion: Portion): void {
    const due = this.#due.get(portion.partition)
    if (due === undefined) this.#due.set(portion.partition, [portion])
    else due.push(portion)
  }

  send(): void {
    if (this.#inFlight >= maxInFlight || this.#due.size === 0) return
    const parts = [...this.#due].map(([index, portions]) => ({
      index,
      portions: portions.splice(0, this.#maxPortions),
    }))
    for (const [index, portions] of this.#due) if (portions.length === 0) this.#due.delete(index)
    this.#inFlight++
    this.#request(parts).then(
      () => {
        this.#inFlight--
        this.send()
      },
      (error: unknown) => (this.#failure = error instanceof Error ? error : new Error(String(error))),
    )
  }

  async #request(parts: readonly { readonly index: number; readonly portions: readonly Portion[] }[]): Promise<void> {
    const partitionData = parts.map(({ index, portions }) => ({ index, records: this.#batchOf(portions.length) }))
    const answer = await this.#wire.request(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: this.#load.topic, partitionData }],
    })
    const now = performance.now()
    const bases = new Map(
      answer.responses[0]?.partitionResponses.map(({ index, errorCode, baseOffset }) => [
        index,
        errorCode === 0 ? baseOffset : -errorCode,
      ]),
    )
    for (const { index, portions } of parts) {
      const base = bases.get(index) ?? -1
      if (base < 0) throw new Error(`partition ${index}: error ${-base}`)
      for (const [i, portion] of portions.entries()) {
        portion.acknowledgedAt = now
        portion.baseOffset = base + i * this.#recordsPerPortion
      }
    }
  }

  #batchOf(portions: number): Buffer {
    let batch = this.#batches.get(portions)
    if (batch === undefined)
      this.#batches.set(portions, (batch = makeBatch(this.#load.recordBytes, portions * this.#recordsPerPortion)))
    return batch
  }
}

/** Records when a consumer receives the records of one leader, until its connection is closed. */
class Arrivals {
  /** By partition: the exclusive end offset of each response, and the time of its arrival. */
  readonly #ends = new Map<number, { readonly offset: number; readonly at: number }[]>()

  async follow(wire: Wire, topic: string, { partitions }: Leader): Promise<void> {
    for (const partition of partitions) this.#ends.set(partition, [])
    for (;;) {
      const wanted = partitions.map((partition) => ({
        partition,
        fetchOffset: this.endOf(partition),
        partitionMaxBytes: 1_048_576,
      }))
      const answer = await wire.request(fetch, 12, {
        maxWaitMs: 500,
        minBytes: 1,
        maxBytes: 52_428_800,
        topics: [{ topic, partitions: wanted }],
        forgottenTopicsData: [],
      })
      const at = performance.now()
      for (const { partitionIndex, records } of answer.responses[0]?.partitions ?? []) {
        const last = splitBatches(records ?? Buffer.alloc(0)).batches.at(-1)
        if (last !== undefined) this.#ends.get(partitionIndex)?.push({ offset: nextOffset(last), at })
      }
    }
  }

  endOf(partition: number): number {
    return this.#ends.get(partition)?.at(-1)?.offset ?? 0
  }

  /** Time at which the record at an offset arrived. */
  timeOf(partition: number, offset: number): number {
    const ends = this.#ends.get(partition) ?? []
    let [low, high] = [0, ends.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((ends[middle]?.offset ?? 0) > offset) high = middle
      else low = middle + 1
    }
    return ends[low]?.at ?? NaN
  }
}

/** Produces at a constant rate with acks=all while a consumer reads. */
export async function writeSteadily(target: Target, load: SteadyLoad, leaders: readonly Leader[]): Promise<Latencies> {
  const warmUpMs = load.warmUpSeconds * 1000
  const recordsPerPortion = Math.max(1, Math.round((load.recordsPerSecond * everyMs) / 1000))
  const wires = await Promise.all(leaders.flatMap(({ address }) => [connectTo(address), connectTo(address)]))
  const producers = leaders.map((_, i) => new SteadyProducer(wires[2 * i] as Wire, load, recordsPerPortion))
  const arrivals = new Arrivals()
  for (const [i, leader] of leaders.entries())
    arrivals.follow(wires[2 * i + 1] as Wire, load.topic, leader).catch(() => undefined)
  const byPartition = new Map(
    leaders.flatMap(({ partitions }, i) => partitions.map((partition) => [partition, producers[i]])),
  )
  const portions = Array.from(
    { length: Math.round((warmUpMs + load.seconds * 1000) / everyMs) },
    (_, number): Portion => {
      return { partition: number % load.partitions, dueAt: number * everyMs, acknowledgedAt: NaN, baseOffset: -1 }
    },
  )
  const begun = performance.now() + 50
  await new Promise<void>((resolve, reject) => {
    let next = 0
    const turn = (): void => {
      try {
        const now = performance.now() - begun
        for (let portion = portions[next]; portion !== undefined && portion.dueAt <= now; portion = portions[++next])
          byPartition.get(portion.partition)?.add(portion)
        for (const producer of producers) producer.send()
        if (next === portions.length && producers.every(({ isDone }) => isDone)) resolve()
        else if ((portions[next]?.dueAt ?? Infinity) - now > 1.5) setTimeout(turn, 1)
        else setImmediate(turn)
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)))
      }
    }
    turn()
  })
  const newest = new Map(portions.map(({ partition, baseOffset }) => [partition, baseOffset]))
  await until(`${target.name}: all acknowledged records have arrived`, () =>
    [...newest].every(([partition, offset]) => arrivals.endOf(partition) > offset),
  )
  for (const wire of wires) wire.close()
  const counted = portions.filter(({ dueAt }) => dueAt >= warmUpMs)
  const latencies = {
    acknowledged: counted.map(({ dueAt, acknowledgedAt }) => acknowledgedAt - begun - dueAt),
    consumed: counted.map(({ partition, baseOffset, dueAt }) => arrivals.timeOf(partition, baseOffset) - begun - dueAt),
  }
  if (latencies.consumed.some((value) => Number.isNaN(value))) throw new Error('a record never arrived')
  return latencies
}
