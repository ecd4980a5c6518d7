/** Warns about the partitions and the quorum that the loss of one rack would stop. */
import { enumeration, nodeNames } from '../enumeration.ts'
import type { NodeId } from '../ids.ts'
import { addTo } from '../lists.ts'
import { plural } from '../quantities.ts'
import type { PlacedPartition, Warning, WarningFacts } from './warning.ts'

type Racks = ReadonlyMap<NodeId, string>

/** The cheapest change that lets a partition survive the loss of any rack. A number is a new replication factor. */
type Remedy = 'moreRacks' | 'rebalance' | number

const maxNamedTopics = 3

/** Returns the warnings. A cluster in a single rack gets none, because it is not meant to survive that rack's loss. */
export function rackWarnings({ brokers, voters, partitions }: WarningFacts): readonly Warning[] {
  const racks: Racks = new Map(brokers.flatMap(({ id, rack }) => (rack === null ? [] : [[id, rack] as const])))
  const rackCount = new Set(racks.values()).size
  if (rackCount < 2) return []
  const atRisk = new Map<Remedy, PlacedPartition[]>()
  for (const partition of partitions)
    if (criticalRackOf(partition, racks) !== undefined) addTo(atRisk, remedyFor(partition, rackCount), partition)
  return [
    ...quorumWarning(voters, racks),
    ...[...atRisk].map(([remedy, affected]) => partitionWarning(affected, remedy, racks)),
  ]
}

/** Returns a rack without which fewer than `needed` of the nodes remain, if there is one. */
function criticalRack(ids: readonly NodeId[], needed: number, racks: Racks): string | undefined {
  return ids
    .map((id) => racks.get(id))
    .find((rack) => rack !== undefined && ids.filter((id) => racks.get(id) !== rack).length < needed)
}

function criticalRackOf({ replicas, minInsyncReplicas }: PlacedPartition, racks: Racks): string | undefined {
  return criticalRack(replicas, Math.min(minInsyncReplicas, replicas.length), racks)
}

function remedyFor({ replicas, minInsyncReplicas }: PlacedPartition, rackCount: number): Remedy {
  if (rackCount <= minInsyncReplicas) return 'moreRacks'
  return replicas.length <= minInsyncReplicas ? minInsyncReplicas + 1 : 'rebalance'
}

function quorumWarning(voters: readonly NodeId[], racks: Racks): readonly Warning[] {
  const rack = criticalRack(voters, Math.floor(voters.length / 2) + 1, racks)
  if (rack === undefined) return []
  const nodes = voters.filter((id) => racks.get(id) === rack)
  const summary = `The loss of rack "${rack}" would stop the metadata quorum`
  const message = `${summary}, because the quorum has no majority without ${nodeNames(nodes)}. Start controllers in other racks and make them voters, until the voters are spread over at least three racks.`
  return [{ kind: 'quorumInRack', nodes, summary, message, command: 'samsa quorum add-voter ID' }]
}

function partitionWarning(affected: readonly PlacedPartition[], remedy: Remedy, racks: Racks): Warning {
  const critical = [...new Set(affected.map((partition) => `"${criticalRackOf(partition, racks)}"`))].sort()
  const topics = [...new Set(affected.map(({ topic }) => topic))].sort()
  const more = topics.length > maxNamedTopics ? [plural(topics.length - maxNamedTopics, 'other topic')] : []
  const names = enumeration([
    ...topics.slice(0, maxNamedTopics).map((topic) => (topic === '' ? 'hidden topics' : `"${topic}"`)),
    ...more,
  ])
  const summary = `${plural(affected.length, 'partition')} would not survive the loss of a rack`
  const cause = `${plural(affected.length, 'partition')} of ${names} would have fewer than "min.insync.replicas" replicas after the loss of rack ${critical.join(' or ')}.`
  const message = remedy === 'moreRacks' ? `${cause} Start brokers in another rack first.` : cause
  const command =
    typeof remedy === 'number'
      ? `samsa reassign execute --topics ${topics.map((topic) => topic || 'NAMES').join(',')} --replication-factor ${remedy} --wait`
      : 'samsa cluster rebalance'
  return { kind: 'partitionsInRack', nodes: [], summary, message, command }
}
