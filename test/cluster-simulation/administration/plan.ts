/** Extends the plan of a seed with the administration job. */
import type { Seeded } from '../../support/seed.ts'
import { durationMs, type Plan } from '../plan.ts'
import { drawNode, type FaultLimits, isSurvivable } from '../planned-fault.ts'

/** The default lease, which the client timeouts outlast, and a quorum that fails over in proportion. */
export const sessionMs = 2000
const detectorConfigs = {
  'broker.session.timeout.ms': String(sessionMs),
  'broker.heartbeat.interval.ms': '500',
  'controller.quorum.election.timeout.ms': '500',
  'controller.quorum.fetch.timeout.ms': '1000',
}

/** The faults that leave a node running with stale metadata, or delay a request beyond its retry. */
const staleKinds = [
  'pause',
  'pause',
  'cut-link',
  'cut-link',
  'cut-link',
  'isolate',
  'clients-cut',
  'clients-cut',
] as const

export function withAdministration(plan: Plan, choice: Seeded, limits: FaultLimits): Plan {
  const faults = [1, 2, 3].map(() => {
    const kind = choice.pick(staleKinds.filter((one) => isSurvivable(one, limits)))
    const holdMs = 3000 + choice.below(17_000)
    const [atMs, size] = [5000 + choice.below(durationMs - 5000 - holdMs), choice.below(1000) / 1000]
    return { atMs, holdMs, kind, node: drawNode(choice, kind, limits), size, afterWriteMs: undefined }
  })
  return {
    ...plan,
    faults: [...plan.faults, ...faults],
    jobs: [...plan.jobs, 'administration'],
    configs: { ...plan.configs, ...detectorConfigs },
    limits: { ...plan.limits, quorum: { tickMs: 100, fetchWaitMs: 400 } },
  }
}
