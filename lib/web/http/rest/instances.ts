/** The registry of REST Proxy consumer instances. An instance is removed after five minutes without a request. */
import { unescape } from 'node:querystring'
import type { Context } from 'hono'
import type { Millis } from '../../../common/ids.ts'
import type { Kafka } from '../kafka.ts'
import type { RestConsumer } from './consumer.ts'
import { RestFailure } from './failure.ts'

const idleMs: Millis = 300_000
const sweepMs: Millis = 30_000
const maxInstances = 500

/** The consumer instances, keyed by group and name. */
export class Instances {
  readonly #kafka: Kafka
  readonly #byName = new Map<string, RestConsumer>()
  #isSweeping = false

  constructor(kafka: Kafka, stopped: AbortSignal) {
    this.#kafka = kafka
    stopped.addEventListener('abort', () => this.removeAll())
  }

  /** Closes all instances, so that their groups reassign their partitions. */
  removeAll(): void {
    for (const consumer of this.#byName.values()) void consumer.close().catch(() => undefined)
    this.#byName.clear()
  }

  get isEmpty(): boolean {
    return this.#byName.size === 0
  }

  /** Whether the path of a request belongs to one of these instances. */
  serves(path: string): boolean {
    const [, group = '', name = ''] = /^\/consumers\/([^/]+)\/instances\/([^/?]+)/.exec(path) ?? []
    return this.#byName.has(unescape(`${group}/${name}`))
  }

  /** Adds an instance. Throws RestFailure if the name is taken or the limit is reached. */
  add(group: string, name: string, consumer: RestConsumer): void {
    if (this.#byName.has(`${group}/${name}`))
      throw new RestFailure(
        409,
        40902,
        'Consumer with specified consumer ID already exists in the specified consumer group.',
      )
    if (this.#byName.size >= maxInstances)
      throw new RestFailure(
        429,
        429,
        `The limit of ${maxInstances} consumers has been reached. Delete consumers that are no longer used.`,
      )
    this.#byName.set(`${group}/${name}`, consumer)
    this.#sweep()
  }

  /** Returns the consumer that the request's path refers to. Throws RestFailure. */
  get(context: Context): RestConsumer {
    const consumer = this.#byName.get(`${context.req.param('group')}/${context.req.param('instance')}`)
    if (consumer === undefined) throw new RestFailure(404, 40403, 'Consumer instance not found.')
    consumer.usedAt = this.#kafka.deps.clock.monotonic()
    return consumer
  }

  async remove(context: Context): Promise<void> {
    const consumer = this.get(context)
    this.#byName.delete(`${context.req.param('group')}/${context.req.param('instance')}`)
    await consumer.close()
  }

  #sweep(): void {
    if (this.#isSweeping) return
    this.#isSweeping = true
    this.#kafka.deps.clock.after(sweepMs, () => {
      this.#isSweeping = false
      const oldest = this.#kafka.deps.clock.monotonic() - idleMs
      for (const [name, consumer] of this.#byName) {
        if (consumer.usedAt > oldest) continue
        this.#byName.delete(name)
        void consumer.close().catch(() => undefined)
      }
      if (this.#byName.size > 0) this.#sweep()
    })
  }
}
