/**
 * The records that a newly active controller writes first, to bootstrap a new cluster or to complete the unfinished
 * work of the previous controller.
 */
import { shareFeature } from '../../common/share-groups.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { SecurityRecord } from '../metadata/security-records.ts'
import { initialFeatures, clusterMinInSync } from './features.ts'
import { unfinishedUpdates } from './leader-isr-updates.ts'
import { storeFeature } from '../../common/store-feature.ts'
import { streamsFeature } from '../../common/streams-groups.ts'
import type { Steps } from '../../common/steps.ts'

/**
 * Returns the first records of a new cluster: the initial security settings, the feature levels, and the cluster-wide
 * min.insync.replicas, on which all brokers must agree for eligible leader replicas (KIP-966).
 */
export function bootstrapRecords(config: BrokerConfig): MetadataRecord[] {
  return [...initialSecurity(config), ...initialFeatures(), clusterMinInSync(String(config['min.insync.replicas']))]
}

/** Returns the initial users and ACLs. Without them, no client could authenticate in order to create other users. */
function initialSecurity(config: BrokerConfig): SecurityRecord[] {
  const text = config['samsa.initial.security']
  return text === null ? [] : (JSON.parse(text) as SecurityRecord[])
}

/**
 * Returns the records that are missing from the log, which is usually none. These are the bootstrap records of a new
 * cluster, the feature levels of a cluster that predates them, or the leader and ISR updates that the previous
 * controller did not finish. They do not need to be written atomically.
 */
export function* activationRecords(image: MetadataImage, config: BrokerConfig): Steps<MetadataRecord[]> {
  if (image.features.size > 0) return yield* unfinishedUpdates(image, config)
  const hasMinIsr = image.configs.get(configKey('broker', ''))?.has('min.insync.replicas') === true
  const records = hasMinIsr ? initialFeatures() : bootstrapRecords(config)
  // A cluster that already has brokers is being upgraded, and its operator decides when to enable these features.
  const optional: readonly string[] = [shareFeature.name, streamsFeature.name, storeFeature.name]
  return image.brokers.size === 0
    ? records
    : records.filter((record) => record.type !== 'featureLevel' || !optional.includes(record.name))
}
