/** Detects partitions that make no progress although no fault is active and all brokers respond. */
import type { Millis, NodeId, Offset } from '../../../../common/ids.ts'
import type { TenantAnomaly } from './events.ts'

/** A partition may make no progress for this long. */
export const stallMs: Millis = 10_000

/** The state of a partition. An offset is -1 if the broker responded with an error. */
export interface PartitionSample {
  readonly topic: string
  readonly partition: number
  readonly leaderEnd: Offset
  readonly highWatermark: Offset
  readonly replicas: readonly ReplicaSample[]
}

/** The state of a replica. */
export interface ReplicaSample {
  readonly id: NodeId
  readonly end: Offset
  readonly isInSync: boolean
  /** Whether the leader deliberately keeps the replica out of the ISR, because its broker was slow. */
  readonly isOnProbation: boolean
}

/** Describes all pending work of a partition. A description changes exactly if that work makes progress. */
function pendingWork({ leaderEnd, highWatermark, replicas }: PartitionSample): readonly string[] {
  if (leaderEnd < 0) return ['no leader served the partition']
  const ofReplicas = replicas.flatMap(({ id, end, isInSync, isOnProbation }) => {
    if (end < leaderEnd) return `the replica on node ${id} stayed behind its leader at offset ${end}`
    return isInSync || isOnProbation ? [] : `the replica on node ${id} had caught up, but stayed out of the ISR`
  })
  const mayAdvance = replicas.every(({ end, isInSync }) => isInSync && end > highWatermark)
  return mayAdvance ? [...ofReplicas, `the high watermark stayed at ${highWatermark}`] : ofReplicas
}

/** Tracks all partitions during one period without faults. */
export class ProgressCheck {
  /** The time since which each piece of work has been pending, or Infinity once it has been reported. */
  #pendingSince = new Map<string, Millis>()
  /** The first known end offset of each leader. */
  readonly #goals = new Map<string, Offset>()

  /** Returns the stalls that have just reached `stallMs`. */
  findStalls(now: Millis, samples: readonly PartitionSample[]): readonly TenantAnomaly[] {
    const stalls: TenantAnomaly[] = []
    const pendingSince = new Map<string, Millis>()
    for (const sample of samples) {
      const { topic, partition, leaderEnd: offset } = sample
      for (const work of pendingWork(sample)) {
        const key = `${topic}/${partition} ${work}`
        const since = this.#pendingSince.get(key) ?? now
        const isStalled = now - since >= stallMs
        if (isStalled)
          stalls.push({ kind: 'stalled', topic, partition, offset, text: `${work} for ${stallMs / 1000} s` })
        pendingSince.set(key, isStalled ? Infinity : since)
      }
    }
    this.#pendingSince = pendingSince
    return stalls
  }

  /** Returns whether all replicas are in sync, and have all records that their leaders had in the first call. */
  hasCaughtUp(samples: readonly PartitionSample[]): boolean {
    const behind = samples.filter(({ topic, partition, leaderEnd, replicas }) => {
      if (leaderEnd < 0) return true
      const key = `${topic}/${partition}`
      // A new leader may have a shorter log.
      const goal = Math.min(leaderEnd, this.#goals.get(key) ?? leaderEnd)
      this.#goals.set(key, goal)
      return replicas.some(({ end, isInSync }) => end < goal || !isInSync)
    })
    return behind.length === 0
  }
}
