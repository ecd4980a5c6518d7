/** The health of the whole cluster as metrics. Every node reports its own observation of all nodes. */
import type { Assessment } from '../../../common/health/assessment.ts'
import type { Problem } from '../../../common/health/problem.ts'
import type { Warning } from '../../../common/health/warning.ts'
import type { MetricFamily, Sample } from '../../../common/metric-families.ts'

type Labels = NonNullable<Sample['labels']>

/** Returns the families. `health` is undefined if it was not collected in time. */
export function assessmentMetrics(health: Assessment | undefined): readonly MetricFamily[] {
  const {
    rating = 'unknown',
    nodes = [],
    problems = [{ kind: 'unobserved', nodes: [] } as const],
    warnings,
  } = health ?? {}
  const states = nodes.map(({ id, state }) => ({ node: id, state }))
  return [
    flags('samsa_cluster_health', '1 for the current rating of the cluster.', [
      health?.incomplete === undefined ? { rating } : { rating, incomplete: 'true' },
    ]),
    flags('samsa_cluster_node_state', '1 for the current state of each node.', states),
    flags('samsa_cluster_problem', '1 for each problem that "samsa status" reports.', labelsOf(problems)),
    flags('samsa_cluster_warning', '1 for each warning that "samsa status" reports.', labelsOf(warnings ?? [])),
  ]
}

function flags(name: string, help: string, all: readonly Labels[]): MetricFamily {
  return { name, type: 'gauge', help, samples: all.map((labels) => ({ labels, value: 1 })) }
}

/** Omits repeated labels, because a series may have only one sample in a scrape. */
function labelsOf(findings: readonly Pick<Problem | Warning, 'kind' | 'nodes'>[]): readonly Labels[] {
  const all = findings.map(({ kind, nodes }) => ({ kind, nodes: nodes.join() }))
  return [...new Map(all.map((labels) => [`${labels.kind} ${labels.nodes}`, labels])).values()]
}
