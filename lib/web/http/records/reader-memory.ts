/**
 * Reserves memory for each fetch of a reader, and holds it until the reader's HTTP client has received the records.
 *
 * A long poll holds its reservation while nothing happens, so long polls start only while half of the pool is free.
 * Otherwise, an idle reader polls at intervals.
 */
import type { FetchedRecords, FetchGate, FetchLimits } from '../../../client/consumer/fetch-gate.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { totalRecordCount } from '../../../common/record-batch.ts'
import { delay } from '../../../io/delay.ts'
import { MemoryAccount, type MemoryHolder, type MemoryPool } from '../../../io/memory-pool.ts'

/** The size of a fetch in a large pool. A single batch may have this size in any pool. */
const fetchBytes = 1 << 20
const smallFetchBytes = 64 << 10
/** Small records take many times their size, so a full fetch needs this much free memory. */
const plentyBytes = 48 << 20
/** A record is in memory as bytes, as JSON text and as objects. */
const copies = 2
const recordOverheadBytes = 400
const pollMs: Millis = 250

/** The memory of one reader. The caller must close it. */
export class ReaderMemory implements FetchGate {
  dropBuffer = (): void => undefined
  readonly #pool: MemoryPool
  readonly #clock: Clock
  /** The records that have been fetched but not delivered. */
  readonly #held: MemoryAccount
  /** The brokers whose last response was empty and immediate. */
  readonly #idle = new Set<NodeId>()
  #hasRecords = false
  /** A leader may move during a long wait, so the retry of a failed fetch does not wait that long again. */
  #hasFailed = false
  /** The fetch that is queued or in flight, unless it is a long poll. A reader has one place in the pool's queue. */
  #current: MemoryAccount | undefined
  /** The fetches that wait for that fetch, or for the delivery of its records. */
  readonly #blocked: (() => void)[] = []
  #largestBytes = fetchBytes
  #isClosed = false

  constructor(pool: MemoryPool, clock: Clock, client: MemoryHolder) {
    this.#pool = pool
    this.#clock = clock
    this.#held = new MemoryAccount(client)
  }

  async fetch<T extends FetchedRecords>(
    broker: NodeId,
    wanted: FetchLimits,
    send: (limits: FetchLimits) => Promise<T>,
  ): Promise<T> {
    const pool = this.#pool
    if (this.#idle.delete(broker)) await delay(this.#clock, pollMs)
    while (this.#hasRecords || this.#current !== undefined)
      await new Promise<void>((resolve) => this.#blocked.push(resolve))
    const account = (this.#current = new MemoryAccount(waitingForBroker))
    const reserve = (): void => pool.set(account, copies * this.#largestBytes)
    if (pool.hasRoom) reserve()
    else
      await new Promise<void>((resolve) =>
        pool.wait(account, () => resolve(reserve()), this.#hasFailed ? 'express' : 'normal'),
      )
    this.#hasFailed = true
    try {
      const freeBytes = pool.waitingCount > 0 ? 0 : pool.limitBytes - pool.usedBytes
      const maxWaitMs = 2 * freeBytes >= pool.limitBytes ? wanted.maxWaitMs : 0
      if (maxWaitMs > 0) this.#endTurn(account)
      const response = await send({ maxWaitMs, maxBytes: freeBytes >= plentyBytes ? fetchBytes : smallFetchBytes })
      const isEmpty = !this.#hold(response)
      this.#hasFailed =
        isEmpty && response.responses.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode !== 0))
      if (isEmpty && maxWaitMs === 0) this.#idle.add(broker)
      return response
    } finally {
      pool.set(account, 0)
      this.#endTurn(account)
    }
  }

  drained(): void {
    this.#pool.set(this.#held, 0)
    this.#hasRecords = false
    this.#endTurn(undefined)
  }

  #endTurn(account: MemoryAccount | undefined): void {
    if (this.#current !== account) return
    this.#current = undefined
    for (const resume of this.#blocked.splice(0)) resume()
  }

  /** Drops the records that are not delivered. They are fetched again when the reader asks for more. */
  discard(): void {
    this.dropBuffer()
    this.#pool.set(this.#held, 0)
  }

  close(): void {
    this.#isClosed = true
    this.drained()
  }

  /** Counts the records of a response, and returns whether it has records. */
  #hold({ responses }: FetchedRecords): boolean {
    let bytes = 0
    for (const { records } of responses.flatMap(({ partitions }) => partitions)) {
      if (records === null || this.#isClosed) continue
      bytes += copies * records.length + recordOverheadBytes * Math.max(0, totalRecordCount(records))
      this.#largestBytes = Math.max(this.#largestBytes, records.length)
    }
    if (bytes === 0) return false
    this.#hasRecords = true
    this.#pool.set(this.#held, this.#held.bytes + bytes)
    return true
  }
}

/** The holder of memory that only waits for brokers, whose requests have their own timeouts. */
export const waitingForBroker: MemoryHolder = { progress: () => undefined, evict: () => undefined }
