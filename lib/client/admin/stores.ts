/** Describes the on-disk store of each broker: its format, and the progress of a migration. */
import { describeStore } from '../../protocol/schemas/10009-describe-store.ts'
import type { Cluster } from '../cluster.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'

/** The store of one broker. The schema of DescribeStore explains the fields. */
export interface StoreEntry {
  readonly broker: number
  readonly isFinalized: boolean
  readonly format: number
  readonly journalBytes: number
  readonly segmentBytes: number
  readonly unmigratedBytes: number
  readonly drainProblem: string | null
  readonly missingFiles: number
  readonly firstMissingFile: string | null
}

/** Describes each broker's store, skipping brokers that do not respond or that run Kafka or a release before 0.4.0. */
export async function describeStores(cluster: Cluster): Promise<readonly StoreEntry[]> {
  const stores = await askEveryBroker(cluster, async (connection, broker) => {
    const response = await connection.request(describeStore, {}, optionalRequest)
    const { errorCode, isFinalized, format, journalBytes, segmentBytes, unmigratedBytes, drainProblem } = response
    const store = { broker, isFinalized, format, journalBytes, segmentBytes, unmigratedBytes, drainProblem }
    const { missingFiles, firstMissingFile } = response
    return errorCode === 0 ? [{ ...store, missingFiles, firstMissingFile }] : []
  })
  return stores.toSorted((a, b) => a.broker - b.broker)
}
