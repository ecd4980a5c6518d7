/** Broker registrations, leader elections and features. All functions throw ResponseError and ClientError. */
import type { Millis, NodeId } from '../../common/ids.ts'
import { apiVersions as apiVersionsApi } from '../../protocol/schemas/18-api-versions.ts'
import { electLeaders as electLeadersApi } from '../../protocol/schemas/43-elect-leaders.ts'
import { updateFeatures as updateFeaturesApi } from '../../protocol/schemas/57-update-features.ts'
import { unregisterBroker as unregisterBrokerApi } from '../../protocol/schemas/64-unregister-broker.ts'
import { retryChange, throwIfUndecided, type Outcome, outcome, responseTimeout } from './changes.ts'
import { softwareName } from '../connection.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, checkCode } from '../errors.ts'
import { groupByTopic, type NamedPartition } from '../topic-partition.ts'

/** Removes a broker that will not come back. Throws BROKER_ID_NOT_REGISTERED if no broker has this id. */
export async function unregisterBroker(cluster: Cluster, id: NodeId, timeoutMs: Millis): Promise<void> {
  await retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const response = await connection.request(unregisterBrokerApi, { brokerId: id }, responseTimeout(attempt))
    try {
      checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
    } catch (error) {
      if (!attempt.mayBeDone || !(error instanceof ResponseError) || error.error !== 'BROKER_ID_NOT_REGISTERED')
        throw error
    }
  })
}

/**
 * The type of a leader election. An unclean election may choose a replica that is not in sync, and so lose acknowledged
 * records.
 */
export type Election = 'preferred' | 'unclean'

/** The election result for one partition. The error is ELECTION_NOT_NEEDED if the leader did not have to change. */
export interface ElectedPartition {
  readonly topic: string
  readonly partition: number
  readonly error: ResponseError | undefined
}

/**
 * Elects leaders for the given partitions, or for all partitions if null. In the latter case, the result omits
 * partitions that needed no election.
 */
export async function electLeaders(
  cluster: Cluster,
  election: Election,
  partitions: readonly NamedPartition[] | null,
  timeoutMs: Millis,
): Promise<readonly ElectedPartition[]> {
  const topicPartitions =
    partitions === null
      ? null
      : Array.from(groupByTopic(partitions), ([topic, ofTopic]) => ({
          topic,
          partitions: ofTopic.map(({ partition }) => partition),
        }))
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const input = { electionType: election === 'preferred' ? 0 : 1, topicPartitions, timeoutMs: attempt.timeoutMs }
    const response = await connection.request(electLeadersApi, input, responseTimeout(attempt))
    checkCode(response.errorCode, connection.address, null, { operation: 'alter' })
    const elected = response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(({ partitionId, errorCode, errorMessage }) => ({
        topic,
        partition: partitionId,
        error: outcome(topic, errorCode, errorMessage, connection.address, null).error,
      })),
    )
    for (const { topic } of elected) cluster.markStale(topic)
    return elected
  })
}

/** The finalized level of a feature (0 if it is disabled), and the levels that the responding broker supports. */
export interface FeatureState {
  readonly name: string
  readonly level: number
  readonly minSupported: number
  readonly maxSupported: number
}

/** Returns the cluster's features, sorted by name. Brokers older than Kafka 2.7 report none. */
export async function describeFeatures(cluster: Cluster, timeoutMs: Millis): Promise<readonly FeatureState[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    const { clientVersion } = cluster.options
    const response = await connection.request(apiVersionsApi, {
      clientSoftwareName: softwareName,
      clientSoftwareVersion: clientVersion,
    })
    checkCode(response.errorCode, connection.address, null, { operation: 'alter' })
    return response.supportedFeatures
      .map(({ name, minVersion, maxVersion }) => ({
        name,
        level: response.finalizedFeatures.find((feature) => feature.name === name)?.maxVersionLevel ?? 0,
        minSupported: minVersion,
        maxSupported: maxVersion,
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  })
}

/** The new level of a feature; 0 disables it. A downgrade that loses metadata requires `unsafeDowngrade`. */
export interface FeatureUpdate {
  readonly name: string
  readonly level: number
  readonly upgradeType: 'upgrade' | 'safeDowngrade' | 'unsafeDowngrade'
}

const upgradeTypes = { upgrade: 1, safeDowngrade: 2, unsafeDowngrade: 3 } as const

/** Updates features atomically. Nothing changes if any update fails or if `validateOnly` is set. */
export async function updateFeatures(
  cluster: Cluster,
  updates: readonly FeatureUpdate[],
  timeoutMs: Millis,
  validateOnly = false,
): Promise<readonly Outcome<null>[]> {
  const featureUpdates = updates.map(({ name, level, upgradeType }) => ({
    feature: name,
    maxVersionLevel: level,
    upgradeType: upgradeTypes[upgradeType],
  }))
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const input = { timeoutMs: attempt.timeoutMs, featureUpdates, validateOnly }
    const response = await connection.request(updateFeaturesApi, input, responseTimeout(attempt))
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
    const outcomes = response.results.map(({ feature, errorCode, errorMessage }) =>
      outcome(feature, errorCode, errorMessage, connection.address, null),
    )
    throwIfUndecided(outcomes)
    return outcomes.length > 0 ? outcomes : updates.map(({ name }) => ({ name, result: null }))
  })
}
