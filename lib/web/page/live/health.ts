/** Rates the health of the cluster from a snapshot. */
import { plural } from '../../../common/quantities.ts'
import { faultText } from './moments.ts'
import type { Picture } from './picture.ts'

/** An election normally takes less time than this. */
const electionMs = 4000

/** The health of the cluster, with a phrase for each problem, worst first. */
export interface ClusterHealth {
  readonly tone: 'good' | 'warn' | 'bad' | 'plain'
  readonly label: 'Healthy' | 'Degraded' | 'Outage' | 'Unknown'
  readonly problems: readonly string[]
}

/** The health while no node is responding. */
export const unknownHealth: ClusterHealth = { tone: 'plain', label: 'Unknown', problems: [] }

/** Rates the cluster. An outage means that some partitions or the metadata cannot be written. */
export function healthOf({ at, cluster, health, quorumLostAt }: Picture): ClusterHealth {
  if (cluster === undefined || health === undefined) return unknownHealth
  const down = cluster.nodes.filter(({ fenced }) => fenced).map(({ id }) => id)
  const outages = [
    quorumLostAt !== undefined && at - quorumLostAt >= electionMs && 'No active controller is responding',
    health.offline > 0 && plural(health.offline, 'partition has no leader', 'partitions have no leader'),
  ].filter((problem) => problem !== false)
  const problems = [
    ...outages,
    down.length > 0 && (down.length === 1 ? `Node ${down.join()} is down` : `Nodes ${down.join(', ')} are down`),
    health.underReplicated > 0 &&
      plural(health.underReplicated, 'partition is under-replicated', 'partitions are under-replicated'),
    ...cluster.nodes.map(({ id, faults }) => faults.length > 0 && `Node ${id} has a fault: ${faultText(faults)}`),
  ].filter((problem) => problem !== false)
  if (outages.length > 0) return { tone: 'bad', label: 'Outage', problems }
  return problems.length > 0
    ? { tone: 'warn', label: 'Degraded', problems }
    : { tone: 'good', label: 'Healthy', problems }
}
