/** The two ways to reach a schema registry: through the brokers of a Samsa cluster, or at a URL. */
import { messageOf } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'
import { schemaRegistry } from '../../protocol/schemas/10020-schema-registry.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError, isTransient } from '../errors.ts'
import { jsonOf, sendHttp, withoutCredentials } from '../http/send.ts'
import type { HttpSend } from '../http/types.ts'
import { type RegistryRequest, type RegistryTransport, registryUrls } from './requests.ts'
import { type RetryingSend, sendRepeatably } from './retried-deletions.ts'

/** The media type of the REST API. */
export const registryMediaType = 'application/vnd.schemaregistry.v1+json'

/**
 * Returns a transport to the cluster's built-in registry, with the credentials of `cluster`. Requests are retried on
 * the current leader of `_schemas` for `timeoutMs`.
 */
export function clusterTransport(cluster: Cluster, timeoutMs: Millis): RegistryTransport {
  const transport = new ClusterTransport(cluster, timeoutMs)
  return (request) => sendRepeatably(request, (sent) => transport.request(sent))
}

/** Returns a transport to the registry that belongs to a cluster: its separate registry, or else the built-in one. */
export function ownTransport(cluster: Cluster, timeoutMs: Millis): RegistryTransport {
  return cluster.deps.registry?.(timeoutMs) ?? clusterTransport(cluster, timeoutMs)
}

/** How long a broker that does not know the request is avoided. It may be upgraded in the meantime. */
const unsupportedMs: Millis = 10_000
/** The search for a broker with a registry ends after this many brokers without one. */
const maxProbedBrokers = 3

class ClusterTransport {
  readonly #cluster: Cluster
  readonly #timeoutMs: Millis
  #leader: NodeId | undefined
  /** The time until which each broker is known not to support the request. */
  readonly #unsupportedUntil = new Map<NodeId, Millis>()

  constructor(cluster: Cluster, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#timeoutMs = timeoutMs
  }

  request(request: RegistryRequest): ReturnType<RetryingSend> {
    let attempts = 0
    const closedBy = new Set<NodeId>()
    const attempt = async (): ReturnType<RetryingSend> => {
      attempts++
      let brokerId = this.#leader ?? (await this.#chooseBroker(closedBy))
      this.#leader = undefined
      let response = await this.#send(brokerId, request, closedBy)
      if (response.status === 0 && response.leaderId >= 0 && response.leaderId !== brokerId) {
        attempts++
        brokerId = response.leaderId
        response = await this.#send(brokerId, request, closedBy)
      }
      if (response.status === 0) checkCode(response.errorCode, response.address, response.errorMessage)
      this.#leader = brokerId
      return { status: response.status, body: response.body.toString(), attempts }
    }
    return this.#cluster.retry(this.#timeoutMs, attempt, isTransient)
  }

  /**
   * Returns a random broker, but prefers one that has just closed the connection, so that a second attempt can
   * determine why it did so.
   */
  async #chooseBroker(closedBy: ReadonlySet<NodeId>): Promise<NodeId> {
    const ids = (await this.#cluster.metadata([])).brokers.map(({ id }) => id)
    if (ids.length === 0) throw new ClientError('connect', 'No broker is available.')
    const usable = ids.filter((id) => !this.#isUnsupported(id))
    const chosen = usable.find((id) => closedBy.has(id)) ?? usable[this.#cluster.deps.random.below(usable.length || 1)]
    if (chosen === undefined || ids.length - usable.length >= maxProbedBrokers) throw noRegistry()
    return chosen
  }

  #isUnsupported(brokerId: NodeId): boolean {
    return (this.#unsupportedUntil.get(brokerId) ?? -Infinity) > this.#cluster.deps.clock.monotonic()
  }

  /**
   * Sends the request to one broker. A broker that does not know the request closes the connection, but so does a
   * broker that dies. The second attempt distinguishes the two cases by checking whether another connection to that
   * broker stays open.
   */
  async #send(brokerId: NodeId, { method, path, body = Buffer.alloc(0) }: RegistryRequest, closedBy: Set<NodeId>) {
    const cluster = this.#cluster
    if (this.#isUnsupported(brokerId)) throw noRegistry()
    const witness = closedBy.delete(brokerId) ? await cluster.broker(brokerId, 'spare') : undefined
    // Reads have their own connection, because a write can wait for replicas, and responses are in order.
    const connection = await cluster.broker(brokerId, `registry ${method === 'GET' ? 'reads' : 'writes'}`)
    try {
      const settings = { unadvertised: true, timeoutMs: this.#timeoutMs } as const
      const response = await cluster.awaitWhileListed(
        connection,
        connection.request(schemaRegistry, { method, path, body }, settings),
      )
      return { ...response, address: connection.address }
    } catch (error) {
      if (!(error instanceof ClientError && error.kind === 'closed')) throw error
      if (witness === undefined) closedBy.add(brokerId)
      else {
        await cluster.awaitWhileListed(
          witness,
          witness.request(metadata, { topics: [], allowAutoTopicCreation: false }),
        )
        this.#unsupportedUntil.set(brokerId, cluster.deps.clock.monotonic() + unsupportedMs)
      }
      throw error
    }
  }
}

function noRegistry(): ClientError {
  return new ClientError(
    'unsupported',
    'The brokers have no built-in schema registry, which needs Samsa 0.2 or later. Specify the URL of a registry.',
  )
}

/** Returns a transport that tries comma-separated URLs in turn. They may contain credentials. Throws TypeError. */
export function urlTransport(list: string, timeoutMs: Millis, send: HttpSend = sendHttp): RegistryTransport {
  return registryUrls(list)
    .map((url) => transportTo(url, timeoutMs, send))
    .reduce(
      (first, next) => (request) =>
        first(request).then(
          (response) => (isGatewayError(response) ? next(request) : response),
          () => next(request),
        ),
    )
}

/** Whether a proxy or a load balancer has responded instead of the registry. Some proxies use status 500 for that. */
function isGatewayError({ status, body }: Awaited<ReturnType<RegistryTransport>>): boolean {
  if (status >= 502 && status <= 504) return true
  return status >= 500 && (jsonOf(body) as { error_code?: unknown } | null | undefined)?.error_code === undefined
}

function transportTo(address: string, timeoutMs: Millis, send: HttpSend): RegistryTransport {
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new TypeError('The URL of a schema registry must start with http:// or https://.')
  const headers = { Accept: registryMediaType, 'Content-Type': registryMediaType }
  url.search = url.hash = ''
  const base = url.href.replace(/\/$/, '')
  return async ({ method, path, body: bytes }) => {
    const body = method === 'GET' || bytes?.length === 0 ? undefined : bytes
    try {
      const { status, text } = await send(base + path, { method, headers, body, timeoutMs })
      return { status, body: text }
    } catch (error) {
      const message = `Cannot reach the schema registry at ${withoutCredentials(base)}: ${messageOf(error)}.`
      throw new ClientError('connect', message, error)
    }
  }
}
