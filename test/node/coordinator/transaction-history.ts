/**
 * A random history of one transactional id. Producers write and end transactions, are replaced, and retry requests that
 * got no response. Coordinators reload, or crash and lose uncommitted records. Partitions get new leaders, and marker
 * messages are lost or delayed. The coordinator, the marker sender and the producer states are the production code.
 */
import { setImmediate } from 'node:timers/promises'
import { MarkerSender, type PendingMarkers } from '../../../lib/node/broker/transactions/marker-sender.ts'
import { MessageOrder } from '../../../lib/node/broker/transactions/message-order.ts'
import type { MarkerPartition, Markers } from '../../../lib/node/broker/transactions/types.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { ErrorName } from '../../../lib/common/errors.ts'
import { partitionKey } from '../../../lib/common/ids.ts'
import type { TransactionResponse, TransactionRequest } from '../../../lib/node/coordinator/transactions/requests.ts'
import { createTransactionShard } from '../../../lib/node/coordinator/transactions/shard.ts'
import type { TransactionResult, WriteMarkersEvent } from '../../../lib/node/coordinator/transactions/shard-types.ts'
import type { TransactionRecord } from '../../../lib/node/coordinator/transactions/transaction.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { imageWith, type Leadership, quietLogger, TransactionPartition, type Written } from './transaction-partition.ts'

const partitionCount = 3
const nodeCount = 3
const neverMs = 1_000_000_000
const topicId = 'topic'

/** Markers in flight to a node. */
interface Message {
  /** Messages of one connection arrive in order. */
  readonly connection: string
  readonly nodeId: number
  /** The sending node; each new coordinator runs on a different one. */
  readonly sender: number
  readonly number: number
  readonly markers: readonly Markers[]
  readonly resolve: (errors: readonly ErrorName[]) => void
  readonly reject: (error: Error) => void
}

/** A pending report to a coordinator that markers are written. */
interface Report {
  readonly coordinator: number
  readonly request: TransactionRequest
  readonly done: () => void
}

interface Producer {
  producerId: number
  producerEpoch: number
  transaction: Written
  request: TransactionRequest | undefined
  /** The shard that received the request. The request is resent to the next shard. */
  asked: number
  /** True if another producer has requested the id, or a transaction has timed out. */
  mayBeFenced: boolean
  isFenced: boolean
}

/** One history, whose clients use the given transaction version. */
class TransactionHistory {
  readonly transactions: Written[] = []
  readonly #random: Seeded
  readonly #version: 0 | 2
  #shard = createTransactionShard()
  /** The number of shards so far. A reload creates a new shard without a new coordinator. */
  #shards = 1
  #coordinator = 1
  #now = 0
  #timers: { readonly at: number; readonly run: () => void }[] = []
  #token = 0
  /** Callbacks for responses, which may arrive much later. */
  readonly #asked = new Map<number, (response: TransactionResponse) => void>()
  #ids = 100
  readonly #log: TransactionRecord[] = []
  #committed = 0
  /** Callbacks that run when the log is committed up to `end`. */
  #held: { readonly end: number; readonly run: () => void }[] = []
  readonly #sender: MarkerSender
  #messages: Message[] = []
  /** Messages sent over lost connections, and retried reports. They arrive much later, or never. */
  #late: (() => void)[] = []
  #sent = 0
  #reports: Report[] = []
  readonly #order = Array.from({ length: nodeCount }, () => new MessageOrder())
  readonly #leaders = Array.from({ length: partitionCount }, (_, leader): Leadership => ({ leader, leaderEpoch: 0 }))
  readonly #partitions = Array.from({ length: partitionCount }, () => new TransactionPartition())
  #producer: Producer
  /** A producer that was replaced and may not know it. */
  #zombie: Producer | undefined

