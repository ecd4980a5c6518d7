/** Implements `fail()` of a test cluster, which makes client requests fail without being handled. */
import { usageFailure } from '../common/failure.ts'
import { parseApi } from '../chaos/client-fault-options.ts'
import { parseErrorName } from '../chaos/fault-values.ts'
import type { ErrorName } from '../../common/errors.ts'
import type { TopicId } from '../../common/ids.ts'
import { namesResource } from '../../protocol/request-names.ts'
import type { ApiHandler } from '../../node/server/handler.ts'

/** An injected error and the requests that it applies to. */
interface ForcedError {
  readonly key: number
  readonly topic: string | undefined
  readonly error: ErrorName
  /** Number of requests that will still fail. */
  left: number
}

const message = 'Forced by the test.'

/** The errors that a test has injected, shared by all nodes of the test cluster. */
export class ForcedErrors {
  readonly #topicIdOf: (name: string) => TopicId | undefined
  #errors: ForcedError[] = []

  constructor(topicIdOf: (name: string) => TopicId | undefined) {
    this.#topicIdOf = topicIdOf
  }

  /** Adds an error. Throws Failure if the API or error name is not part of the Kafka protocol. */
  add(api: string, topic: string | undefined, error: string, times: number): void {
    const { key } = parseApi(api)
    const name = parseErrorName(error)
    if (!(times >= 1)) throw usageFailure(`times is ${times}, but must be at least 1.`)
    this.#errors.push({ key, topic, error: name, left: times })
  }

  clear(): void {
    this.#errors = []
  }

  /** Wraps an API handler so that matching requests fail with the injected errors. */
  wrap(api: ApiHandler): ApiHandler {
    return {
      ...api,
      handle: (request, context) => {
        const error = this.#errors.length === 0 ? undefined : this.#take(api.schema.key, request)
        if (error === undefined) return api.handle(request, context)
        // A producer with acks=0 expects no response, so signal the error by closing the connection.
        const isUnanswered = typeof request === 'object' && request !== null && 'acks' in request && request.acks === 0
        return isUnanswered ? 'close' : api.errorResponse(request, error, message, context)
      },
    }
  }

  #take(key: number, request: unknown): ErrorName | undefined {
    const match = this.#errors.find(
      (forced) =>
        forced.key === key &&
        (forced.topic === undefined ||
          namesResource(request, 'topic', [forced.topic, this.#topicIdOf(forced.topic) ?? forced.topic])),
    )
    if (match !== undefined && --match.left <= 0) this.#errors = this.#errors.filter((forced) => forced !== match)
    return match?.error
  }
}
