/**
 * The web UI's connection to the cluster. If the node that serves the UI dies or hangs, the UI fails over to another
 * node, so that users can watch the cluster recover.
 */
import { storedLogin, storeLogin } from '../login.ts'
import { readEvents, StreamRejection } from './event-stream.ts'
import type { LiveEvent } from './picture.ts'

/** The response of `/api/session`. */
interface Session {
  readonly nodeId: number | null
  /** The token for fault injection, or null if fault injection is disabled. */
  readonly token: string | null
  /** The web UI URLs of all nodes, keyed by node id. */
  readonly pages: Readonly<Record<string, string>>
}

/** The data to subscribe to in addition to the cluster state. */
export interface Subscription {
  readonly topics?: boolean
  /** A partition range such as "orders:0-19". */
  readonly partitions?: string
  readonly group?: string
}

/** A rejected or failed request. The message is shown to the user. */
export class RequestError extends Error {
  override readonly name = 'RequestError'
  /** A Kafka error name, or a name in the same style. */
  readonly error: string

  constructor(error: string, message: string) {
    super(message)
    this.error = error
  }
}

/** Events arrive about once per second, so a node that sends nothing for this long is considered unresponsive. */
const eventTimeoutMs = 3500
const retryMs = 100

/** The connection that all views share. */
export class Connection {
  readonly #onEvent: (event: LiveEvent, size: number) => void
  readonly #onState: () => void
  /** The base URLs of the nodes to try. The first one is in use. */
  #bases: readonly string[]
  #session: Session | undefined
  /** Aborts the open event stream. */
  #stream: AbortController | undefined
  #query = ''
  /** The token of the last topics event, which lets a new stream send only the topics that have changed. */
  #topicsState = ''
  /** The token of the last entries of the timeline, after which a new stream continues. */
  #eventsState = ''
  #authorization: string | undefined
  #isUnauthorized = false
  #timeout: ReturnType<typeof setTimeout> | undefined
  #isOpen = false
  /** The time of the last event. */
  #lastEventAt = Date.now()

  /** `onState` is called when the connection state or the node in use changes. */
  constructor(base: string, onEvent: (event: LiveEvent, size: number) => void, onState: () => void) {
    this.#bases = [base]
    this.#onEvent = onEvent
    this.#onState = onState
    this.#authorization = storedLogin()
  }

