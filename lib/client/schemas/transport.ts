/** The two ways to reach a schema registry: through the brokers of a Samsa cluster, or at a URL. */
import { messageOf } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { schemaRegistry } from '../../protocol/schemas/10020-schema-registry.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError, isTransient } from '../errors.ts'

/** A request of the registry's REST API. */
export interface RegistryRequest {
  readonly method: string
  /** The percent-encoded path, with the query. */
  readonly path: string
  readonly body?: Buffer | undefined
}

export interface RegistryResponse {
  readonly status: number
  readonly body: string
}

/** Sends a request, and resolves with any HTTP response. Rejects with KafkaError if there is none. */
export type RegistryTransport = (request: RegistryRequest) => Promise<RegistryResponse>

/** The media type of the REST API. */
export const registryMediaType = 'application/vnd.schemaregistry.v1+json'

/**
 * Returns a transport to the cluster's built-in registry, with the credentials of `cluster`. Requests are retried on
 * the current leader of `_schemas` for `timeoutMs`.
 */
export function clusterTransport(cluster: Cluster, timeoutMs: Millis): RegistryTransport {
  let leader: NodeId | undefined
  return ({ method, path, body = Buffer.alloc(0) }) => {
    const closedBy = new Map<NodeId, number>()
    const send = async (brokerId: NodeId) => {
      // Reads have their own connection, because a write can wait for replicas, and responses are in order.
      const connection = await cluster.broker(brokerId, `registry ${method === 'GET' ? 'reads' : 'writes'}`)
      try {
        const sent = connection.request(schemaRegistry, { method, path, body }, { unadvertised: true, timeoutMs })
        return { ...(await cluster.awaitWhileListed(connection, sent)), address: connection.address }
      } catch (error) {
        if (error instanceof ClientError && error.kind === 'closed')
          closedBy.set(brokerId, (closedBy.get(brokerId) ?? 0) + 1)
        throw error
      }
    }
    const attempt = async (): Promise<RegistryResponse> => {
      const first = leader ?? (await chooseBroker(cluster, closedBy))
      leader = undefined
      let [brokerId, response] = [first, await send(first)]
      if (response.status === 0 && response.leaderId >= 0 && response.leaderId !== first) {
        brokerId = response.leaderId
        requireSupport(closedBy.get(brokerId))
        response = await send(brokerId)
      }
      if (response.status === 0) checkCode(response.errorCode, response.address, response.errorMessage)
      leader = brokerId
      return { status: response.status, body: response.body.toString() }
    }
    return cluster.retry(timeoutMs, attempt, isTransient)
  }
}

/** Returns a random broker, preferring brokers that have not closed the connection in response to this request. */
async function chooseBroker(cluster: Cluster, closedBy: ReadonlyMap<NodeId, number>): Promise<NodeId> {
  const { brokers } = await cluster.metadata([])
  const fewest = Math.min(...brokers.map(({ id }) => closedBy.get(id) ?? 0))
  const candidates = brokers.filter(({ id }) => (closedBy.get(id) ?? 0) === fewest)
  const chosen = candidates[cluster.deps.random.below(Math.max(1, candidates.length))]
  if (chosen === undefined) throw new ClientError('connect', 'No broker is available.')
  // Each of several brokers counts, so that the search ends sooner in a large cluster.
  requireSupport(fewest === 0 ? 0 : fewest + brokers.length - 1)
  return chosen.id
}

/** A broker that does not know the request closes every new connection, whereas a broker that dies does so once. */
function requireSupport(closedConnections = 0): void {
  if (closedConnections >= 3)
    throw new ClientError(
      'unsupported',
      'The brokers have no built-in schema registry, which needs Samsa 0.2 or later. Specify the URL of a registry.',
    )
}

/** Returns a transport to a registry at a URL, which may contain a user name and a password. Throws TypeError. */
export function urlTransport(text: string, timeoutMs: Millis): RegistryTransport {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new TypeError('The URL of a schema registry must start with http:// or https://.')
  const credentials = Buffer.from(`${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`)
  const headers = {
    Accept: registryMediaType,
    'Content-Type': registryMediaType,
    ...(url.username === '' ? {} : { Authorization: `Basic ${credentials.toString('base64')}` }),
  }
  const base = url.origin + url.pathname.replace(/\/$/, '')
  return async ({ method, path, body: bytes }) => {
    const body = bytes?.toString() ?? null
    try {
      const response = await fetch(base + path, { method, headers, body, signal: AbortSignal.timeout(timeoutMs) })
      return { status: response.status, body: await response.text() }
    } catch (error) {
      const reason = messageOf(error instanceof Error && error.cause !== undefined ? error.cause : error)
      throw new ClientError(
        'connect',
        `Cannot reach the schema registry at ${base}: ${reason || 'the connection failed'}.`,
        error,
      )
    }
  }
}
