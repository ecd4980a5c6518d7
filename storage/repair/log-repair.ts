/** The LogRepair implementation. */
import { assert } from '../../lib/common/assert.ts'
import type { LogRepair } from '../corruption.ts'
import type { LogHost } from '../log/log-host.ts'
import { StoredLog } from '../log/stored-log.ts'
import type { PartitionLog } from '../types.ts'
import { replaceBatches } from './replace-batches.ts'
import { acceptEnd, restoreState } from './restore-state.ts'

export function repairOf(log: PartitionLog, host: LogHost<StoredLog>, checkpoint: () => Promise<void>): LogRepair {
  assert(log instanceof StoredLog, 'a store repairs only its own logs')
  return {
    replaceBatches: (copiesOf, mayPurge) => replaceBatches(log, { host, checkpoint, copiesOf, mayPurge }),
    acceptEnd: () => acceptEnd(log, host),
    restoreState: (highWatermark) => restoreState(log, host, highWatermark),
  }
}