  constructor(random: Seeded, version: 0 | 2) {
    this.#random = random
    this.#version = version
    this.#sender = new MarkerSender({
      clock: {
        now: () => this.#now,
        monotonic: () => this.#now,
        after: (ms, run) => {
          const timer = { at: this.#now + ms, run }
          this.#timers.push(timer)
          return { cancel: () => void (this.#timers = this.#timers.filter((active) => active !== timer)) }
        },
      },
      logger: quietLogger,
      image: () => imageWith(topicId, this.#leaders),
      write: (nodeId, markers) =>
        new Promise((resolve, reject) => {
          const sender = this.#coordinator
          const connection = `${sender}-${nodeId}`
          this.#messages.push({ connection, nodeId, sender, number: this.#sent++, markers, resolve, reject })
        }),
    })
    this.#producer = this.#start()
  }

  #start(): Producer {
    const request: TransactionRequest = {
      kind: 'initProducer',
      transactionalId: 'x',
      timeoutMs: 20_000,
      producerId: -1,
      producerEpoch: -1,
    }
    const transaction = this.#begin()
    // Other producers' requests that are in flight may be handled after this one.
    const mayBeFenced = this.#all.some((other) => other.request?.kind === 'initProducer')
    return { producerId: -1, producerEpoch: -1, transaction, request, asked: 0, mayBeFenced, isFenced: false }
  }

  get #all(): readonly Producer[] {
    return [this.#producer, this.#zombie].filter((producer) => producer !== undefined)
  }

  #begin(): Written {
    const transaction: Written = { ended: new Map(), told: undefined }
    this.transactions.push(transaction)
    return transaction
  }

