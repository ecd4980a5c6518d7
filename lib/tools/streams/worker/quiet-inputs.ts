/**
 * Reports which source partitions are quiet. A partition also delivers nothing while its leader is down,
 * or while other partitions fill the fetches, so each report is based on the end offset that its leader returns.
 */
import { latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis } from '../../../common/ids.ts'
import { defaultIdleMs } from '../core/task-time.ts'
import type { Plan } from '../core/types.ts'
import { usesTime } from '../plan.ts'
import type { RunningTask } from './running-task.ts'

const requestMs: Millis = 10_000
/** A shorter pause between two records is not worth a report. */
const minQuietMs: Millis = 500
/** Other processes may be waiting for this one's quiet partitions, so reports never stop. */
const maxIntervalMs: Millis = 30_000

/** Detects the quiet partitions of one worker. */
export class QuietInputs {
  readonly #cluster: Cluster
  readonly #plan: Plan
  #requestedAt: Millis = -Infinity
  #isRequesting = false

  constructor(cluster: Cluster, plan: Plan) {
    this.#cluster = cluster
    this.#plan = plan
  }

  /** Reports to the tasks if a report is due. The caller must then let them process. Throws KafkaError. */
  async report(tasks: readonly RunningTask[]): Promise<void> {
    const now = this.#cluster.deps.clock.monotonic()
    // Report less often the longer all input is quiet, because each report writes time markers downstream.
    const intervalMs = Math.min(maxIntervalMs, ...tasks.map(({ activeAt }) => (now - activeAt) / 20))
    if (this.#isRequesting || now - this.#requestedAt < intervalMs || !usesTime(this.#plan)) return
    const quiet = tasks.flatMap((task) => task.quietSince(now - minQuietMs))
    if (quiet.length === 0) return
    this.#requestedAt = now
    this.#isRequesting = true
    try {
      const queries = quiet.map((partition) => ({ ...partition, timestamp: latestTimestamp }))
      const listed = await listOffsets(this.#cluster, queries, requestMs, 'readCommitted')
      const ends = new Map(listed.map((end) => [partitionKey(end), end.offset]))
      const { idleAfterMs = defaultIdleMs } = this.#plan
      for (const task of tasks) task.reportQuiet((partition) => ends.get(partitionKey(partition)), now, idleAfterMs)
    } finally {
      this.#isRequesting = false
    }
  }
}
