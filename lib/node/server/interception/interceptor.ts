/**
 * Holds client requests at breakpoints, as a debugger does. The node decides nothing: the client that has set the
 * breakpoints chooses the fault, so that a fault such as "the next batch" happens once in the whole cluster.
 *
 * The dispatcher gets the intercepting handlers only while there is a session, so other requests cost nothing.
 */
import type { Clock } from '../../../common/deps.ts'
import { ApiError } from '../../../common/errors.ts'
import type { Phase, Release, RequestFacts } from '../../../common/request-steps.ts'
import type { ApiSchema, RequestOf } from '../../../protocol/schema.ts'
import type { ApiHandler, RequestContext } from '../handler.ts'
import { factsAfter, type StepFacts, type StepReader, stepReaders, type TopicName } from './request-facts.ts'
import { Session } from './session.ts'

const maxSessions = 64

const absent = { groupId: null, memberId: null, transactionalId: null, acks: -1, partitions: [] } as const

/** The interception sessions of a node. */
export class Interceptor {
  readonly #clock: Clock
  readonly #nameOf: TopicName
  /** The sessions, by the signal of their connection. */
  readonly #sessions = new Map<AbortSignal, Session>()
  #handlers: readonly ApiHandler[] = []
  #install: (handlers: readonly ApiHandler[]) => void = () => undefined

  constructor(clock: Clock, nameOf: TopicName) {
    this.#clock = clock
    this.#nameOf = nameOf
  }

  /** Sets the handlers to intercept, and the function that replaces the dispatcher's handlers. */
  attach(handlers: readonly ApiHandler[], install: (handlers: readonly ApiHandler[]) => void): void {
    this.#handlers = handlers
    this.#install = install
  }

  /** Returns the session of a connection, and starts one if necessary. Throws ApiError. */
  sessionOf({ signal, clientId }: RequestContext): Session {
    const existing = this.#sessions.get(signal)
    if (existing !== undefined) return existing
    if (signal.aborted) throw new ApiError('BROKER_NOT_AVAILABLE', 'the node is stopping.')
    if (this.#sessions.size >= maxSessions)
      throw new ApiError('INVALID_REQUEST', `at most ${maxSessions} clients can intercept requests at a time.`)
    const session = new Session(clientId, this.#clock)
    if (this.#sessions.size === 0) this.#install(this.#handlers.map((api) => this.#wrap(api)))
    this.#sessions.set(signal, session)
    const end = (): void => {
      this.#sessions.delete(signal)
      session.close()
      if (this.#sessions.size === 0) this.#install(this.#handlers)
    }
    signal.addEventListener('abort', end, { once: true })
    return session
  }

  #wrap(api: ApiHandler): ApiHandler {
    const reader = stepReaders.get(api.schema.key)
    if (reader === undefined) return api
    // Requests do not overlap, because a later Produce request must not overtake a held one.
    return { ...api, overlaps: false, waits: true, handle: this.#handle.bind(this, api, reader) }
  }

  async #handle(api: ApiHandler, reader: StepReader, request: unknown, context: RequestContext): Promise<unknown> {
    const before = reader.request(request as RequestOf<ApiSchema>, this.#nameOf)
    if (before === undefined) return api.handle(request, context)
    const visit = (phase: Phase, { step, ...facts }: StepFacts): Promise<Release> => {
      const { clientId } = context
      return this.#visit({ ...absent, ...facts, breakpoint: `${phase}-${step}`, api: api.schema.name, clientId })
    }
    // A producer with acks=0 expects no response, so it learns of an error only from the closed connection.
    const fail = (release: Exclude<Release, 'continue'>): unknown =>
      release === 'drop' || before.acks === 0
        ? 'close'
        : api.errorResponse(request, release, 'Injected by a fault test.', context)
    const early = await visit('before', before)
    if (early !== 'continue') return fail(early)
    // The facts about a fetch come from the headers of its batches, so those must be in memory.
    const response = await api.handle(request, { ...context, sendsFiles: false })
    const after = factsAfter(reader, before, response, this.#nameOf)
    const late = after === undefined ? 'continue' : await visit('after', after)
    return late === 'continue' ? response : fail(late)
  }

  async #visit(facts: RequestFacts): Promise<Release> {
    for (const session of this.#sessions.values()) {
      const release = (await session.visit(facts)) ?? 'continue'
      if (release !== 'continue') return release
    }
    return 'continue'
  }
}
