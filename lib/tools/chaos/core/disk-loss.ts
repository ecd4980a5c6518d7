/** Decides whether a cluster can lose the disks of some nodes without losing data. */
import { enumeration, nodeNames } from '../../../common/enumeration.ts'
import type { NodeId, Offset } from '../../../common/ids.ts'

/** The state of a cluster's replicas. */
export interface ReplicaState {
  /** The nodes that are running. A node that is down may already have lost its disk, so it never counts as a copy. */
  readonly running: readonly NodeId[]
  readonly partitions: readonly {
    readonly name: string
    readonly replicas: readonly NodeId[]
    readonly isr: readonly NodeId[]
  }[]
  /** The voters of the metadata quorum, and its high watermark. */
  readonly voters: readonly { readonly id: NodeId; readonly logEndOffset: Offset }[]
  readonly highWatermark: Offset
}

const maxNamedPartitions = 3

/** Describes the data that may be lost with these nodes' disks, in one sentence per risk. */
export function diskLossRisks(victims: readonly NodeId[], state: ReplicaState): readonly string[] {
  const { running, partitions, voters, highWatermark } = state
  const survives = (id: NodeId): boolean => running.includes(id) && !victims.includes(id)
  const risks: string[] = []
  const exposed = partitions
    .filter(({ replicas, isr }) => replicas.some((id) => victims.includes(id)) && !isr.some(survives))
    .map(({ name }) => name)
  if (exposed.length > 0) {
    const more = exposed.length > maxNamedPartitions ? [`${exposed.length - maxNamedPartitions} more`] : []
    const names = enumeration([...exposed.slice(0, maxNamedPartitions), ...more])
    risks.push(`No other running node is in sync for ${names}, so acknowledged records may be lost.`)
  }
  const complete = voters.filter(({ id, logEndOffset }) => survives(id) && logEndOffset >= highWatermark)
  if (voters.some(({ id }) => victims.includes(id)) && complete.length <= voters.length / 2)
    risks.push(
      `Without ${nodeNames(victims)}, only ${complete.length} of ${voters.length} voters would have the complete metadata log, so the cluster may not recover.`,
    )
  return risks
}
