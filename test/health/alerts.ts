/** Evaluates the alert rules of docs/operate/monitoring.md with Prometheus's promtool. */
import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runChild } from '../support/children.ts'
import { pageSection } from '../support/pages.ts'

const rules = /```yaml\n([^]*?)```/.exec(pageSection('docs/operate/monitoring.md', '## Alerts'))?.[1] ?? ''

export const alertNames = [...rules.matchAll(/alert: (\w+)/g)].map(([, name]) => name)
export const metricNames = [...new Set(rules.match(/\b(?:kafka|samsa)_\w+/g))]
export const noPromtool = spawnSync('promtool', ['--version']).status !== 0 && 'there is no promtool'

/**
 * Returns the alerts that fire if each node keeps its metrics for an hour, as in `ClusterProblem dead 3`. A failed
 * scrape is undefined.
 */
export async function firingAlerts(scrapes: readonly (string | undefined)[], folder: string): Promise<string[]> {
  const series = scrapes.flatMap((text, index) =>
    [...`${text ?? ''}\nup ${Number(text !== undefined)}`.matchAll(/^(\w+)(?:{(.*)})? (\S+)$/gm)]
      .filter(([, name]) => name === 'up' || metricNames.includes(name))
      .map(([, name, labels = '', value]) => ({
        series: `${name}{job="samsa",instance="${index + 1}",${labels}}`,
        values: `${value}+0x60`,
      })),
  )
  // promtool has no command that lists alerts, but it prints them if it was told to expect none.
  const query = {
    expr: 'group by (alertname, kind, nodes) (ALERTS{alertstate="firing"})',
    eval_time: '1h',
    exp_samples: [],
  }
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [query] }]
  await writeFile(join(folder, 'rules.yml'), rules)
  await writeFile(join(folder, 'test.yml'), JSON.stringify({ rule_files: ['rules.yml'], tests }))
  const { code, stdout, stderr } = await runChild('promtool', ['test', 'rules', join(folder, 'test.yml')])
  const firing = [...`${stdout}${stderr}`.matchAll(/{alertname="(\w+)"(?:, kind="(\w+)")?(?:, nodes="(.*?)")?}/g)]
  if (code !== 0 && firing.length === 0) throw new Error(`promtool failed: ${stdout}${stderr}`)
  return firing.map((match) => match.slice(1).join(' ').trim()).sort()
}
