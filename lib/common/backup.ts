/** Definitions that nodes and the backup tool share. */
import type { Acl } from './acls.ts'
import type { Millis, NodeId, TopicId } from './ids.ts'

/** The topic config that reserves a topic for a restore. Its value identifies that restore. */
export const restoringConfig = 'samsa.restoring'

/**
 * A node discards a backup's cut (its chosen end offsets) after this time without a request, so that a hung backup
 * cannot suspend retention for long.
 */
export const cutExpiryMs: Millis = 60_000

/** The longest pause of transaction commits that a node accepts. */
export const maxCommitPauseMs: Millis = 2000

type Configs = Readonly<Record<string, string>>

/** A topic in the metadata. */
export interface ExportedTopic {
  readonly name: string
  readonly topicId: TopicId
  readonly isInternal: boolean
  readonly replicas: number
  /** The leader of each partition, or -1. */
  readonly leaders: readonly NodeId[]
  readonly configs: Configs
}

/** The stored SCRAM keys of a user, in base64. Never log them. */
export interface ExportedCredential {
  readonly user: string
  readonly mechanism: string
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
  readonly iterations: number
}

/** The quotas of one entity, with the names that DescribeClientQuotas uses. */
export interface ExportedQuotas {
  readonly entity: readonly { readonly entityType: string; readonly entityName: string | null }[]
  readonly values: Readonly<Record<string, number>>
}

/** The settings that do not belong to a topic or to a single node. Backups store this structure unchanged. */
export interface ExportedSettings {
  readonly clusterConfigs: Configs
  readonly groupConfigs: readonly { readonly groupId: string; readonly configs: Configs }[]
  readonly credentials: readonly ExportedCredential[]
  readonly acls: readonly Acl[]
  readonly quotas: readonly ExportedQuotas[]
}

/** The response to BackupMetadata. */
export interface ExportedMetadata {
  readonly clusterId: string
  readonly topics: readonly ExportedTopic[]
  readonly settings: ExportedSettings
}
