/** Tests that the state of a partition in the health report does not depend on the other partitions. */
import t from 'tap'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { HealthCollector } from '../../lib/client/health/collector.ts'
import { connectedNode } from '../node/server/node.ts'
import { createTopic } from '../support/topics.ts'

const states = {
  'in sync': { leader: 1, isr: [1, 2, 3] },
  'one behind': { leader: 1, isr: [1, 2] },
  'two behind': { leader: 1, isr: [1] },
  offline: { leader: -1, isr: [] },
}

/** The partitions of the topics, which are named after their `min.insync.replicas`, and the counts in the report. */
const cases = [
  [{ 2: ['in sync', 'in sync'], 3: ['in sync'] }, {}],
  [{ 2: ['in sync', 'one behind'], 3: ['in sync'] }, { underReplicated: 1 }],
  [{ 2: ['in sync', 'two behind'] }, { underMinIsr: 1, underReplicated: 1 }],
  [{ 2: ['two behind', 'in sync'] }, { underMinIsr: 1, underReplicated: 1 }],
  [
    { 2: ['one behind'], 3: ['in sync', 'one behind', 'in sync'] },
    { underMinIsr: 1, underReplicated: 2 },
  ],
  [
    { 2: Object.keys(states), 3: Object.keys(states) },
    { offline: 2, underMinIsr: 5, underReplicated: 6 },
  ],
]

const { node, wire } = await connectedNode(t)
for (const name of ['2', '3']) await createTopic(wire, name, 1, { 'min.insync.replicas': name })
const cluster = new Cluster({ bootstrap: [{ host: '127.0.0.1', port: node.port }] }, clientDeps())
const collector = new HealthCollector(cluster)
t.teardown(() => [collector, cluster].forEach((client) => client.close()))

for (const [layout, expected] of cases)
  t.test(`counts the problems of ${JSON.stringify(layout)}`, async (t) => {
    const topics = async () =>
      Object.entries(layout).map(([name, list]) => ({
        name,
        partitions: list.map((state, partition) => ({ partition, replicas: [1, 2, 3], ...states[state] })),
      }))
    const { health } = await collector.collect({ timeoutMs: 60_000, requiredFetch: 'new', local: [], topics })
    const ofPartitions = health.problems.filter(({ nodes }) => nodes.length === 0)
    t.strictSame(Object.fromEntries(ofPartitions.map(({ kind, summary }) => [kind, parseInt(summary)])), expected)
  })
