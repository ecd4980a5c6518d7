/** The fields in which the manifest of format 2 differs from the current manifest. */
import type { Manifest } from '../../index/index-writer.ts'
import type { Sequence } from './entry-keys.ts'

/** The manifest of format 2, in which `applied` is the sequence number of the last entry that the index includes. */
export interface OldManifest extends Manifest {
  /** All entries up to this one survive a power loss. */
  readonly durable: Sequence
  /** Entries with this or a higher sequence number may exist only in LevelDB's write-ahead log. */
  readonly verifyFrom: Sequence
}
