/**
 * Compares the coordinator's responses with kafka-transactions.txt, which was recorded from three nodes of Apache Kafka
 * 4.4.0. Each intended difference is listed here with its reason. Also tests the format of stored transactions.
 */
import { readFileSync } from 'node:fs'
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import type { TransactionResponse, TransactionRequest } from '../../../lib/node/coordinator/transactions/requests.ts'
import { createTransactionShard } from '../../../lib/node/coordinator/transactions/shard.ts'
import type {
  TransactionContext,
  TransactionResult,
  WriteMarkersEvent,
} from '../../../lib/node/coordinator/transactions/shard-types.ts'
import { decodeTransaction, encodeTransaction } from '../../../lib/node/broker/transactions/transaction-format.ts'
import { transactionStates } from '../../../lib/node/coordinator/transactions/transaction.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { ongoingTransaction } from './plain-requests.ts'
import { type Answer, cells, type Coordinator, type Identity, lastEpoch, read } from './transaction-table.ts'

const transactionalId = 'x'

/** The coordinator core, with a clock that advances only while a request is waiting. */
class CoreCoordinator implements Coordinator {
  readonly #shard = createTransactionShard()
  #nowMs = 0
  #token = 0
  #nextProducerId = 100
  #answer: TransactionResponse | undefined
  #markers: WriteMarkersEvent | undefined

  /** Starts from an existing producer id, if one is given. */
  constructor({ producerId, producerEpoch }: Identity) {
    if (producerId === -1) return
    const value = {
      ...ongoingTransaction,
      state: 'Empty',
      producerId,
      producerEpoch,
      partitions: [],
      startMs: -1,
    } as const
    this.#shard.replay({ transactionalId, value }, 0)
  }

