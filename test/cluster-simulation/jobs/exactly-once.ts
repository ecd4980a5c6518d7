/**
 * A read-process-write application on the public client API. Its processes are paused, killed, and evicted from their
 * group while they are processing records. Each input record must be in the committed output exactly once, and in
 * order.
 */
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import type { Committable } from '../../../lib/client/api/records.ts'
import { TransactionError } from '../../../lib/client/errors.ts'
import type { Millis } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import type { Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'
import { createTopic, eventually, type Job, type JobDeps, patientProducer, readTopic, repeat } from './job.ts'

/**
 * Two single-partition topics, so that each record has a fixed partition and the group has two partitions to assign.
 */
const inputs = ['requests-a', 'requests-b']
const output = 'responses'
const instances = ['copier-1', 'copier-2']
const sessionTimeoutMs: Millis = 6000
const maxPollIntervalMs: Millis = 12_000

export const exactlyOnce: Job = async (deps) => {
  const cluster = deps.newClient()
  for (const topic of [...inputs, output]) await createTopic(cluster, topic, {})
  const producer = patientProducer(cluster)
  let sent = 0
  const stopWriting = repeat(deps, 'requests', 2, async () => {
    await Promise.all(inputs.map((topic) => producer.send(topic, { value: Buffer.from(`${topic} ${++sent}`) })))
  })
  const application = new Application(deps)
  return async (limitMs) => {
    application.isCalm = true
    await stopWriting()
    await eventually(deps, limitMs, async () => {
      const valuesOf = async (topic: string): Promise<readonly string[]> =>
        (await readTopic(cluster, topic, 'readCommitted')).records.map(({ value }) => String(value))
      const copies = await valuesOf(output)
      for (const topic of inputs) {
        const expected = await valuesOf(topic)
        const actual = copies.filter((value) => value.startsWith(topic))
        const wrong = actual.findIndex((value, index) => value !== expected[index])
        if (wrong >= 0) deps.fail(`copy ${wrong} of ${topic} is "${actual[wrong]}" instead of "${expected[wrong]}"`)
        if (actual.length < expected.length)
          return `only ${actual.length} of ${expected.length} of ${topic} were copied`
      }
      return undefined
    })
    application.stop()
  }
}

/** The processes of the application, and the faults that they suffer. */
class Application {
  /** Whether the faults have ended. */
  isCalm = false
  readonly #deps: JobDeps
  readonly #protocol: 'classic' | 'consumer'
  readonly #api: 'batches' | 'records' | 'forEach'
  readonly #processes = new Map<string, Process>()
  /** The process of the job itself, which is never paused. */
  readonly #supervisor = currentWorld().events.current
  #isStopped = false

  constructor(deps: JobDeps) {
    this.#deps = deps
    this.#protocol = deps.choice.pick(['classic', 'consumer'] as const)
    this.#api = deps.choice.pick(['batches', 'records', 'forEach'] as const)
    for (const name of instances) this.#start(name)
  }

  stop(): void {
    this.#isStopped = true
    for (const process of this.#processes.values()) process.kill()
  }

  #start(name: string): void {
    if (this.#isStopped) return
    const { startProcess, trace } = this.#deps
    trace(`${name} starts with the ${this.#protocol} protocol and the ${this.#api} API`)
    const main = (): void =>
      void this.#copy(name).catch((error: unknown) => {
        trace(`${name} fails: ${String(error)}`)
        this.#restart(name)
      })
    this.#processes.set(name, startProcess(name, main))
  }

  #restart(name: string): void {
    this.#supervise(0, () => this.#processes.get(name)?.kill())
    this.#supervise(1000, () => this.#start(name))
  }

  #supervise(delayMs: Millis, run: () => void): void {
    currentWorld().events.after(delayMs, run, this.#supervisor)
  }

  /** Runs the exactly-once recipe of docs/develop/node-client.md. */
  async #copy(name: string): Promise<void> {
    const { bootstrapServers, trace } = this.#deps
    const timeouts = { connectTimeoutMs: 1000, requestTimeoutMs: 2000, retryBackoffMs: 250, retryBackoffMaxMs: 2000 }
    const consumer = new Consumer({
      bootstrapServers,
      ...timeouts,
      groupId: 'copiers',
      groupProtocol: this.#protocol,
      topics: inputs,
      autoOffsetReset: 'earliest',
      autoCommit: false,
      isolation: 'read-committed',
      sessionTimeoutMs,
      heartbeatIntervalMs: 2000,
      maxPollIntervalMs,
      fetchMaxWaitMs: 8000,
      onAssigned: (partitions) => trace(`${name} is assigned ${partitions.map(({ topic }) => topic).join(', ')}`),
      onLost: (partitions) => trace(`${name} loses ${partitions.map(({ topic }) => topic).join(', ')}`),
      onRetry: (error) => trace(`${name}: ${error.message}`),
    })
    const producer = new Producer({
      bootstrapServers,
      ...timeouts,
      transactionalId: name,
      transactionTimeoutMs: 15_000,
    })
    const copy = async (values: readonly (Buffer | null)[], upTo: Committable): Promise<void> => {
      await this.#maybeFail(name)
      await producer.transaction(async (transaction) => {
        await transaction.send(
          output,
          values.map((value) => ({ value })),
        )
        await this.#maybeFail(name)
        await transaction.sendOffsets(upTo, consumer.groupMetadata)
        await this.#maybeFail(name)
      })
      trace(`${name} has copied ${values.join(', ')}`)
    }
    for (;;) {
      try {
        await producer.initTransactions()
        if (this.#api === 'forEach') await consumer.forEach((record) => copy([record.value], record))
        else if (this.#api === 'records') for await (const record of consumer) await copy([record.value], record)
        else
          for await (const batch of consumer.batches())
            await copy(
              batch.records.map(({ value }) => value),
              batch,
            )
      } catch (error) {
        if (!(error instanceof TransactionError && error.remedy === 'abort' && error.retriable)) throw error
        trace(`${name} aborts: ${error.message}`)
      }
    }
  }

  /** Sometimes pauses or kills the calling process, or makes its work exceed `maxPollIntervalMs`. */
  async #maybeFail(name: string): Promise<void> {
    const { choice, clock, trace } = this.#deps
    if (this.isCalm) return
    const fault = (['paused', 'paused', 'paused', 'slow', 'killed'] as const)[choice.below(40)]
    if (fault === undefined) return
    trace(`${name} is ${fault}`)
    const process = this.#processes.get(name)
    if (fault === 'killed') this.#restart(name)
    if (fault === 'paused') {
      process?.pause()
      this.#supervise(sessionTimeoutMs / 2 + choice.below(2 * sessionTimeoutMs), () =>
        process?.resume(currentWorld().events.now),
      )
    }
    // After a pause, the work often takes long enough for the member to rejoin its group.
    const workMs = fault === 'slow' ? maxPollIntervalMs + choice.below(5000) : choice.below(3 * sessionTimeoutMs)
    await delay(clock, workMs)
  }
}