  /** The authentication state: whether credentials are needed or were rejected. */
  get login(): 'accepted' | 'required' | 'wrong' {
    if (!this.#isUnauthorized) return 'accepted'
    return this.#authorization === undefined ? 'required' : 'wrong'
  }

  /** The headers that every request must include. */
  get headers(): Readonly<Record<string, string>> {
    return this.#authorization === undefined ? {} : { authorization: this.#authorization }
  }

  logIn(user: string, password: string): void {
    this.#authorization = storeLogin(user, password)
    void this.#open()
  }

  /** The id of the connected node. It is null for `samsa http`, and undefined while no node is connected. */
  get nodeId(): number | null | undefined {
    return this.#isOpen ? (this.#session?.nodeId ?? null) : undefined
  }

  /** Whether no node is responding, so that the displayed state may be out of date. */
  get isLost(): boolean {
    return !this.#isOpen && Date.now() - this.#lastEventAt > eventTimeoutMs
  }

  /** Whether faults can be injected. */
  get canInjectFaults(): boolean {
    return this.#session !== undefined && this.#session.token !== null
  }

  /** Changes the subscription, and reopens the stream if necessary. */
  watch({ topics = false, partitions = '', group }: Subscription): void {
    const query = new URLSearchParams({ health: '' })
    if (topics) query.set('topics', '')
    if (partitions !== '') query.set('partitions', partitions)
    if (group !== undefined) query.set('group', group)
    const queryString = query.toString()
    if (this.#stream !== undefined && queryString === this.#query) return
    this.#query = queryString
    void this.#open()
  }

  async #open(): Promise<void> {
    this.#stream?.abort()
    this.#listenFor(eventTimeoutMs)
    const stream = new AbortController()
    this.#stream = stream
    this.#isUnauthorized = false
    const [base = ''] = this.#bases
    const queryString = `${this.#query.replace('topics=', `topics=${this.#topicsState}`)}&events=${encodeURIComponent(this.#eventsState)}`
    void this.#readSession(stream)
    let hasEvents: boolean | undefined
    const openedAt = Date.now()
    try {
      await readEvents(`${base}/api/live?${queryString}`, this.headers, stream.signal, {
        onOpen: () => {
          this.#isOpen = true
          this.#onState()
        },
        onEvent: (kind, data) => {
          this.#listenFor(eventTimeoutMs)
          this.#lastEventAt = Date.now()
          const event = { kind, data: JSON.parse(data) as unknown } as LiveEvent
          if (event.kind === 'topics') this.#topicsState = event.data.state ?? ''
          if (event.kind === 'events') {
            this.#eventsState = event.data.state ?? this.#eventsState
            hasEvents = true
          } else if (hasEvents === undefined && Date.now() - openedAt > eventTimeoutMs) {
            // Release 0.8.0 and earlier ones ignore the parameter `events`.
            hasEvents = false
            this.#onEvent({ kind: 'events', data: { at: 0, state: null, events: [] } }, 0)
          }
          this.#onEvent(event, data.length)
        },
      })
    } catch (error) {
      if (this.#stream === stream && error instanceof StreamRejection && error.status === 401) return this.#awaitLogin()
    }
    if (this.#stream === stream && !stream.signal.aborted) this.#tryNext(retryMs)
  }

  /** Stops reconnecting until the user enters new credentials. */
  #awaitLogin(): void {
    clearTimeout(this.#timeout)
    this.#isUnauthorized = true
    this.#onState()
  }

  /** Fetches the session after each reconnect, because each node has its own token. */
  async #readSession(stream: AbortController): Promise<void> {
    try {
      const session = await this.request<Session>('GET', '/api/session')
      if (this.#stream !== stream) return
      this.#session = session
      const [base = ''] = this.#bases
      const own = session.nodeId === null ? undefined : session.pages[session.nodeId]
      this.#bases = [base, ...Object.values(session.pages).filter((url) => url !== own && url !== base)]
      this.#onState()
    } catch {
      // Ignore the error. If the node is unreachable, the event stream fails too, and triggers the failover.
    }
  }

  #listenFor(ms: number): void {
    clearTimeout(this.#timeout)
    this.#timeout = setTimeout(() => this.#tryNext(0), ms)
  }

  #tryNext(delayMs: number): void {
    this.#stream?.abort()
    this.#isOpen = false
    this.#onState()
    const [base = '', ...others] = this.#bases
    this.#bases = [...others, base]
    clearTimeout(this.#timeout)
    this.#timeout = setTimeout(() => void this.#open(), delayMs)
  }

  /** Returns the URL of a path on the node in use, for links and other requests that the browser makes itself. */
  address(path: string): string {
    return `${this.#bases[0] ?? ''}${path}`
  }

  /** Sends a request to the node in use. Throws RequestError. */
  async request<T>(method: 'GET' | 'POST' | 'PATCH' | 'DELETE', path: string, body?: unknown): Promise<T> {
    let response: Response
    try {
      response = await fetch(this.address(path), {
        method,
        credentials: 'omit',
        headers: {
          ...this.headers,
          ...(body === undefined ? undefined : { 'Content-Type': 'application/json' }),
          ...(path === '/api/chaos' ? { 'Samsa-Token': this.#session?.token ?? '' } : undefined),
        },
        body: body === undefined ? null : JSON.stringify(body),
      })
    } catch {
      throw new RequestError('BROKER_NOT_AVAILABLE', 'The node is not responding.')
    }
    if (response.status === 204) return undefined as T
    const result = (await response.json()) as T & { readonly error?: string; readonly message?: string }
    if (response.ok) return result
    throw new RequestError(result.error ?? 'UNKNOWN_SERVER_ERROR', result.message ?? response.statusText)
  }
}
