/**
 * A table of coordinator responses for every combination of state, request, and producer id and epoch. The same steps
 * run against the coordinator's core and against a real cluster (kafka-transactions.fixture.ts).
 */
import type { ErrorName } from '../../../lib/common/errors.ts'
import { maxEpoch } from '../../../lib/node/coordinator/transactions/transaction.ts'

/** A producer's id and epoch. */
export interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

/** A response. Only some responses include an identity. */
export interface Answer extends Partial<Identity> {
  readonly error: ErrorName
}

/** Markers for the `stuck` partition cannot be written. */
export type Topic = 'ready' | 'stuck'
type Outcome = 'commit' | 'abort'

/** A coordinator with one transactional id. */
export interface Coordinator {
  init(producer: Identity): Promise<Answer>
  /** In this file, `version` is always the transaction version. */
  add(producer: Identity, version: number, topic: Topic): Promise<Answer>
  verify(producer: Identity, topic: Topic): Promise<Answer>
  end(producer: Identity, version: number, outcome: Outcome): Promise<Answer>
  /** Resolves once the last transaction is complete. */
  completed(): Promise<void>
}

const nobody: Identity = { producerId: -1, producerEpoch: -1 }

/** A producer that takes a transactional id through some steps. */
class Producer {
  readonly #coordinator: Coordinator
  current: Identity = nobody
  /** The producer's identity before the last response. */
  before: Identity = nobody

  constructor(coordinator: Coordinator, current: Identity) {
    this.#coordinator = coordinator
    this.current = current
  }

  #take({ error, producerId = -1, producerEpoch = -1 }: Answer): void {
    if (error !== 'NONE') throw new Error(error)
    if (producerId === -1) return
    this.before = this.current
    this.current = { producerId, producerEpoch }
  }

  async init(identity: Identity = nobody): Promise<void> {
    this.#take(await this.#coordinator.init(identity))
  }

  async add(version: number, topic: Topic): Promise<void> {
    this.#take(await this.#coordinator.add(this.current, version, topic))
  }

  async end(version: number, outcome: Outcome, topic: Topic): Promise<void> {
    await this.add(version, topic)
    this.#take(await this.#coordinator.end(this.current, version, outcome))
    if (topic === 'ready') await this.#coordinator.completed()
  }

  /** Initializes the transactional id from another process, which does not retry after the first response. */
  async replace(version: number, topic: Topic): Promise<void> {
    await this.add(version, topic)
    const { error } = await this.#coordinator.init(nobody)
    if (error !== 'CONCURRENT_TRANSACTIONS') throw new Error(error)
    if (topic === 'ready') await this.#coordinator.completed()
  }
}

type Steps = (producer: Producer, version: number) => Promise<void>

/**
 * The steps that lead to each state, for a producer whose id is new or whose epochs are exhausted. The coordinator ends
 * a transaction in the same way for a new producer as after a timeout.
 */
const states: Readonly<Record<string, Steps>> = {
  empty: async () => undefined,
  continued: (p) => p.init(p.current),
  ongoing: (p, version) => p.add(version, 'ready'),
  committing: (p, version) => p.end(version, 'commit', 'stuck'),
  aborting: (p, version) => p.end(version, 'abort', 'stuck'),
  committed: (p, version) => p.end(version, 'commit', 'ready'),
  aborted: (p, version) => p.end(version, 'abort', 'ready'),
  'being replaced': (p, version) => p.replace(version, 'stuck'),
  replaced: (p, version) => p.replace(version, 'ready'),
}

const requests: Readonly<Record<string, (coordinator: Coordinator, identity: Identity) => Promise<Answer>>> = {
  init: (c, identity) => c.init(identity),
  'add 0': (c, identity) => c.add(identity, 0, 'ready'),
  'add 2': (c, identity) => c.add(identity, 2, 'ready'),
  verify: (c, identity) => c.verify(identity, 'ready'),
  'commit 0': (c, identity) => c.end(identity, 0, 'commit'),
  'abort 0': (c, identity) => c.end(identity, 0, 'abort'),
  'commit 2': (c, identity) => c.end(identity, 2, 'commit'),
  'abort 2': (c, identity) => c.end(identity, 2, 'abort'),
}

const identities: Readonly<Record<string, (producer: Producer) => Identity>> = {
  current: ({ current }) => current,
  before: ({ before }) => before,
  next: ({ current }) => ({ ...current, producerEpoch: current.producerEpoch + 1 }),
  old: ({ current }) => ({ ...current, producerEpoch: 0 }),
  other: ({ current }) => ({ ...current, producerId: current.producerId + 1_000_000 }),
  none: () => nobody,
}

/** One test case. */
export interface Cell {
  /** The state and version (with `last` if the epochs are exhausted), the request, and the identity. */
  readonly name: readonly [state: string, request: string, identity: string]
  readonly isLast: boolean
  /**
   * Resolves with a one-word summary of the response: an error, `ok`, the difference between the producer's next and
   * current epochs, or `new/0` for a new id with epoch 0.
   */
  ask(coordinator: Coordinator, first: Identity): Promise<string>
}

/** All test cases. Each uses a separate transactional id. */
export const cells: readonly Cell[] = [false, true].flatMap((isLast) =>
  Object.entries(states).flatMap(([state, steps]) =>
    (state === 'empty' || state === 'continued' ? [2] : [0, 2]).flatMap((version) =>
      Object.entries(requests).flatMap(([request, send]) =>
        Object.entries(identities)
          .filter(([identity]) => identity !== 'none' || request === 'init')
          .map(([identity, of]): Cell => ({
            name: [`${state} ${version}${isLast ? ' last' : ''}`, request, identity],
            isLast,
            async ask(coordinator, first) {
              const producer = new Producer(coordinator, first)
              // Initialize several times, so that older epochs exist.
              for (let i = 0; i < 3 && !isLast; i++) await producer.init()
              await steps(producer, version)
              return describe(await send(coordinator, of(producer)), producer.current)
            },
          })),
      ),
    ),
  ),
)

/** The epoch of a producer id whose epochs are used up. */
export const lastEpoch = maxEpoch - 1

function describe({ error, producerId = -1, producerEpoch = -1 }: Answer, current: Identity): string {
  if (error !== 'NONE') return error
  if (producerId === -1) return 'ok'
  if (producerId !== current.producerId) return `new/${producerEpoch}`
  const change = producerEpoch - current.producerEpoch
  return change === 0 ? 'same' : `${change > 0 ? '+' : ''}${change}`
}

const nameOf = ([state, request]: Cell['name']): string => `${state}: ${request}`

/** Formats the table, with one line for each state and request that lists the responses by identity. */
export function print(answers: ReadonlyMap<Cell, string>): string {
  const lines = new Map<string, string[]>()
  for (const [{ name }, response] of answers) {
    const line = lines.get(nameOf(name)) ?? []
    lines.set(nameOf(name), line)
    line.push(`${name[2]}=${response}`)
  }
  return Array.from(lines, ([name, line]) => `${name}: ${line.join(' ')}\n`).join('')
}

/** Parses the output of `print` into a function that returns the response for a cell. */
export function read(text: string): (cell: Cell) => string | undefined {
  const lines = new Map(
    text.split('\n').map((line) => {
      const separator = line.lastIndexOf(': ')
      const answers = line.slice(separator + 2).split(' ')
      return [line.slice(0, separator), new Map(answers.map((pair) => pair.split('=') as [string, string]))]
    }),
  )
  return ({ name }) => lines.get(nameOf(name))?.get(name[2])
}
