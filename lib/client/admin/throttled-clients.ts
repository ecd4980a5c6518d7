/** Lists the clients that brokers are throttling because of a quota. */
import type { Millis } from '../../common/ids.ts'
import { describeThrottledClients } from '../../protocol/schemas/10006-describe-throttled-clients.ts'
import type { Cluster } from '../cluster.ts'

/** A client that one broker is throttling. */
export interface ThrottledClient {
  readonly broker: number
  readonly user: string
  readonly clientId: string
  /** Kafka's name for the quota, such as `producer_byte_rate`. */
  readonly quota: string
  /** How long the client has been throttled. */
  readonly forMs: Millis
}

/** Queries all brokers, and skips any that do not respond. Only Samsa supports this request. */
export async function listThrottledClients(cluster: Cluster, timeoutMs: Millis): Promise<readonly ThrottledClient[]> {
  return (await throttledByBroker(cluster, timeoutMs)).flatMap(({ clients = [] }) => clients)
}

/** Returns the throttled clients of each broker. `clients` is undefined for a broker that does not respond. */
export async function throttledByBroker(
  cluster: Cluster,
  timeoutMs: Millis,
): Promise<readonly { readonly broker: number; readonly clients?: readonly ThrottledClient[] }[]> {
  const { brokers } = await cluster.metadata([])
  return Promise.all(
    brokers.map(async ({ id: broker }) => {
      try {
        // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
        const connection = await cluster.broker(broker, 'spare')
        const response = await connection.request(describeThrottledClients, {}, { unadvertised: true, timeoutMs })
        return {
          broker,
          clients: response.clients.map(({ agoMs, ...client }) => ({ broker, ...client, forMs: agoMs })),
        }
      } catch {
        return { broker }
      }
    }),
  )
}
