/**
 * Feature levels (KIP-584): the levels that this release supports, and updates to the cluster's finalized levels.
 * Clients adapt their requests to these levels, so only implemented features are listed.
 */
import { ApiError } from '../../common/errors.ts'
import { shareFeature } from '../../common/share-groups.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { ConfigRecord, FeatureLevelRecord, MetadataRecord } from '../metadata/records.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import { storeFeature } from '../../common/store-feature.ts'
import { streamsFeature } from '../../common/streams-groups.ts'

type Request = Extract<DecidedRequest, { kind: 'updateFeatures' }>
type Update = Request['updates'][number]

/** The supported levels of a feature, and the level of a new cluster. */
export interface SupportedFeature {
  readonly name: string
  readonly minLevel: number
  readonly maxLevel: number
  readonly newClusterLevel: number
}

/**
 * The supported features, with the same ranges as in Kafka.
 * - `metadata.version` only indicates the cluster's version to clients, because Samsa has its own metadata format.
 * - `kraft.version` 1: voters have directory ids (KIP-853).
 * - `eligible.leader.replicas.version` 1: the last members of an ISR may lead after it has become empty (KIP-966).
 * - `group.version` 1: the new consumer group protocol is enabled (KIP-848).
 * - `transaction.version` 2: producers get a new epoch for each transaction, and a partition is added to the
 *   transaction by its first batch (KIP-890).
 * - `share.version` 1: share groups are enabled (KIP-932). Kafka adds dead letters at level 2, and Samsa has them at
 *   both.
 * - `streams.version` 1: streams groups are enabled (KIP-1071).
 * - `samsa.store.version` 1, which Kafka does not have: the nodes use store format 4.
 */
export const supportedFeatures: readonly SupportedFeature[] = [
  { name: 'metadata.version', minLevel: 7, maxLevel: 30, newClusterLevel: 30 },
  { name: 'kraft.version', minLevel: 0, maxLevel: 1, newClusterLevel: 1 },
  { name: 'eligible.leader.replicas.version', minLevel: 0, maxLevel: 1, newClusterLevel: 1 },
  { name: 'group.version', minLevel: 0, maxLevel: 1, newClusterLevel: 1 },
  { name: 'transaction.version', minLevel: 0, maxLevel: 2, newClusterLevel: 2 },
  { name: shareFeature.name, minLevel: 0, maxLevel: shareFeature.level, newClusterLevel: shareFeature.level },
  { name: streamsFeature.name, minLevel: 0, maxLevel: streamsFeature.level, newClusterLevel: streamsFeature.level },
  { name: storeFeature.name, minLevel: 0, maxLevel: storeFeature.level, newClusterLevel: storeFeature.level },
]

/** Whether eligible leader replicas are enabled. */
export function isElrEnabled(image: MetadataImage): boolean {
  return (image.features.get('eligible.leader.replicas.version') ?? 0) >= 1
}

/** Whether the consumer group protocol of KIP-848 is enabled. */
export function hasConsumerGroups(image: MetadataImage): boolean {
  return (image.features.get('group.version') ?? 0) >= 1
}

/** Whether share groups are enabled. */
export function hasShareGroups({ features }: Pick<MetadataImage, 'features'>): boolean {
  return (features.get(shareFeature.name) ?? 0) >= 1
}

/** Whether streams groups are enabled. */
export function hasStreamsGroups({ features }: MetadataImage): boolean {
  return (features.get(streamsFeature.name) ?? 0) >= 1
}

/** Whether the nodes may switch to store format 4. */
export function isStoreUpgradeFinalized({ features }: MetadataImage): boolean {
  return (features.get(storeFeature.name) ?? 0) >= 1
}

/** The name of the config that sets the minimum ISR size for acks=all. */
export const minInSyncConfig = 'min.insync.replicas'

/** Creates the record that sets the cluster-wide min.insync.replicas. */
export function clusterMinInSync(value: string): ConfigRecord {
  return { type: 'config', resourceType: 'broker', resourceName: '', name: minInSyncConfig, value }
}

/**
 * Returns the records that set a cluster-wide min.insync.replicas and remove per-broker overrides. Eligible leader
 * replicas require all brokers to use the same value.
 */
