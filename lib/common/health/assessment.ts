/**
 * The health model: derives the one assessment that all interfaces show. It runs in the caller, because health is
 * needed most when there is no controller.
 */
import type { NodeId } from '../ids.ts'
import { countProblems, type ProblemCounts } from '../partition-problems.ts'
import type { DiskFacts, HealthFacts, PartitionFacts } from './facts.ts'
import { nodeConditions, type NodeState, nodeStates, revivalOf } from './node-conditions.ts'
import { isOutage, type Problem } from './problem.ts'
import { healthProblems } from './problems.ts'
import type { Warning, WarningFacts } from './warning.ts'
import { healthWarnings } from './warnings.ts'

/** The health of a cluster. Null means unknown. */
export interface Assessment {
  readonly rating: 'healthy' | 'degraded' | 'outage' | 'unknown'
  /** Whether an active controller has responded. Otherwise, all metadata is only the last known state. */
  readonly isCurrent: boolean
  readonly nodes: readonly { readonly id: NodeId; readonly state: NodeState; readonly disk: DiskFacts | null }[]
  readonly partitions: ProblemCounts | null
  readonly problems: readonly Problem[]
  readonly warnings: readonly Warning[] | null
  /** Set if the assessment may not cover all partitions. */
  readonly incomplete?: string
}

/** The state in which a problem puts its node. A bad link or an injected fault alone does not change the state. */
const effects: Readonly<Partial<Record<Problem['kind'], { readonly state: NodeState }>>> = {
  ...nodeConditions,
  fenced: { state: 'fenced' },
  slowNode: { state: 'slow' },
  unobserved: { state: 'unknown' },
}

/** Assesses the observations of a cluster. */
export function assess(facts: HealthFacts): Assessment {
  const { controller, partitions } = facts
  const problems = healthProblems(facts)
  const inMaintenance = nodesInMaintenance(facts)
  const stateOf = (id: NodeId): NodeState =>
    nodeStates.find((state) =>
      problems.some(({ kind, nodes }) => effects[kind]?.state === state && nodes.includes(id)),
    ) ?? (inMaintenance.includes(id) ? 'maintenance' : 'running')
  const isCurrent = controller.kind === 'active'
  return {
    rating: ratingOf(problems, facts),
    isCurrent,
    nodes: facts.nodes.map(({ id, disk }) => ({ id, state: stateOf(id), disk })),
    partitions: partitions && countProblems(partitions),
    problems,
    ...(facts.incomplete === undefined ? {} : { incomplete: facts.incomplete }),
    warnings: isCurrent && partitions !== null ? healthWarnings(warningFacts(facts, controller, partitions)) : null,
  }
}

function ratingOf(problems: readonly Problem[], { partitions }: HealthFacts): Assessment['rating'] {
  // A replica with a full disk remains the leader if it has no successor, and then rejects all writes.
  const full = problems.flatMap(({ kind, nodes }) => (kind === 'diskFull' ? nodes : []))
  if (problems.some(isOutage) || partitions?.some(({ leader }) => full.includes(leader)) === true) return 'outage'
  if (problems.length === 0) return 'healthy'
  return partitions === null || problems.every(({ kind }) => kind === 'unobserved') ? 'unknown' : 'degraded'
}

/** Ignores the reports of brokers whose metadata is out of date. */
function nodesInMaintenance({ nodes }: HealthFacts): readonly NodeId[] {
  return [
    ...new Set(nodes.flatMap(({ trend, isFollowing }) => (isFollowing === false ? [] : (trend?.inMaintenance ?? [])))),
  ]
}

function warningFacts(
  facts: HealthFacts,
  { voters, silences }: Extract<HealthFacts['controller'], { kind: 'active' }>,
  partitions: readonly PartitionFacts[],
): WarningFacts {
  const { nodes } = facts
  const trends = nodes.flatMap(({ trend }) => trend ?? [])
  // A broker with stale metadata may report a node that has returned, and a fenced broker may be running.
  const absent = nodes.filter(({ contact, isFollowing }) => contact !== 'responds' && isFollowing !== true)
  const absences = [...trends.flatMap((trend) => trend.absences), ...silences]
  return {
    brokers: nodes.flatMap(({ id, rack, fenced, isCordoned }) =>
      fenced === null ? [] : { id, rack, fenced, isCordoned: isCordoned === true },
    ),
    voters,
    partitions: partitions.map((partition) =>
      partition.removing.length === 0
        ? partition
        : { ...partition, replicas: partition.replicas.filter((id) => !partition.removing.includes(id)) },
    ),
    inMaintenance: nodesInMaintenance(facts),
    losses: trends,
    disks: trends,
    rejections: trends.flatMap(({ rejections = [] }) => rejections),
    absences: absences.filter(({ nodeId }) => absent.some(({ id }) => id === nodeId)),
    revivals: new Map(absent.map((node) => [node.id, revivalOf(node, facts)])),
  }
}
