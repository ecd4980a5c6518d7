/** The description of a restore, which all of its steps share. */
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis, ProducerId } from '../../../common/ids.ts'
import type { Manifest, SavedTopic } from '../manifest.ts'
import type { Reporter } from '../reporter.ts'
import type { ObjectStore } from '../stores/object-store.ts'

/** A topic of the backup, with its name and configs in the target cluster. */
export interface RestoredTopic extends SavedTopic {
  readonly originalName: string
  /** Identifies the records, so that an interrupted restore cannot be continued with other ones. */
  readonly restoreId: string
}

/** The records to restore. */
export interface RestoreSource extends Reporter {
  readonly store: ObjectStore
  readonly manifest: Manifest
  readonly topics: readonly RestoredTopic[]
  /** For a restore to a point in time: the epoch from which the transactions of each producer are left out. */
  readonly omittedEpochs?: ReadonlyMap<ProducerId, number>
}

/** The source, the destination and the settings of a restore. */
export interface RestoreJob extends RestoreSource {
  readonly cluster: Cluster
  readonly timeoutMs: Millis
  readonly includesGroups: boolean
  /** Whether cluster and group configs, users, ACLs and quotas are restored. `ifNew` requires an unused cluster. */
  readonly settings: 'include' | 'skip' | 'ifNew'
  /** The number of offsets to skip at the end of each partition. */
  readonly offsetGap: number
}
