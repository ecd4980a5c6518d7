/** Runs the commands in test/node/coordinator/transaction-scripts. The README.md in that folder describes them. */
import type { NamedPartitions } from '../../../lib/common/ids.ts'
import { decodeTransaction, encodeTransaction } from '../../../lib/node/broker/transactions/transaction-format.ts'
import type { RecordBytes } from '../../../lib/node/broker/shards/record-format.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { Token } from '../../../lib/node/coordinator/shard.ts'
import type { TransactionResponse, TransactionRequest } from '../../../lib/node/coordinator/transactions/requests.ts'
import { createTransactionShard } from '../../../lib/node/coordinator/transactions/shard.ts'
import type {
  TransactionContext,
  TransactionResult,
  TransactionShard,
  WriteMarkersEvent,
} from '../../../lib/node/coordinator/transactions/shard-types.ts'
import type { TransactionRecord } from '../../../lib/node/coordinator/transactions/transaction.ts'
import { plainTransactions } from '../broker/fixture.ts'

/** Formats partitions as `t:0,1 u:0`. */
function textOf(partitions: readonly NamedPartitions[]): string {
  return partitions.map(({ topic, partitions: indexes }) => `${topic}:${indexes.join(',')}`).join(' ')
}

function partitionsOf(words: readonly string[]): NamedPartitions[] {
  return words
    .filter((word) => word.includes(':'))
    .map((word) => {
      const [topic = '', indexes = ''] = word.split(':')
      return { topic, partitions: indexes.split(',').map(Number) }
    })
}

/** One shard with a simulated clock. */
export class TransactionScript {
  #settings = plainTransactions
  #shard: TransactionShard = createTransactionShard()
  #now = 0
  #tokens = 0
  #producerIds = 1000
  readonly #asked = new Map<Token, { readonly name: string; readonly request: TransactionRequest }>()
  /** The id and epoch in each producer's last response. */
  readonly #producers = new Map<string, { readonly producerId: number; readonly producerEpoch: number }>()
  readonly #log: RecordBytes[] = []
  #markers: WriteMarkersEvent[] = []
  /** The markers that the last `written` command completed. */
  #lastWritten: readonly WriteMarkersEvent[] = []
  #output: string[] = []

  get #context(): TransactionContext {
    return { now: { wallMs: this.#now, monotonicMs: this.#now }, settings: this.#settings }
  }

  run(command: string): readonly string[] {
    this.#output = []
    const [verb = '', ...words] = command.split(' ')
    this.#do(verb, words)
    return this.#output
  }

  #do(verb: string, words: readonly string[]): void {
    switch (verb) {
      case 'init':
      case 'add':
      case 'verify':
      case 'end':
      case 'describe':
        return this.#ask(words[0] ?? '', this.#requestOf(verb, words))
      case 'written':
        if (words[0] !== 'again') this.#lastWritten = this.#markers.splice(0)
        return this.#written(this.#lastWritten)
      case 'list':
        for (const { transactionalId, state, producerId } of this.#shard.list())
          this.#print(`${transactionalId} ${state} ${producerId}`)
        return
      case 'wait':
        return this.#wait(Number(words[0]))
      case 'epoch':
        return this.#setEpoch(Number(words[0]))
      case 'reload':
        if (words[0] === 'inherited') this.#inheritedEnd = this.#log.length -= Number(words[1] ?? 0)
        return this.#reload()
      case 'set': {
        const [name = '', value = ''] = (words[0] ?? '').split('=')
        this.#settings = { ...this.#settings, [name]: Number(value) }
        return
      }
      default:
        throw new Error(`unknown command: ${verb}`)
    }
  }

  #requestOf(verb: 'init' | 'add' | 'verify' | 'end' | 'describe', words: readonly string[]): TransactionRequest {
    const options = new Map(
      words.filter((word) => word.includes('=')).map((word) => word.split('=') as [string, string]),
    )
    const number = (name: string, other: number): number => Number(options.get(name) ?? other)
    const identity = this.#producers.get(words[0] ?? '')
    const transactionalId = options.get('id') ?? 'x'
    const producer = {
      transactionalId,
      producerId: number('pid', identity?.producerId ?? -1),
      producerEpoch: number('epoch', identity?.producerEpoch ?? -1),
    }
    const version = number('version', this.#settings.version >= 2 ? 2 : 0)
    const partitions = partitionsOf(words)
    switch (verb) {
      case 'init': {
        // A new process knows neither id nor epoch.
        const named = words.includes('again') || options.has('pid') ? producer : { producerId: -1, producerEpoch: -1 }
        return { kind: 'initProducer', transactionalId, ...named, timeoutMs: number('timeout', 60_000) }
      }
      case 'add':
        return { kind: 'addPartitions', ...producer, partitions, version }
      case 'verify':
        return { kind: 'verifyPartitions', ...producer, partitions }
      case 'end':
        return { kind: 'endTransaction', ...producer, outcome: words.includes('abort') ? 'abort' : 'commit', version }
      case 'describe':
        return { kind: 'describeTransaction', transactionalId }
    }
  }

  #ask(name: string, request: TransactionRequest): void {
    const token = ++this.#tokens
    this.#asked.set(token, { name, request })
    this.#take(this.#shard.handle(request, undefined, token, this.#context))
  }

