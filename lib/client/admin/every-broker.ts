/** Sends one of Samsa's own requests to every broker, for commands that show the results next to other information. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { withTimeLimit } from '../time-limit.ts'

/** The timeout is short, because the results are only one part of what the callers show. */
const timeoutMs: Millis = 1000

type Connection = Awaited<ReturnType<Cluster['broker']>>

/** The options for the requests of `askEveryBroker`. */
export const optionalRequest = { unadvertised: true, timeoutMs } as const

/** Collects the results of all brokers. It skips those that do not respond or do not support the request. */
export async function askEveryBroker<T>(
  cluster: Cluster,
  ask: (connection: Connection, broker: number) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const { brokers } = await cluster.metadata([])
  // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
  const askOne = async (broker: number): Promise<readonly T[]> => ask(await cluster.broker(broker, 'spare'), broker)
  const lists = await Promise.all(
    brokers.map(({ id }) => withTimeLimit(cluster.deps.clock, timeoutMs, 'no response', askOne(id)).catch(() => [])),
  )
  return lists.flat()
}
