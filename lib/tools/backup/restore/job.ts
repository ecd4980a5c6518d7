/** The description of a restore, which all of its steps share. */
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Manifest, SavedTopic } from '../manifest.ts'
import type { Reporter } from '../reporter.ts'
import type { ObjectStore } from '../stores/object-store.ts'

/** A topic of the backup, with its name and configs in the target cluster. */
export interface RestoredTopic extends SavedTopic {
  readonly originalName: string
  /** Identifies the records, so that an interrupted restore cannot be continued with other ones. */
  readonly restoreId: string
}

/** The source, the destination and the settings of a restore. */
export interface RestoreJob extends Reporter {
  readonly cluster: Cluster
  readonly timeoutMs: Millis
  readonly store: ObjectStore
  readonly manifest: Manifest
  readonly topics: readonly RestoredTopic[]
  readonly includesGroups: boolean
  /** Whether cluster configs, users, ACLs and quotas are restored. */
  readonly includesSettings: boolean
  /** The number of offsets to skip at the end of each partition. */
  readonly offsetGap: number
  readonly isDryRun: boolean
}
