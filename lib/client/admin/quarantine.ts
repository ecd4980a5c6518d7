/** Lists the logs that brokers keep but do not serve, such as records that a restore has discarded. */
import { describeQuarantine } from '../../protocol/schemas/10007-describe-quarantine.ts'
import type { Cluster } from '../cluster.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'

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

/** Queries all brokers. It skips those that do not respond or do not support the request, which only Samsa does. */
export function listQuarantine(cluster: Cluster): Promise<readonly QuarantineEntry[]> {
  return askEveryBroker(cluster, async (connection, broker) => {
    const { logs } = await connection.request(describeQuarantine, {}, optionalRequest)
    return logs.map((log) => ({ broker, ...log }))
  })
}