  async step(): Promise<void> {
    const dice = this.#random.below(100)
    const anyOffset = this.#committed + this.#random.below(this.#log.length - this.#committed + 1)
    if (dice < 40) this.#act(this.#producer)
    else if (dice < 43 && this.#zombie !== undefined) this.#act(this.#zombie)
    else if (dice < 65) this.#commit(this.#random.below(3) > 0 ? this.#log.length : anyOffset)
    else if (dice < 86) this.#deliver(this.#random.below(8) > 0)
    else if (dice < 88) this.#cut()
    else if (dice < 90) this.#late.splice(this.#random.below(this.#late.length), 1)[0]?.()
    else if (dice < 91) this.#load(anyOffset, true)
    else if (dice < 92) this.#load(this.#log.length, false)
    else if (dice < 93) [this.#zombie, this.#producer] = [this.#producer, this.#start()]
    else this.#pass(this.#random.pick([10, 10, 100, 100, 1000, 12_000]))
    await setImmediate()
  }

  /** Delivers all messages, and lets a new producer end the last transaction. */
  async settle(): Promise<void> {
    this.#producer = this.#start()
    for (let i = 0; i < 300 && (this.#producer.request !== undefined || this.#messages.length > 0); i++) {
      if (this.#producer.request !== undefined) this.#act(this.#producer)
      this.#commit(this.#log.length)
      this.#deliver(true)
      this.#pass(10)
      await setImmediate()
    }
    assert(this.#producer.request === undefined && !this.#producer.isFenced, 'a new producer can start')
  }

  #act(producer: Producer): void {
    const { producerId, producerEpoch, transaction, request } = producer
    if (producer.isFenced) return producer === this.#producer ? void (this.#producer = this.#start()) : undefined
    if (request !== undefined) return producer.asked === this.#shards ? undefined : this.#ask(producer, request)
    const identity = { transactionalId: 'x', producerId, producerEpoch, version: this.#version }
    if (this.#random.below(3) > 0) {
      const partition = this.#random.below(partitionCount)
      producer.request = { kind: 'addPartitions', ...identity, partitions: [{ topic: 't', partitions: [partition] }] }
    } else if (transaction.ended.size > 0)
      producer.request = { kind: 'endTransaction', ...identity, outcome: this.#random.pick(['commit', 'abort']) }
    // The client cannot know whether a batch without a response has started the transaction.
    else if (this.#version === 2) producer.request = { kind: 'endTransaction', ...identity, outcome: 'abort' }
  }

  #ask(producer: Producer, request: TransactionRequest): void {
    producer.asked = this.#shards
    if (request.kind === 'initProducer') for (const other of this.#all) other.mayBeFenced ||= other !== producer
    this.#handle(request, (response) => {
      if (producer.request !== request) return
      producer.asked = 0
      if (response.needsProducerId === true && request.kind === 'initProducer')
        return void (producer.request = { ...request, newProducerId: this.#ids++ })
      if (response.error === 'CONCURRENT_TRANSACTIONS') return
      producer.request = undefined
      if (response.error !== 'NONE') {
        assert(producer.mayBeFenced, `${request.kind} of the only producer failed: ${response.error}`)
        return void (producer.isFenced = true)
      }
      this.#answered(producer, request, response)
    })
  }

  #handle(request: TransactionRequest, answered: (response: TransactionResponse) => void): void {
    const token = ++this.#token
    this.#asked.set(token, answered)
    this.#take(this.#shard.handle(request, undefined, token, this.#context))
  }

  #answered(producer: Producer, request: TransactionRequest, response: TransactionResponse): void {
    if (request.kind === 'addPartitions') {
      const index = request.partitions[0]?.partitions[0] ?? 0
      this.#partitions[index]?.write(producer.producerId, producer.producerEpoch, producer.transaction)
      if (!producer.transaction.ended.has(index)) producer.transaction.ended.set(index, undefined)
      return
    }
    if (request.kind === 'endTransaction') {
      producer.transaction.told = request.outcome
      producer.transaction = this.#begin()
    }
    if (response.producerId === -1) return
    assert(response.producerEpoch >= producer.producerEpoch, 'epochs never decrease')
    producer.producerId = response.producerId
    producer.producerEpoch = response.producerEpoch
  }

  get #context() {
    const checks = { idExpirationMs: 604_800_000, timeoutCheckMs: 10_000, expirationCheckMs: 3_600_000 }
    return { now: { wallMs: this.#now, monotonicMs: this.#now }, settings: { version: this.#version, ...checks } }
  }

  #take(result: TransactionResult): void {
    this.#log.push(...result.records)
    const end = this.#log.length
    for (const { token, answer: response, when } of result.replies)
      this.#held.push({ end: when === 'now' ? 0 : end, run: () => this.#asked.get(token)?.(response) })
    for (const event of result.events)
      if (event.kind === 'writeMarkers') this.#held.push({ end, run: () => this.#sendMarkers(event) })
      else for (const producer of this.#all) producer.mayBeFenced = true
    this.#commit(this.#committed)
  }

  #commit(end: number): void {
    this.#committed = end
    const due = this.#held.filter((action) => action.end <= end)
    this.#held = this.#held.filter((action) => action.end > end)
    for (const { run } of due) run()
  }

  #sendMarkers({ kind: _, version: transactionVersion, partitions: named, ...event }: WriteMarkersEvent): void {
    const coordinator = this.#coordinator
    const { transactionalId, producerId, producerEpoch, decidedMs } = event
    const partitions = named.flatMap((topic) => topic.partitions.map((partition) => ({ topicId, partition })))
    const pending: PendingMarkers = {
      ...event,
      coordinatorEpoch: coordinator,
      transactionVersion,
      partitions: new Map(partitions.map((topicPartition) => [partitionKey(topicPartition), topicPartition])),
      isCurrent: () => coordinator === this.#coordinator,
      written: () =>
        new Promise((resolve) => {
          const request = { kind: 'markersWritten', transactionalId, producerId, producerEpoch, decidedMs } as const
          this.#report({ coordinator, request, done: resolve })
        }),
    }
    this.#sender.send(pending)
  }

  /** Sends a report, which is retried after a reload. */
  #report(report: Report): void {
    if (report.coordinator !== this.#coordinator) return report.done()
    this.#reports.push(report)
    if (this.#random.below(4) === 0)
      this.#late.push(() => report.coordinator === this.#coordinator && this.#handle(report.request, () => undefined))
    this.#handle(report.request, () => {
      this.#reports = this.#reports.filter((pending) => pending !== report)
      report.done()
    })
  }

  /** Delivers a message, and perhaps loses its response. */
  #deliver(isAnswered: boolean): void {
    if (this.#messages.length === 0) return
    const { connection } = this.#random.pick(this.#messages)
    const message = this.#messages.find((queued) => queued.connection === connection)
    assert(message !== undefined, 'the connection has a message')
    this.#messages = this.#messages.filter((queued) => queued !== message)
    this.#arrive(message, isAnswered)
  }

  #arrive({ nodeId, sender, number, markers, resolve, reject }: Message, isAnswered: boolean): void {
    const isNext = this.#order[nodeId]?.accepts({ sender, startedMs: 0, number }) === true
    const errors = isNext
      ? markers.flatMap((marker) => marker.partitions.map((partition) => this.#end(marker, partition, nodeId)))
      : []
    if (isAnswered && isNext) resolve(errors)
    else reject(new Error('no answer'))
  }

  /** Emulates `writeMarkers` on a node that knows the partition leaders. */
  #end(markers: Markers, { partition, leaderEpoch = -1 }: MarkerPartition, nodeId: number): ErrorName {
    const current = this.#leaders[partition]
    const isMeant = leaderEpoch === -1 || leaderEpoch === current?.leaderEpoch
    if (current?.leader !== nodeId || !isMeant) return 'NOT_LEADER_OR_FOLLOWER'
    return this.#partitions[partition]?.end(markers, partition) ?? 'NONE'
  }

  /** Makes a node the leader of a message's partitions, with all their records. */
  #elect(leader: number, { markers }: Message): void {
    for (const { partition } of markers.flatMap(({ partitions }) => partitions))
      this.#leaders[partition] = { leader, leaderEpoch: (this.#leaders[partition]?.leaderEpoch ?? 0) + 1 }
    this.#sender.metadataChanged()
  }

  /**
   * Drops a connection, although messages already sent over it may still arrive. If the node is unresponsive, other
   * nodes take over its partitions.
   */
  #cut(): void {
    if (this.#messages.length === 0) return
    const { connection } = this.#random.pick(this.#messages)
    const lost = this.#messages.filter((queued) => queued.connection === connection)
    this.#messages = this.#messages.filter((queued) => queued.connection !== connection)
    for (const message of lost) {
      const hangs = this.#random.below(2) === 0
      // An unresponsive node may also keep its connections open.
      if (!hangs || this.#random.below(2) === 0) message.reject(new Error('connection lost'))
      if (hangs) this.#elect(this.#random.below(nodeCount), message)
      this.#late.push(() => {
        if (hangs) this.#elect(message.nodeId, message)
        this.#arrive(message, this.#random.below(2) === 0)
      })
    }
  }

  /** Loads a new shard with the records below `end`. A new coordinator has at least the committed records. */
  #load(end: number, isNewCoordinator: boolean): void {
    if (isNewCoordinator) this.#coordinator++
    this.#shards++
    this.#log.length = end
    this.#held = []
    this.#asked.clear()
    this.#shard = createTransactionShard()
    this.#log.forEach((record, offset) => this.#shard.replay(record, offset))
    this.#take(this.#shard.loaded(this.#context))
    for (const report of this.#reports.splice(0)) this.#report(report)
  }

  #pass(ms: number): void {
    this.#now += ms
    const due = this.#timers.filter(({ at }) => at <= this.#now)
    this.#timers = this.#timers.filter(({ at }) => at > this.#now)
    for (const { run } of due) run()
    while ((this.#shard.nextDeadlineMs ?? neverMs) <= this.#now) this.#take(this.#shard.tick(this.#context))
  }
}

/** Runs the history of a seed, and returns how many transactions ended. Throws if one did not end atomically. */
export async function runTransactionHistory(seed: number, steps = 600): Promise<number> {
  const history = new TransactionHistory(seeded(seed), seed % 2 === 0 ? 0 : 2)
  for (let step = 0; step < steps; step++) await history.step()
  await history.settle()
  for (const { ended, told } of history.transactions) {
    const outcomes = new Set(ended.values())
    const isWhole = outcomes.size <= 1 && !outcomes.has(undefined)
    const isAsTold = told === undefined || outcomes.size === 0 || outcomes.has(told)
    assert(isWhole && isAsTold, `told ${told}, ended ${JSON.stringify([...ended])}`)
  }
  return history.transactions.filter(({ told }) => told !== undefined).length
}
