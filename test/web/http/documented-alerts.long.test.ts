/** Evaluates the alert rules in docs/production.md against a node's metrics. */
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { pageSection } from '../../support/pages.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { runCommand } from '../../support/commands.ts'
import { until } from '../../support/waiting.ts'

t.test('all metrics that the alerts use exist, and no alert fires for a healthy node', async (t) => {
  const rules = pageSection('docs/production.md', '## Monitoring and alerts')
  const conditions = [...rules.matchAll(/expr: (.*)/g)].map(([, condition = '']) => condition)
  const httpPort = await freePort()
  const cluster = await startCluster({
    setOf: (id) => (id === 1 ? { 'samsa.http.listener': `http://127.0.0.1:${httpPort}` } : {}),
  })
  t.teardown(() => cluster.end())
  // Only brokers that share a partition have verdicts about each other.
  await runCommand([
    'topic',
    'create',
    't',
    '--replication-factor',
    '3',
    '--bootstrap',
    `127.0.0.1:${cluster.node(1).port}`,
  ])
  t.equal(conditions.length, 8)
  const text = await until('the node has peers', async () => {
    const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text()
    return metrics.includes('samsa_peer_slow{') ? metrics : undefined
  })
  for (const condition of conditions) {
    const names = condition.match(/(?:kafka|samsa)_\w+/g) ?? []
    const [value = NaN, total = 1] = names.map((name) =>
      Number(new RegExp(`^${name}(?:{.*})? (.*)$`, 'm').exec(text)?.[1]),
    )
    const [, comparison, limit] = /([<>]) ([\d.]+)$/.exec(condition) ?? []
    t.ok(Number.isFinite(value / total), `${names.join(' and ')} exist`)
    // The rules that use the disk or the active controller depend on the machine, or on the other nodes.
    if (!/disk|activecontroller/.test(condition))
      t.notOk(comparison === '<' ? value < Number(limit) : value > Number(limit), condition)
  }
})
