/** Sends the requests of a scenario to one broker, and records the responses in a form that can be compared. */
import { zeroUuid } from '../../../lib/common/ids.ts'
import { decodeResponse } from '../../../lib/protocol/frames.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../../../lib/protocol/schema.ts'
import * as schemas from '../../../lib/protocol/schemas/index.ts'
import { connectTo } from '../../bench/target.ts'
import { createTopic, type Topic } from '../../node/server/node.ts'
import { errorsIn } from '../../support/response-errors.ts'
import { until, within } from '../../support/waiting.ts'
import type { Wire } from '../../support/wire.ts'
import { flatten, type Transcript } from './comparison.ts'

export type Scenario = (session: Session) => Promise<void>

export class Session {
  readonly transcript: Transcript = new Map()
  /** Prefix of the names of the recorded steps. */
  scenario = ''
  readonly #address: string
  /** Stable names for the ids that a broker generates. */
  readonly #aliases = new Map<unknown, string>([[zeroUuid, 'no id']])
  #wire: Wire | undefined

  constructor(address: string) {
    this.#address = address
  }

  /** Records `value` as `name` from now on. */
  alias(value: string, name: string): void {
    this.#aliases.set(value, name)
  }

  /** Sends a request without recording it. Retries while the markers of a transaction are being written. */
  async request<A extends ApiSchema>(api: A, version: number, request: RequestInput<A>): Promise<ResponseOf<A>> {
    return until(`${api.name} is not blocked by a transaction`, async () => {
      const wire = await this.#connection()
      const responding = wire.requestFrame(wire.encode(api, version, request))
      const frame = await within(`${api.name} has a response`, responding, 20_000).catch((error: unknown) => {
        // Later responses would wait behind the missing one.
        wire.close()
        throw error
      })
      const response = decodeResponse(api, version, frame)
      return !errorsIn(response).includes('CONCURRENT_TRANSACTIONS') && response
    })
  }

  /** Sends a request in the newest version, and records the response. */
  async step<A extends ApiSchema>(name: string, api: A, request: RequestInput<A>, version = api.versions.max) {
    const response = await this.request(api, version, request)
    this.record(name, response)
    return response
  }

  /** Repeats a request until its response is final, and records that one. Kafka applies many changes asynchronously. */
  async settled<A extends ApiSchema>(
    name: string,
    api: A,
    request: RequestInput<A>,
    isFinal: (response: ResponseOf<A>) => boolean,
  ): Promise<ResponseOf<A>> {
    const final = await until(`${this.scenario}/${name} has its final response`, async () => {
      const response = await this.request(api, api.versions.max, request)
      return isFinal(response) && response
    })
    this.record(name, final)
    return final
  }

  record(name: string, response: unknown): void {
    const step = `${this.scenario}/${name}`
    if (this.transcript.has(step)) throw new Error(`two steps are named ${step}`)
    this.transcript.set(step, flatten(response, this.#aliases))
  }

  /** Creates a topic with one partition, and waits until the broker leads it. */
  async topic(name: string, config: Readonly<Record<string, string>> = {}): Promise<Topic> {
    const configs = Object.entries(config).map(([key, value]) => ({ name: key, value }))
    const topic = await createTopic(await this.#connection(), name, 1, configs)
    this.alias(topic.topicId, `id of ${name}`)
    const request = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }
    await until(`${name} has a leader`, async () => isSuccess(await this.request(schemas.listOffsets, 6, request)))
    // Kafka informs its coordinators later, but before it applies the next change.
    const mark = `${name}.mark`
    await createTopic(await this.#connection(), mark, 1, [])
    const marked = { ...request, topics: [{ ...request.topics[0], name: mark }] }
    await until(`${mark} has a leader`, async () => isSuccess(await this.request(schemas.listOffsets, 6, marked)))
    return topic
  }

  close(): void {
    this.#wire?.close()
  }

  async #connection(): Promise<Wire> {
    if (this.#wire === undefined || this.#wire.socket.destroyed) this.#wire = await connectTo(this.#address)
    return this.#wire
  }
}

/** Returns whether all error codes in a response are NONE. */
export const isSuccess = (response: unknown): boolean => errorsIn(response).every((error) => error === 'NONE')
