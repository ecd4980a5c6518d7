/** The calls that one library makes during a schedule, and their errors and durations. */
import { setTimeout as sleep } from 'node:timers/promises'
import { assignments } from '../../bench/partial-faults/topics.ts'
import { until } from '../../support/waiting.ts'
import { Ledger, partitionCount } from './ledger.ts'
import type { Library } from './library.ts'
import type { Call } from './table.ts'

/** The bootstrap addresses: the node that most faults hit, and all nodes with that one first. */
export interface Addresses {
  readonly one: string
  readonly three: string
}

const intervalMs = 500
const newClientIntervalMs = 4000
const partitions = Array.from({ length: partitionCount }, (_, partition) => partition)

export class Application {
  readonly ledger = new Ledger()
  readonly calls: Call[] = []
  readonly #library: Library
  /** The name of the library, and of its topic for plain records. */
  readonly #name: string
  readonly #addresses: Addresses
  /** For each partition, the end of the acknowledged records. */
  readonly #ends = partitions.map(() => 0)
  readonly #work: Promise<unknown>[] = []
  #phase: 'starting' | 'measuring' | 'stopping' | 'stopped' = 'starting'
  #lanes: readonly (readonly [name: string, call: () => Promise<unknown>])[] = []
  #count = 0
  #restarts = 0

  constructor(name: string, library: Library, addresses: Addresses) {
    this.#name = name
    this.#library = library
    this.#addresses = addresses
  }

  /** Starts the running clients, and resolves once each has succeeded. */
  async start(): Promise<void> {
    const { one, three } = this.#addresses
    const lanes = [
      ...partitions.map((partition) => ['write', () => this.#write('writer', three, partition)] as const),
      ['transact', () => this.#transactOrRestart()],
      ['end offset', () => this.#end(partitions[this.#count++ % partitionCount])],
      ['describe', () => this.#describe('describer', one)],
      ['create', () => this.#library.call('create', 'creator', one, this.#unique())],
    ] as const
    void this.#consume()
    const succeeds = (name: string, call: () => Promise<unknown>) =>
      until(
        `${this.#name}: ${name}`,
        () =>
          call().then(
            () => true,
            () => false,
          ),
        180_000,
      )
    for (const client of ['zombie', 'successor']) await succeeds(client, () => this.#transact(client, 'fenced'))
    await Promise.all(lanes.map(([name, call]) => succeeds(name, call)))
    await until(`${this.#name}: consume`, () => this.ledger.consumed.size > 0, 180_000)
    this.#lanes = lanes
  }

  /** Repeats the calls, and keeps starting new clients. With `reads`, the new clients do not write. */
  measure(newClients: 'reads' | 'all'): void {
    this.#phase = 'measuring'
    for (const [name, call] of this.#lanes)
      this.#repeat(name === 'create' ? 2 * intervalMs : intervalMs, () => this.#timed('running', name, call))
    this.#repeat(newClientIntervalMs, async () => {
      for (const [count, bootstrap] of Object.entries(this.#addresses)) {
        this.#once(`describe, ${count}`, (client) => this.#describe(client, bootstrap))
        if (newClients === 'all')
          this.#once(`write, ${count}`, (client) => this.#write(client, bootstrap, this.#count % partitionCount))
      }
    })
  }

  /** Waits for the calls in flight, and for the consumer. Then a fenced producer tries to commit. */
  async stop(): Promise<void> {
    this.#phase = 'stopping'
    await Promise.all(this.#work)
    const { acknowledged, consumed, wrong } = this.ledger
    // The ledger reports the records that are still missing after this wait.
    await until('the consumer', () => acknowledged.every((value) => consumed.has(value)), 90_000).catch(String)
    this.#phase = 'stopped'
    for (let attempt = 0; attempt < 2 && this.#library.crashes === 0; attempt++)
      await Promise.race([
        this.#transact('zombie', 'fenced').then(() => wrong.push('a fenced producer has committed'), String),
        sleep(5000),
      ])
  }

  #repeat(everyMs: number, step: () => Promise<unknown>): void {
    const loop = async (): Promise<void> => {
      while (this.#phase === 'measuring') await Promise.all([step(), sleep(everyMs)])
    }
    this.#work.push(loop())
  }

  #once(name: string, call: (client: string) => Promise<unknown>): void {
    const client = this.#unique()
    this.#work.push(this.#timed('new', name, () => call(client)).then(() => this.#close(client)))
  }

  #close(client: string): void {
    this.#library.call('close', client, '-').catch(String)
  }

  async #timed(clients: Call['clients'], name: string, call: () => Promise<unknown>): Promise<void> {
    const startedAt = performance.now()
    const ended = call().then(
      () => undefined,
      ({ message }) => message,
    )
    const error = await Promise.race([ended, sleep(130_000, 'no result after 130 s')])
    this.calls.push({ clients, name: `${this.#name} ${name}`, durationMs: performance.now() - startedAt, error })
  }

  #unique(): string {
    return `${this.#name}-${this.#count++}`
  }

  async #write(client: string, bootstrap: string, partition: number): Promise<void> {
    const value = this.#unique()
    const offset = Number(await this.#library.call('write', client, bootstrap, this.#name, partition, value))
    this.ledger.acknowledged.push(value)
    if (offset >= this.#ends[partition]) this.#ends[partition] = offset + 1
  }

  async #transact(client: string, id: string): Promise<void> {
    const [value, topic] = [this.#unique(), `${this.#name}-transactions`]
    this.ledger.transactions.set(value, 'unknown')
    const result = await this.#library.call('transact', client, this.#addresses.three, topic, `${topic}-${id}`, value)
    this.ledger.transactions.set(value, result === 'committed' ? result : 'aborted')
    if (result !== 'committed') throw new Error(result)
  }

  /** Replaces the producer after a fatal error, as a restart of the application would. */
  #transactOrRestart(): Promise<void> {
    return this.#transact(`transactions-${this.#restarts}`, 'running').catch((error) => {
      if (!error.message.startsWith('aborted')) this.#close(`transactions-${this.#restarts++}`)
      throw error
    })
  }

  async #consume(): Promise<void> {
    while (this.#phase !== 'stopped') {
      const startedAt = performance.now()
      try {
        const values = await this.#library.call('consume', 'consumer', this.#addresses.one, this.#name)
        for (const value of values.split(',').filter(Boolean)) this.ledger.consumed.add(value)
      } catch ({ message: error }) {
        const call = {
          clients: 'running',
          name: `${this.#name} consume`,
          durationMs: performance.now() - startedAt,
          error,
        }
        if (this.#phase !== 'starting') this.calls.push(call)
        await sleep(intervalMs)
      }
    }
  }

  async #end(partition: number): Promise<void> {
    const known = this.#ends[partition]
    const end = Number(await this.#library.call('end', 'offsets', this.#addresses.one, this.#name, partition))
    if (end < known) this.ledger.wrong.push(`the end offset ${end} is below the acknowledged end ${known}`)
  }

  async #describe(client: string, bootstrap: string): Promise<void> {
    const count = Number(await this.#library.call('describe', client, bootstrap, this.#name))
    if (count !== assignments.length) this.ledger.wrong.push(`the topic was described with ${count} partitions`)
  }
}
