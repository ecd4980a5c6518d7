/** Checks the internal invariants of a cluster during a whole history. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { Scene } from '../faults/scene.ts'
import type { Plan } from '../plan.ts'
import { caches } from './caches.ts'
import { Durability } from './durability.ts'
import type { Fail, Invariants } from './internals.ts'
import { lostLeaderships } from './leadership.ts'
import { liveness } from './liveness.ts'
import { logStates } from './log-state.ts'
import { Metadata, uniqueProducerIds } from './metadata.ts'
import { isrOrdering, markerOrdering, pollOrdering, raftOrdering, shareStateOrdering } from './ordering.ts'
import { listen } from './probes.ts'
import { Recovery } from './recovery.ts'
import { replicationProgress } from './replication-progress.ts'
import { segments } from './segments.ts'

const sweepMs: Millis = 1000

/** Installs the invariant checks. Must be called before the nodes start. */
export function watchInvariants(scene: Scene, plan: Plan, fail: Fail): void {
  const { internals, later } = scene
  const all: readonly Invariants[] = [
    internals,
    // These rules assume that the cluster has a single history.
    ...(plan.restores
      ? []
      : [
          new Durability(internals, plan, fail),
          new Recovery(internals, fail),
          new Metadata(internals, fail),
          markerOrdering(fail),
          shareStateOrdering(fail),
          isrOrdering(internals, fail),
          lostLeaderships(internals, plan, fail),
          liveness(scene, plan, fail),
        ]),
    raftOrdering(internals, fail),
    pollOrdering(internals, fail),
    uniqueProducerIds(fail),
    logStates(internals, fail),
    segments(internals, fail),
    caches(internals, plan, fail),
    replicationProgress(internals, fail),
  ]
  listen(all)
  const sweep = (): void => {
    for (const invariants of all) invariants.sweep?.()
    later(sweepMs, sweep)
  }
  later(sweepMs, sweep)
}
