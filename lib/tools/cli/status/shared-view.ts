/** The parts of `samsa status --json` that local and remote clusters share. Null means unknown or not applicable. */
import type { ForkEntry } from '../../../client/admin/forks.ts'
import type { QuarantineEntry } from '../../../client/admin/quarantine.ts'
import type { QuorumDescription, QuorumReplica } from '../../../client/admin/quorum.ts'
import type { Observation } from '../../../client/health/collector.ts'
import type { Assessment } from '../../../common/health/assessment.ts'
import type { NodeFacts, StoreEntry } from '../../../common/health/facts.ts'
import type { BrokerHealth } from '../../../common/health/reports.ts'
import { exit } from '../../common/failure.ts'
import type { PartitionSummary } from '../shared/partition-summary.ts'
import type { StatusFlags } from './flags.ts'

export interface SharedView {
  readonly health: Assessment
  readonly healthy: boolean
  /** The messages of the problems, the problems and the warnings of `health`, under the keys of earlier releases. */
  readonly problems: readonly string[]
  readonly findings: Assessment['problems']
  readonly warnings: Assessment['warnings']
  readonly quorum:
    | (Pick<QuorumDescription, 'leaderId' | 'leaderEpoch' | 'highWatermark'> & { readonly voters: readonly number[] })
    | null
  readonly partitions: PartitionSummary | null
  /** The nodes that do not join the cluster, because their metadata history has diverged from the cluster's. */
  readonly forks: readonly ForkEntry[]
  /** The quarantined logs, stores and verdicts of the brokers that have responded. */
  readonly quarantine: readonly QuarantineEntry[]
  readonly stores: readonly StoreEntry[]
  readonly verdicts: readonly BrokerHealth[]
}

/** The share of a node in the quorum and in the partitions. */
export interface NodeDuties {
  readonly quorumRole: 'leader' | 'voter' | 'observer' | null
  /** The end offset of the node's metadata log. `metadataLag` is its distance from the leader's. */
  readonly metadataOffset: number | null
  readonly metadataLag: number | null
  readonly partitionsLed: number | null
  readonly replicas: number | null
}

export function sharedView({ health, quorum, topics, hiddenTopics, forks, nodes }: Observation): SharedView {
  return {
    health,
    healthy: health.rating === 'healthy',
    problems: health.problems.map(({ message }) => message),
    findings: [...health.problems, ...explainedFencings(health, nodes)],
    warnings: health.warnings,
    quorum: quorum && {
      leaderId: quorum.leaderId,
      leaderEpoch: quorum.leaderEpoch,
      highWatermark: quorum.highWatermark,
      voters: quorum.voters.map(({ id }) => id),
    },
    partitions: topics && health.partitions && { topics: topics.length + hiddenTopics, ...health.partitions },
    forks,
    quarantine: nodes.flatMap(({ quarantine }) => quarantine),
    stores: nodes.flatMap(({ store }) => store ?? []),
    verdicts: nodes.flatMap(({ verdicts }) => verdicts ?? []),
  }
}

/** `health` reports only the cause of a fencing, such as a dead node. Monitors select `findings` by the fencing. */
function explainedFencings({ problems }: Assessment, nodes: readonly NodeFacts[]): Assessment['problems'] {
  const isListed = (id: number): boolean =>
    problems.some((problem) => ['fenced', 'fork'].includes(problem.kind) && problem.nodes.includes(id))
  return nodes
    .filter(({ id, fenced }) => fenced === true && !isListed(id))
    .map(({ id, contact }) => ({
      kind: 'fenced',
      nodes: [id],
      summary: `Node ${id} is ${contact === 'responds' ? 'fenced' : 'down'}`,
      message: `Broker ${id} is fenced: it is down, or cannot reach the active controller.`,
      command: null,
    }))
}

export function dutiesOf({ id, address }: NodeFacts, { quorum, partitions }: Observation): NodeDuties {
  const replica = quorum === null ? undefined : quorumReplicas(quorum).find((candidate) => candidate.id === id)
  const metadataOffset = replica === undefined || replica.logEndOffset < 0 ? null : replica.logEndOffset
  const all = address === null ? null : partitions
  return {
    quorumRole: replica?.role ?? null,
    metadataOffset,
    metadataLag: quorum === null || metadataOffset === null ? null : metadataLag(quorum, metadataOffset),
    partitionsLed: all?.filter(({ leader }) => leader === id).length ?? null,
    replicas: all?.filter(({ replicas }) => replicas.includes(id)).length ?? null,
  }
}

/** Returns the exit code for a cluster that has no problems. */
export function exitCodeOfWarnings(warnings: Assessment['warnings'], { failOnWarning }: StatusFlags): number {
  // Any client could otherwise make the check fail.
  const isClear = warnings?.every(({ kind }) => kind === 'rejectedClient') === true
  return failOnWarning === true && !isClear ? exit.failed : exit.ok
}

/** Returns how far a metadata log that ends at `offset` lags behind the leader's log. */
export function metadataLag(quorum: QuorumDescription, offset: number): number {
  const end = quorum.voters.find(({ id }) => id === quorum.leaderId)?.logEndOffset ?? quorum.highWatermark
  return Math.max(0, end - offset)
}

/** Replicas of the metadata log with their roles, voters first. */
export function quorumReplicas(
  quorum: QuorumDescription,
): readonly (QuorumReplica & { readonly role: 'leader' | 'voter' | 'observer' })[] {
  return [
    ...quorum.voters.map((replica) => ({
      ...replica,
      role: replica.id === quorum.leaderId ? ('leader' as const) : ('voter' as const),
    })),
    ...quorum.observers.map((replica) => ({ ...replica, role: 'observer' as const })),
  ]
}
