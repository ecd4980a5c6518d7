/** Definitions that nodes and the backup tool share. */
import type { Acl } from './acls.ts'
import type { IdentifiedEpoch } from './epoch-ids.ts'
import type { Millis, NodeId, Offset, TopicId } from './ids.ts'

/** The topic config that reserves a topic for a restore. Its value identifies that restore. */
export const restoringConfig = 'samsa.restoring'

/**
 * A node discards a backup's cut (its chosen end offsets) after this time without a request, so that a hung backup
 * cannot suspend retention for long.
 */
export const cutExpiryMs: Millis = 60_000

/** The longest pause of transaction commits that a node accepts. */
export const maxCommitPauseMs: Millis = 2000

/** Config values by name. */
export type Configs = Readonly<Record<string, string>>

/**
 * The topic configs whose defaults a restore needs to know, each with the cluster config that it inherits from. The
 * fallbacks apply to nodes and backups of version 0.4.0, which do not report their static configs.
 */
export const inheritedConfigs = {
  'cleanup.policy': { from: 'log.cleanup.policy', fallback: 'delete' },
  'retention.ms': { from: 'log.retention.ms', fallback: '604800000' },
  'retention.bytes': { from: 'log.retention.bytes', fallback: '-1' },
  'delete.retention.ms': { from: 'log.cleaner.delete.retention.ms', fallback: '86400000' },
  'min.compaction.lag.ms': { from: 'log.cleaner.min.compaction.lag.ms', fallback: '0' },
  'min.insync.replicas': { from: 'min.insync.replicas', fallback: '1' },
} as const

/** The latest epochs of the metadata log, oldest first, and its committed end. */
export interface ExportedLineage {
  readonly epochs: readonly (IdentifiedEpoch & { readonly startOffset: Offset })[]
  readonly endOffset: Offset
}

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
  /** Version 0.4.0 reports neither this field nor the next one. */
  readonly lineage?: ExportedLineage | undefined
  /** The effective defaults of `inheritedConfigs`. */
  readonly topicDefaults?: Configs | undefined
}

/**
 * Returns the end of the unreadable range that an error message names, because BackupRead has no field for it. Brokers
 * of 0.8.0 and earlier name a range only for a wrong checksum.
 */
export function damagedUntil(message: string | null): Offset | undefined {
  const [, last] = /offsets \d+ to (\d+) are damaged/.exec(message ?? '') ?? []
  return last === undefined ? undefined : Number(last) + 1
}

/** The end of the error message with which a broker reports that its log differs from the records of a backup. */
export const otherRecordsText = 'has other records than the backup'
