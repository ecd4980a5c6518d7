/** Lists and removes the logs that brokers keep but do not serve, such as records that a restore has discarded. */
import { describeQuarantine } from '../../protocol/schemas/10007-describe-quarantine.ts'
import type { Cluster } from '../cluster.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'
import { removeQuarantine } from '../../protocol/schemas/10018-remove-quarantine.ts'
import { checkCode } from '../errors.ts'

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
  /** The timestamp of the newest record, or -1. */
  readonly maxTimestamp: number
}

/** Lists the quarantined logs of all brokers, skipping brokers that do not respond or lack this Samsa extension. */
export function listQuarantine(cluster: Cluster): Promise<readonly QuarantineEntry[]> {
  return askEveryBroker(cluster, async (connection, broker) => {
    const { logs } = await connection.request(describeQuarantine, {}, optionalRequest)
    return logs.map((log) => ({ broker, ...log }))
  })
}

/** Lists the quarantined logs of one broker. Throws if the broker does not respond or rejects the request. */
export async function quarantineOf(cluster: Cluster, broker: number): Promise<readonly QuarantineEntry[]> {
  const connection = await cluster.broker(broker, 'spare')
  const { errorCode, errorMessage, logs } = await connection.request(describeQuarantine, {}, { unadvertised: true })
  checkCode(errorCode, connection.address, errorMessage)
  return logs.map((log) => ({ broker, ...log }))
}

/** Deletes quarantined logs of one broker permanently. */
export async function removeQuarantined(cluster: Cluster, broker: number, ids: readonly string[]): Promise<void> {
  const connection = await cluster.broker(broker, 'spare')
  const { errorCode, errorMessage } = await connection.request(removeQuarantine, { ids }, { unadvertised: true })
  checkCode(errorCode, connection.address, errorMessage)
}
