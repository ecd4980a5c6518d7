/** The options of the simulated brokers in broker-world.ts. */
import type { Logger } from '../../../lib/common/deps.ts'
import type { CleanupOptions } from '../../../lib/node/broker/cleanup/cleanup.ts'
import type { Participation } from '../../../lib/node/broker/transactions/types.ts'
import { systemRandom } from '../../../lib/common/system-deps.ts'

/** The options that all nodes share. */
export interface WorldOptions {
  readonly flushBeforeAck?: boolean
  readonly lagMs?: number
  /** Whether a jump of the clock counts as a suspension, as in a real node. */
  readonly hasRunningClock?: boolean
  /** Whether retention and compaction run, once a minute. */
  readonly cleanup?: boolean
  readonly logger?: Logger
  /** The transaction coordinators. Without them, transactional requests are rejected. */
  readonly participation?: Participation
}

export const everyMinute: CleanupOptions = {
  maxFirstCheckMs: 30_000,
  retentionCheckMs: 60_000,
  compacts: true,
  cleanerSettings: () => ({ backoffMs: 60_000, bytesPerSecond: Infinity, mapBytes: 1 << 20 }),
  random: systemRandom,
}
