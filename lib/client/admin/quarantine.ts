/** Lists the logs that brokers keep but do not serve, such as records that a restore has discarded. */
import type { Millis } from '../../common/ids.ts'
import { describeQuarantine } from '../../protocol/schemas/10007-describe-quarantine.ts'
import type { Cluster } from '../cluster.ts'
import { withTimeLimit } from '../time-limit.ts'

/** A quarantined log of one broker. */
export interface QuarantineEntry {
  readonly broker: number
  readonly id: string
  /** Null if the metadata has no such topic. */
  readonly topic: string | null
  readonly partition: number
  readonly reason: string
  readonly startOffset: number
  readonly endOffset: number
  readonly sizeBytes: number
}

/** The timeout is short, because the quarantine is only one part of what the callers show. */
const timeoutMs: Millis = 1000

/** Queries all brokers. It skips those that do not respond or do not support the request, which only Samsa does. */
export async function listQuarantine(cluster: Cluster): Promise<readonly QuarantineEntry[]> {
  const { brokers } = await cluster.metadata([])
  const ask = async (broker: number): Promise<readonly QuarantineEntry[]> => {
    // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
    const connection = await cluster.broker(broker, 'spare')
    const { logs } = await connection.request(describeQuarantine, {}, { unadvertised: true, timeoutMs })
    return logs.map((log) => ({ broker, ...log }))
  }
  const lists = await Promise.all(
    brokers.map(({ id }) => withTimeLimit(cluster.deps.clock, timeoutMs, 'no response', ask(id)).catch(() => [])),
  )
  return lists.flat()
}
