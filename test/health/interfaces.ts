/** Reads the health of a cluster from each interface, in one comparable form. */
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { unzipSync } from 'fflate'
import type { Page } from 'playwright-core'
import type { Assessment } from '../../lib/common/health/assessment.ts'
import type { ClusterView } from '../../lib/tools/cli/status/cluster-view.ts'
import type { CommandResult } from '../support/commands.ts'

/** A local cluster. */
export interface Site {
  readonly dir: string
  readonly run: (command: string) => Promise<CommandResult>
  readonly must: (command: string, input?: string) => Promise<string>
  readonly untilHealthy: () => Promise<ClusterView>
}

export interface Reading {
  readonly rating: string
  readonly nodes: string
  readonly findings: readonly string[]
}

export function readingOf({ rating, nodes, problems, warnings }: Assessment): Reading {
  const findings = [...problems, ...(warnings ?? [])].map((finding) => `${finding.kind} ${finding.nodes.join()}`.trim())
  return { rating, nodes: nodes.map(({ state }) => state).join(' '), findings }
}

export async function fromCommand({ run }: Site, command: string): Promise<Reading> {
  const { stdout, stderr } = await run(`${command} --json`)
  if (stdout === '') throw new Error(stderr)
  return readingOf(JSON.parse(stdout).health)
}

/** Requires the log of every node, whether or not the node is running. */
export async function fromBundle({ must, dir }: Site): Promise<Reading> {
  const path = join(dir, '..', 'bundle.zip')
  await rm(path, { force: true })
  await must(`debug bundle --timeout 3 --output ${path}`)
  const files = unzipSync(await readFile(path))
  const text = (name: string) => Buffer.from(files[name] ?? []).toString()
  const lacking = [1, 2, 3].filter((id) => !text(`node-${id}/log-file.txt`).includes('node is ready'))
  if (lacking.length > 0) throw new Error(`the bundle lacks the logs of nodes ${lacking.join()}`)
  return readingOf(JSON.parse(text('status.json')).health)
}

/** Scrapes a node as Prometheus does. Returns undefined if the scrape fails. */
export function scrape(url: string): Promise<string | undefined> {
  const options = { headers: { 'X-Prometheus-Scrape-Timeout-Seconds': '6' }, signal: AbortSignal.timeout(6000) }
  return fetch(`${url}/metrics`, options)
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined)
}

export function fromMetrics(text = ''): Reading {
  const all = (pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match.slice(1).join(' ').trim())
  return {
    rating: all(/^samsa_cluster_health{rating="(.*)"} 1$/gm).join(),
    nodes: all(/^samsa_cluster_node_state{.*state="(.*)"} 1$/gm).join(' '),
    findings: all(/^samsa_cluster_(?:problem|warning){kind="(.*)",nodes="(.*)"} 1$/gm),
  }
}

const badges = { up: 'running', down: 'dead', 'not responding': 'unresponsive', 'in maintenance': 'maintenance' }

/** Reads the Nodes view. */
export async function fromPage(page: Page): Promise<Reading> {
  const labels = await page.locator('[data-node] h2 + .badge').allInnerTexts()
  return {
    rating: (await page.locator('.health b').innerText()).toLowerCase(),
    nodes: labels.map((label) => badges[label] ?? label).join(' '),
    findings: await page.locator('[data-finding]').evaluateAll((rows) => rows.map((row) => row.dataset.finding)),
  }
}