  #take(result: TransactionResult): void {
    for (const record of result.records) {
      this.#log.push(encodeTransaction(record))
      this.#print(`log: ${describe(record)}`)
    }
    for (const event of result.events) {
      if (event.kind === 'timedOut') this.#print(`${event.transactionalId} timed out`)
      else {
        this.#markers.push(event)
        const { outcome, producerId, producerEpoch, partitions } = event
        this.#print(`markers: ${outcome} ${producerId}/${producerEpoch} ${textOf(partitions)}`)
      }
    }
    for (const { token, answer: response } of result.replies) this.#answered(token, response)
  }

  #answered(token: Token, response: TransactionResponse): void {
    const asked = this.#asked.get(token)
    if (!this.#asked.delete(token) || asked === undefined) return
    const { name, request } = asked
    if (response.needsProducerId === true) {
      assert(request.kind === 'initProducer' || request.kind === 'endTransaction', 'only these get producer ids')
      return this.#ask(name, { ...request, newProducerId: this.#producerIds++ })
    }
    const { error, producerId, producerEpoch, missing, described } = response
    if (producerId !== -1 && described === undefined) this.#producers.set(name, { producerId, producerEpoch })
    const more = [
      ...(producerId === -1 ? [] : [`${producerId}/${producerEpoch}`]),
      ...(missing === undefined || missing.length === 0 ? [] : [`not ${textOf(missing)}`]),
      ...(described === undefined
        ? []
        : [
            `${described.state} start=${described.startMs} timeout=${described.timeoutMs}`,
            textOf(described.partitions),
          ]),
    ]
    this.#print([name, request.kind, error, ...more].filter((word) => word !== '').join(' '))
  }

  /** Reports to the shard that all markers are written. */
  #written(markers: readonly WriteMarkersEvent[]): void {
    for (const { transactionalId, producerId, producerEpoch, decidedMs } of markers)
      this.#take(
        this.#shard.handle(
          { kind: 'markersWritten', transactionalId, producerId, producerEpoch, decidedMs },
          undefined,
          ++this.#tokens,
          this.#context,
        ),
      )
  }

  #wait(ms: number): void {
    const end = this.#now + ms
    for (let next = this.#shard.nextDeadlineMs; next !== undefined && next <= end; next = this.#shard.nextDeadlineMs) {
      this.#now = Math.max(this.#now, next)
      this.#take(this.#shard.tick(this.#context))
    }
    this.#now = end
  }

  /** Sets the producer's epoch, as if it had used all earlier ones. */
  #setEpoch(producerEpoch: number): void {
    const last = this.#log.at(-1)
    const read = decodeTransaction(last?.key ?? null, last?.value ?? null)
    assert(read.kind === 'record' && read.record.value !== null, 'there is a producer')
    this.#log.push(encodeTransaction({ ...read.record, value: { ...read.record.value, producerEpoch } }))
    for (const [name, producer] of this.#producers) this.#producers.set(name, { ...producer, producerEpoch })
    this.#reload()
  }

  /** The end of the records that have survived the last loss. */
  #inheritedEnd = -1

  #reload(): void {
    this.#shard = createTransactionShard()
    if (this.#inheritedEnd >= 0) this.#shard.markPossibleLoss()
    this.#markers = []
    this.#asked.clear()
    this.#log.forEach(({ key, value }, offset) => {
      const read = decodeTransaction(key, value)
      assert(read.kind === 'record', 'records can be read again')
      this.#shard.replay(read.record, offset, -1, offset < this.#inheritedEnd ? 0 : undefined)
    })
    this.#take(this.#shard.loaded(this.#context))
  }

  #print(line: string): void {
    this.#output.push(`${this.#now} ${line}`)
  }
}

function describe({ transactionalId, value }: TransactionRecord): string {
  if (value === null) return `${transactionalId} deleted`
  const { state, producerId, producerEpoch, partitions, nextProducerId } = value
  const next = nextProducerId === -1 ? '' : ` next=${nextProducerId}`
  return `${transactionalId} ${state} ${producerId}/${producerEpoch}${next} ${textOf(partitions)}`.trimEnd()
}
