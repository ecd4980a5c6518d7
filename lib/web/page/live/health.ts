/** Rates the health of the cluster from a snapshot. */
import { isOutage, type Problem } from '../../../common/health/problem.ts'
import { healthProblems } from '../../../common/health/problems.ts'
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

/** Applies the health model to a snapshot. */
export function problemsIn({ at, cluster, health, quorumLostAt }: Picture): readonly Problem[] {
  return healthProblems({
    noController: quorumLostAt !== undefined && at - quorumLostAt >= electionMs ? 'none is responding' : undefined,
    fenced: cluster?.nodes.filter(({ fenced }) => fenced).map(({ id }) => id) ?? [],
    partitions: health && { underMinIsr: 0, ...health },
    reports: cluster?.verdicts ?? [],
  })
}

/** Rates the cluster. An outage means that some partitions or the metadata cannot be written. */
export function healthOf(picture: Picture): ClusterHealth {
  const { cluster, health } = picture
  if (cluster === undefined || health === undefined) return unknownHealth
  const found = problemsIn(picture)
  const outages = found.filter(isOutage)
  const problems = [
    ...[...outages, ...found.filter((problem) => !isOutage(problem))].map(({ summary }) => summary),
    ...cluster.nodes.flatMap(({ id, faults }) =>
      faults.length > 0 ? `Node ${id} has a fault: ${faultText(faults)}` : [],
    ),
  ]
  if (outages.length > 0) return { tone: 'bad', label: 'Outage', problems }
  return problems.length > 0
    ? { tone: 'warn', label: 'Degraded', problems }
    : { tone: 'good', label: 'Healthy', problems }
}
