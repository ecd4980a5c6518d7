/**
 * Runs consumers of different clients on the same topic through the same faults. To include Kafka's Java client, set
 * JAVA_CONSUMER to a command that takes the servers, topic, group, protocol and reset policy, and prints the values.
 */
import { type Child, startChild } from '../support/children.ts'
import { until, within } from '../support/waiting.ts'
import { Consumer, text } from '../../lib/client/index.ts'

/** The connection and group settings of a reader. */
export interface ReaderOptions {
  readonly bootstrapServers: string
  readonly topic: string
  readonly groupId: string
  readonly groupProtocol: 'classic' | 'consumer'
  readonly autoOffsetReset: 'earliest' | 'latest'
}

/** A consumer that may be closed and restarted in its group. */
export interface Reader {
  readonly values: string[]
  start(): Promise<void>
  stop(): Promise<void>
}

/** A reader that uses Samsa's consumer. */
export class SamsaReader implements Reader {
  readonly values: string[] = []
  /** The truncations and retries that the consumer has reported. */
  readonly notes: string[] = []
  readonly #options: ReaderOptions
  #consumer: Consumer<Buffer, string> | undefined

  constructor(options: ReaderOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    const { topic, ...options } = this.#options
    let isReady = false
    const consumer = new Consumer<Buffer, string>({
      ...options,
      topics: [topic],
      value: text,
      autoCommitIntervalMs: 500,
      onAssigned: () => void (isReady = true),
      onTruncation: ({ from, to, isNewTopic }) => this.notes.push(`${from}-${to}${isNewTopic ? ' new' : ''}`),
      onRetry: ({ message }) => this.notes.push(message),
    })
    this.#consumer = consumer
    void this.#read(consumer).catch((error: unknown) => this.values.push(`! ${String(error)}`))
    await until('the consumer has its partition', () => isReady)
  }

  async #read(consumer: Consumer<Buffer, string>): Promise<void> {
    for await (const { value } of consumer) this.values.push(String(value))
  }

  async stop(): Promise<void> {
    await this.#consumer?.close()
  }
}

/** A reader that runs a command in a child process. */
export class CommandReader implements Reader {
  readonly values: string[] = []
  readonly #command: readonly string[]
  #child: Child | undefined
  #taken = 0

  constructor(command: string, options: ReaderOptions) {
    const { bootstrapServers, topic, groupId, groupProtocol, autoOffsetReset } = options
    this.#command = [...command.split(' '), bootstrapServers, topic, groupId, groupProtocol, autoOffsetReset]
  }

  async start(): Promise<void> {
    const [file = '', ...args] = this.#command
    const child = await startChild(file, args)
    this.#child = child
    this.#taken = 0
    child.process.stdout?.on('data', () => this.#take(child))
    await until('the command has its partition', () => child.stdout().includes('ready\n'), 240_000)
  }

  #take(child: Child): void {
    const lines = child.stdout().split('\n').slice(0, -1)
    this.values.push(...lines.slice(this.#taken).filter((line) => line !== 'ready'))
    this.#taken = lines.length
  }

  async stop(): Promise<void> {
    const child = this.#child
    if (child === undefined) return
    child.process.kill('SIGTERM')
    await within('the command exits', child.ended)
    this.#take(child)
  }
}
