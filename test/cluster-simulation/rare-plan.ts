/** Extends the plan of an ordinary seed with faults at protocol steps, and with jobs that need their own conditions. */
import type { Millis } from '../../lib/common/ids.ts'
import { type Seeded, seeded } from '../support/seed.ts'
import { range } from '../support/range.ts'
import { drawMoments } from './moments.ts'
import { durationMs, type Plan } from './plan.ts'
import {
  drawFault,
  drawNode,
  type FaultLimits,
  isSurvivable,
  type PlannedFault,
  refusalKinds,
} from './planned-fault.ts'
import { shapes } from './shape.ts'
import { withAdministration } from './administration/plan.ts'

/** The kinds of steps. ISR expansions are listed separately, because they race with the restart of the new member. */
const stepKinds = ['mark', 'mark', 'mark', 'client', 'client', 'peer', 'controller', 'controller ISR expansion']

const kindsAtSteps = [
  ...(['kill', 'kill', 'kill', 'power', 'power', 'pause', 'pause', 'isolate', 'new-leaders'] as const),
  ...(['replaced-disk', 'wiped-disk', 'stalled-disk', 'briefly-full-disk'] as const),
]

/** The extensions have their own random source, so they do not change the other scenarios of a seed. */
export function withRareHistories(plan: Plan, seed: number): Plan {
  const choice = seeded(seed + 2 ** 30)
  const isOneIn = (count: number): boolean => choice.below(count) === 0
  const limits = { ...plan, beginMs: 0, endMs: durationMs, shape: shapes[plan.shape] }
  const [isUnclean, hasExpiry, hasBackups] = [isOneIn(6) && limits.shape.replicas > 1, isOneIn(6), isOneIn(6)]
  const added = [
    ...(isOneIn(2) ? [1, 2, 3, 4, 5].flatMap(() => drawStepFault(choice, limits)) : []),
    ...(isUnclean ? [5000, 24_000].map((fromMs) => drawLostLeader(choice, fromMs)) : []),
  ]
  // The model of the expiry assumes that the clocks agree.
  const kept = plan.faults.filter(({ kind }) => !hasExpiry || !kind.startsWith('clock'))
  const extended = {
    ...plan,
    faults: [...kept, ...added],
    moments: [...plan.moments, ...drawMoments(choice, added, false)].sort((a, b) => a - b),
    jobs: [
      ...plan.jobs,
      ...(isUnclean ? (['unclean elections'] as const) : []),
      ...(hasExpiry ? (['expiring offsets'] as const) : []),
      ...(hasBackups ? (['backup cuts'] as const) : []),
    ],
    configs: { ...plan.configs, ...(hasExpiry ? { 'offsets.retention.check.interval.ms': '2000' } : {}) },
  }
  return withRefusals(isOneIn(5) ? withAdministration(extended, choice, limits) : extended, seed, limits)
}

/**
 * Adds refused connections. A broker rarely talks to a dedicated controller that is not active, so a cluster with such
 * controllers gets handovers long before and after restarts of its brokers.
 */
function withRefusals(plan: Plan, seed: number, limits: FaultLimits): Plan {
  const choice = seeded(seed + 2 ** 28)
  const isRefusing = limits.shape.replicas > 1 && choice.below(plan.jobs.includes('administration') ? 1 : 3) === 0
  const draw = (kind, role, beginMs, endMs) => {
    const nodes = range(limits.shape.roles.length).filter((node) => limits.shape.roles[node] === role)
    return { ...drawFault(choice, kind, { ...limits, beginMs, endMs }), node: choice.pick(nodes) }
  }
  const added = [
    ...(isRefusing ? range(3) : []).map(() =>
      drawFault(choice, choice.pick(refusalKinds), { ...limits, beginMs: 5000 }),
    ),
    ...(plan.shape === 'dedicated controllers' ? range(3) : []).flatMap(() => [
      draw('new-leaders', 'controller', 2000, 15_000),
      draw('kill', 'broker', 10_000, 35_000),
      draw('new-leaders', 'controller', 30_000, durationMs),
    ]),
  ]
  return { ...plan, faults: [...plan.faults, ...added] }
}

/** Draws a fault at a step. It often follows a restart of its node, because a recovery has most of the rare steps. */
function drawStepFault(choice: Seeded, limits: FaultLimits): readonly PlannedFault[] {
  const step = choice.pick(stepKinds)
  const kind = choice.pick(kindsAtSteps.filter((one) => isSurvivable(one, limits)))
  const fault = {
    atMs: 3000 + choice.below(45_000),
    holdMs: 100 + choice.below(choice.pick([1000, 8000])),
    kind,
    node: drawNode(choice, kind, limits),
    size: choice.below(1000) / 1000,
    afterWriteMs: choice.pick([0, choice.below(3), choice.below(80)]),
  }
  const restart = { ...fault, kind: 'kill', holdMs: 100 + choice.below(2000), afterWriteMs: undefined } as const
  return [...(step.includes('ISR') || choice.below(3) === 0 ? [restart] : []), { ...fault, step }]
}

function drawLostLeader(choice: Seeded, fromMs: Millis): PlannedFault {
  const [atMs, holdMs, size] = [fromMs + choice.below(10_000), 4000 + choice.below(6000), choice.below(1000) / 1000]
  return { atMs, holdMs, kind: 'lost-leader', node: 0, size, afterWriteMs: undefined }
}