  get #context(): TransactionContext {
    const checks = { idExpirationMs: 604_800_000, timeoutCheckMs: 10_000, expirationCheckMs: 3_600_000 }
    return { now: { wallMs: this.#nowMs, monotonicMs: this.#nowMs }, settings: { version: 2, ...checks } }
  }

  #take({ replies, events }: TransactionResult): void {
    for (const { token, answer: response } of replies) if (token === this.#token) this.#answer = response
    for (const event of events) if (event.kind === 'writeMarkers') this.#markers = event
  }

  #wait(ms: number): void {
    this.#nowMs += ms
    while ((this.#shard.nextDeadlineMs ?? Infinity) <= this.#nowMs) this.#take(this.#shard.tick(this.#context))
  }

  async #ask(request: TransactionRequest): Promise<Answer> {
    this.#answer = undefined
    this.#take(this.#shard.handle(request, undefined, ++this.#token, this.#context))
    if (this.#answer === undefined) this.#wait(1000)
    const response = this.#answer as TransactionResponse | undefined
    if (response === undefined) throw new Error('no answer')
    const { error, needsProducerId, missing = [], producerId, producerEpoch } = response
    if (needsProducerId === true)
      return this.#ask({ ...request, newProducerId: this.#nextProducerId++ } as TransactionRequest)
    return { error: missing.length > 0 ? 'TRANSACTION_ABORTABLE' : error, producerId, producerEpoch }
  }

  init(producer: Identity): Promise<Answer> {
    return this.#ask({ kind: 'initProducer', transactionalId, timeoutMs: 60_000, ...producer })
  }

  add(producer: Identity, version: number, topic: string): Promise<Answer> {
    const partitions = [{ topic, partitions: [0] }]
    return this.#ask({ kind: 'addPartitions', transactionalId, ...producer, version, partitions })
  }

  verify(producer: Identity, topic: string): Promise<Answer> {
    const partitions = [{ topic, partitions: [0] }]
    return this.#ask({ kind: 'verifyPartitions', transactionalId, ...producer, partitions })
  }

  end(producer: Identity, version: number, outcome: 'commit' | 'abort'): Promise<Answer> {
    return this.#ask({ kind: 'endTransaction', transactionalId, ...producer, version, outcome })
  }

  async completed(): Promise<void> {
    if (this.#markers === undefined) return
    const { producerId, producerEpoch, decidedMs } = this.#markers
    await this.#ask({ kind: 'markersWritten', transactionalId, producerId, producerEpoch, decidedMs })
  }
}

/** The intended differences, by cell name (`state: request identity`). Cells without an `answer` are not compared. */
const differences: readonly { readonly cells: RegExp; readonly answer?: string; readonly why: string }[] = [
  {
    cells: /^ongoing (.: init before|.*: init (next|old))$/,
    answer: 'PRODUCER_FENCED',
    why: 'In Kafka, a producer that is fenced can abort the transaction of its successor.',
  },
  {
    cells: /^(empty 2|(committed|aborted) 0) last: init (next|old)$/,
    answer: 'PRODUCER_FENCED',
    why: 'Kafka fails with UNKNOWN_SERVER_ERROR, because it has no epoch left.',
  },
  {
    cells: /^replaced . last: init (before|none)$/,
    answer: 'new/0',
    why: 'This request gets the new id. In Kafka, the preceding abort has already allocated it, so this is epoch 1.',
  },
  {
    cells: /^replaced . last: (?!init|(commit|abort) 2 current).* (current|old)$/,
    answer: 'PRODUCER_FENCED',
    why: 'Kafka has already switched to the new id, and reports an id mismatch. Clients treat both errors alike.',
  },
  {
    cells: /^(aborted (.|2 last): commit 2 before|replaced .( last)?: commit 2 current)$/,
    answer: 'PRODUCER_FENCED',
    why: 'Kafka 4.4.0 returns INVALID_TXN_STATE, which is fatal for Streams. Later versions match Samsa (KAFKA-20785).',
  },
  { cells: /^replaced . last: .* next$/, why: 'No producer has this epoch: it only fences the last one.' },
]

t.test("transaction coordinator responses match Kafka's, except for the documented differences", async (t) => {
  const kafka = read(readFileSync('test/node/coordinator/kafka-transactions.txt', 'utf8'))
  const [actual, expected]: Record<string, string | undefined>[] = [{}, {}]
  const used = new Set<unknown>()
  for (const cell of cells) {
    const [state, request, identity] = cell.name
    const name = `${state}: ${request} ${identity}`
    const difference = differences.find((candidate) => candidate.cells.test(name))
    if (difference !== undefined && difference.answer === undefined) continue
    const first = { producerId: cell.isLast ? 50 : -1, producerEpoch: lastEpoch }
    const response = await cell.ask(new CoreCoordinator(first), first)
    if (difference !== undefined && response !== kafka(cell)) used.add(difference)
    if (response === (difference?.answer ?? kafka(cell))) continue
    Object.assign(actual ?? {}, { [name]: response })
    Object.assign(expected ?? {}, { [name]: difference?.answer ?? kafka(cell) })
  }
  t.strictSame(actual, expected)
  for (const difference of differences) if (difference.answer !== undefined) t.ok(used.has(difference), difference.why)
})

t.test('a stored transaction keeps its fields, and the epoch before its end if it has version 2', async (t) => {
  const producers = [
    { previousProducerId: 7, producerEpoch: 0, lastProducerEpoch: -1 },
    { previousProducerId: 7, producerEpoch: 5, lastProducerEpoch: 4 },
    { previousProducerId: 6, producerEpoch: 0, lastProducerEpoch: 32_766 },
    { previousProducerId: 6, producerEpoch: 1, lastProducerEpoch: 0 },
  ]
  const choices = { state: transactionStates, version: [0, 1, 2], producer: producers }
  await checkCombinations(t, choices, ({ state, version, producer }) => {
    const partitions = state === 'Empty' ? [] : [{ topic: 'orders', partitions: [0, 3] }]
    const times = { timeoutMs: 100, startMs: 200, lastUpdateMs: 300 }
    const stored = { state, version, producerId: 7, nextProducerId: 8, partitions, ...times, ...producer }
    const { key, value } = encodeTransaction({ transactionalId: 'id', value: stored })
    const read = version === 2 && /Commit|Abort/.test(state) ? stored : { ...stored, lastProducerEpoch: -1 }
    deepStrictEqual(decodeTransaction(key, value), { kind: 'record', record: { transactionalId: 'id', value: read } })
    const ofUnknownState = encodeTransaction({ transactionalId: 'id', value: { ...stored, state: 'Unknown' } }).value
    for (const bytes of [value.subarray(0, -1), ofUnknownState])
      deepStrictEqual(decodeTransaction(key, bytes).kind, 'damaged')
  })
  t.strictSame(decodeTransaction(null, null), { kind: 'damaged', why: 'no key' })
  t.strictSame(decodeTransaction(Buffer.of(0, 1), null), { kind: 'other', type: 1 })
})