function minInSyncRecords(image: MetadataImage, defaultValue: number): ConfigRecord[] {
  const records: ConfigRecord[] = []
  if (image.configs.get(configKey('broker', ''))?.has(minInSyncConfig) !== true)
    records.push(clusterMinInSync(String(defaultValue)))
  for (const brokerId of image.brokers.keys()) {
    const resourceName = String(brokerId)
    if (image.configs.get(configKey('broker', resourceName))?.has(minInSyncConfig) !== true) continue
    records.push({ type: 'config', resourceType: 'broker', resourceName, name: minInSyncConfig, value: undefined })
  }
  return records
}

/** The feature levels of a new cluster. */
export function initialFeatures(): FeatureLevelRecord[] {
  return supportedFeatures.map(({ name, newClusterLevel }) => ({ type: 'featureLevel', name, level: newClusterLevel }))
}

/** Updates feature levels atomically. Throws ApiError INVALID_UPDATE_VERSION. */
export function updateFeatures(
  image: MetadataImage,
  { updates, validateOnly }: Request,
  { config }: DecisionInputs,
): Decision<ControllerResponses['updateFeatures']> {
  const levels: FeatureLevelRecord[] = []
  for (const update of updates) {
    const { name, level } = update
    const current = image.features.get(name) ?? 0
    const problem =
      updateProblem(update, current, config['node.id']) ??
      (level < current ? downgradeProblem(image, update, current) : undefined)
    if (problem !== undefined) {
      const all = 'The update failed for all features since the following feature had an error: '
      throw new ApiError(
        'INVALID_UPDATE_VERSION',
        `${all}Invalid update version ${level} for feature ${name}. ${problem}`,
      )
    }
    if (level !== current && !levels.some((record) => record.name === name))
      levels.push({ type: 'featureLevel', name, level })
  }
  const minIsrRecords = levels.some(({ name, level }) => name === 'eligible.leader.replicas.version' && level > 0)
    ? minInSyncRecords(image, config['min.insync.replicas'])
    : []
  const records: MetadataRecord[] = [...levels, ...minIsrRecords]
  return {
    records: validateOnly ? [] : records,
    atomic: true,
    response: { features: updates.map(({ name }) => ({ name, failed: undefined })) },
  }
}

function updateProblem({ name, level, upgradeType }: Update, current: number, nodeId: number): string | undefined {
  if (level < 0) return 'A feature version cannot be less than 0.'
  const range = supportedFeatures.find((feature) => feature.name === name)
  if (range === undefined) return `Local controller ${nodeId} does not support this feature.`
  const { minLevel, maxLevel } = range
  if (level < minLevel || level > maxLevel)
    return `Local controller ${nodeId} only supports versions ${minLevel}-${maxLevel}`
  if (level > current && upgradeType !== 'upgrade') return "Can't downgrade to a newer version."
  if (level >= current) return undefined
  if (upgradeType === 'upgrade')
    return "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade."
  return undefined
}

/** The levels of `metadata.version` that changed Kafka's metadata format. Kafka does not downgrade past them. */
const metadataFormatChanges: readonly number[] = [8, 11, 13, 14, 15, 17, 23, 30]

function downgradeProblem(image: MetadataImage, { name, level }: Update, current: number): string | undefined {
  if (name === storeFeature.name) return 'The nodes cannot return to an earlier store format.'
  const changesFormat =
    name === 'kraft.version' ||
    (name === 'metadata.version' && metadataFormatChanges.some((change) => level < change && change <= current))
  if (changesFormat) return 'Refusing to perform the requested downgrade because it might delete metadata information.'
  if (name !== 'eligible.leader.replicas.version') return undefined
  // Without ELR, the controller would lose track of which replicas have all acknowledged records, so reject the
  // downgrade while any partition has an empty ISR or a non-empty ELR.
  for (const topic of image.topicsById.values())
    for (const { partition, isr, elr } of topic.partitions)
      if (isr.length === 0 || elr.length > 0)
        return `Partition ${topic.name}-${partition} depends on its eligible leader replicas. Retry when its replicas are in sync.`
  return undefined
}
