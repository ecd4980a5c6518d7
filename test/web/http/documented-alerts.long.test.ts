/** Evaluates the alert rules in docs/production.md against a node's metrics. */
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { pageSection } from '../../support/pages.ts'
import { startNodeProcess } from '../../support/node-process.ts'

t.test('all metrics that the alerts use exist, and no alert fires for a healthy node', async (t) => {
  const rules = pageSection('docs/production.md', '## Monitoring and alerts')
  const conditions = [...rules.matchAll(/expr: (.*)/g)].map(([, condition = '']) => condition)
  const httpPort = await freePort()
  const node = await startNodeProcess({ set: { 'samsa.http.listener': `http://127.0.0.1:${httpPort}` } })
  t.teardown(() => node.kill())
  t.equal(conditions.length, 6)
  const text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text()
  for (const condition of conditions) {
    const names = condition.match(/(?:kafka|samsa)_\w+/g) ?? []
    const [value = NaN, total = 1] = names.map((name) => Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1]))
    const [, comparison, limit] = /([<>]) ([\d.]+)$/.exec(condition) ?? []
    t.ok(Number.isFinite(value / total), `${names.join(' and ')} exist`)
    if (!condition.includes('disk'))
      t.notOk(comparison === '<' ? value < Number(limit) : value > Number(limit), condition)
  }
})
