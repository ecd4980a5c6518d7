/** The words and colours for the server's assessment of the cluster. */
import type { Assessment } from '../../../common/health/assessment.ts'
import type { NodeState } from '../../../common/health/node-conditions.ts'
import { isOutage } from '../../../common/health/problem.ts'
import type { Picture } from './picture.ts'

interface Look {
  readonly tone: 'good' | 'warn' | 'bad' | 'plain'
  readonly label: string
}

const ratings: Readonly<Record<Assessment['rating'], Look>> = {
  healthy: { tone: 'good', label: 'Healthy' },
  degraded: { tone: 'warn', label: 'Degraded' },
  outage: { tone: 'bad', label: 'Outage' },
  unknown: { tone: 'plain', label: 'Unknown' },
}

const states: Readonly<Record<NodeState, Look>> = {
  running: { tone: 'good', label: 'up' },
  maintenance: { tone: 'warn', label: 'in maintenance' },
  slow: { tone: 'warn', label: 'slow' },
  fenced: { tone: 'warn', label: 'fenced' },
  impaired: { tone: 'warn', label: 'impaired' },
  unresponsive: { tone: 'bad', label: 'not responding' },
  dead: { tone: 'bad', label: 'down' },
  unknown: { tone: 'plain', label: 'unknown' },
}

/** Returns the rating of the cluster, with a phrase for each problem, outages first. */
export function healthOf({ assessment }: Picture): Look & { readonly problems: readonly string[] } {
  const { rating = 'unknown', problems = [] } = assessment ?? {}
  const ordered = problems.toSorted((a, b) => Number(isOutage(b)) - Number(isOutage(a)))
  return { ...ratings[rating], problems: ordered.map(({ summary }) => summary) }
}

/** Returns the state of a node. A node that has not been assessed is unknown. */
export function nodeHealthOf({ assessment }: Picture, id: number): Look & Assessment['nodes'][number] {
  const node = assessment?.nodes.find((candidate) => candidate.id === id) ?? { id, state: 'unknown', disk: null }
  return { ...node, ...states[node.state] }
}
