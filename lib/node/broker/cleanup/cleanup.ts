/** Background work on logs: retention and compaction. */
import type { Millis } from '../../../common/ids.ts'
import type { AgingClock, Logger, Random } from '../../../common/deps.ts'
import type { CodecQueue } from '../codecs/codec-queue.ts'
import type { Partition } from '../partition.ts'
import { Cleaner, type CleanerSettings } from './cleaner.ts'
import { Retention } from './retention.ts'
import type { Turns } from '../../../io/turns.ts'

/** Options that are fixed at startup. */
export interface CleanupOptions {
  /** `log.retention.check.interval.ms` */
  readonly retentionCheckMs: Millis
  /** `log.initial.task.delay.ms` */
  readonly maxFirstCheckMs: Millis
  /** `log.cleaner.enable` */
  readonly compacts: boolean
  readonly cleanerSettings: () => CleanerSettings
  readonly random: Random
  /** Receives the function that reports the memory of compaction. */
  readonly memory?: { usedBytes: () => number }
}

/** Dependencies of retention and compaction. */
export interface CleanupDeps {
  readonly partitions: { all(): Iterable<Partition> }
  readonly backups?: { suspendsCleanup(partition: Partition): boolean }
  readonly codecs: CodecQueue
  readonly clock: AgingClock
  readonly logger: Logger
  readonly turns: Turns
}

/** Starts retention and compaction, which run until the returned handle is closed. */
export function startCleanup(options: CleanupOptions, deps: CleanupDeps): { close(): Promise<void> } {
  const retention = new Retention(options.retentionCheckMs, options.maxFirstCheckMs, deps)
  const cleaner = options.compacts
    ? new Cleaner({ ...deps, random: options.random, settings: options.cleanerSettings })
    : undefined
  if (options.memory !== undefined) options.memory.usedBytes = () => cleaner?.mapBytes ?? 0
  return {
    close: async () => {
      await Promise.all([retention.close(), cleaner?.close()])
    },
  }
}
