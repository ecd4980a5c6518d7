/** Resolves the topic configs that determine what a backup can restore, and what happens to restored records. */
import { type Configs, type ExportedMetadata, inheritedConfigs } from '../../common/backup.ts'

/** The defaults of a cluster, or of the cluster that a backup was taken from. */
export type TopicDefaults = Pick<ExportedMetadata, 'settings' | 'topicDefaults'>

/** The effective configs of a topic. */
export interface TopicSettings {
  readonly deletes: boolean
  readonly compacts: boolean
  readonly retentionMs: number
  readonly retentionBytes: number
  readonly deleteRetentionMs: number
  readonly minCompactionLagMs: number
  readonly minInSyncReplicas: number
}

/** Applies a cluster's defaults to the configs of a topic. `changed` has cluster configs that are about to be set. */
export function topicSettings(own: Configs, cluster: TopicDefaults, changed: Configs = {}): TopicSettings {
  const value = (name: keyof typeof inheritedConfigs): string => {
    const { from, fallback } = inheritedConfigs[name]
    return (
      own[name] ?? changed[from] ?? cluster.topicDefaults?.[name] ?? cluster.settings.clusterConfigs[from] ?? fallback
    )
  }
  return {
    deletes: value('cleanup.policy').includes('delete'),
    compacts: value('cleanup.policy').includes('compact'),
    retentionMs: Number(value('retention.ms')),
    retentionBytes: Number(value('retention.bytes')),
    deleteRetentionMs: Number(value('delete.retention.ms')),
    minCompactionLagMs: Number(value('min.compaction.lag.ms')),
    minInSyncReplicas: Number(value('min.insync.replicas')),
  }
}
