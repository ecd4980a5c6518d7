/** `samsa debug bundle`. A part that cannot be collected is listed as missing, because the cluster is often unwell. */
import { open, rm } from 'node:fs/promises'
import { zipSync } from 'fflate'
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { fetchNodeReport } from '../../../client/admin/node-reports.ts'
import { describeQuorum } from '../../../client/admin/quorum.ts'
import { viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import type { NodeReport } from '../../../common/node-report.ts'
import { bytes } from '../../../common/quantities.ts'
import { version } from '../../../common/version.ts'
import { exit, Failure, failureOf, systemCode, writeFailure } from '../../common/failure.ts'
import { electionMs } from '../shared/cluster-health.ts'
import { print, printJson, Progress, say } from '../shared/output.ts'
import { viewRemoteCluster } from '../status/remote-status.ts'
import type { BundleFlags } from './flags.ts'
import type { LocalProcess } from '../../../client/health/collector.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'
import { resolveTarget } from '../target/resolve.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import { messageOf } from '../../../common/errors.ts'
import { clientOf } from '../../local-cluster/node-client.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { localLog } from './local-logs.ts'
import { flushPath } from '../../../platform/durable-files.ts'

/** The files of a bundle, and the parts that could not be collected. */
class Bundle {
  readonly files: Record<string, Uint8Array> = {}
  readonly missing: { readonly part: string; readonly reason: string }[] = []
  /** The nodes that have sent their report. */
  readonly nodes: number[] = []
  /** The local nodes whose log file is included. */
  readonly logFiles: number[] = []
  readonly progress = new Progress()

  add(name: string, content: string | object): void {
    this.files[name] = Buffer.from(typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`)
  }

  /** Returns the result of `collect`, or records why there is none. Throws Failure if permission is denied. */
  async attempt<T>(part: string, collect: () => Promise<T>): Promise<T | undefined> {
    this.progress.show(() => `Collecting ${part}`)
    try {
      return await collect()
    } catch (error) {
      if (!(error instanceof ClientError || error instanceof ResponseError)) throw error
      const failure = failureOf(error)
      if (failure.exitCode === exit.denied) throw failure
      this.missing.push({ part, reason: failure.message })
      return undefined
    }
  }
}

/** Writes the bundle, and reports which parts are missing. */
export async function debugBundle(flags: BundleFlags): Promise<void> {
  const createdAt = new Date().toISOString()
  const path = flags.output ?? `samsa-bundle-${createdAt.replaceAll(/[-:]|\.\d+/g, '')}.zip`
  const bundle = new Bundle()
  await collectAll(bundle, flags).finally(() => bundle.progress.clear())
  const { missing, logFiles } = bundle
  const nodes = bundle.nodes.toSorted((a, b) => a - b)
  bundle.add('bundle.json', { createdAt, commandVersion: version, nodes, logFiles, missing })
  const archive = zipSync(bundle.files)
  await writeNewFile(path, archive)
  for (const { part, reason } of missing) say(`The bundle lacks ${part}: ${reason}`)
  const contents = [
    ...(nodes.length > 0 ? [nodeNames(nodes)] : []),
    ...(logFiles.length > 0 ? [`the log files of ${nodeNames(logFiles)}`] : []),
  ]
  if (flags.json === true) printJson({ file: path, sizeBytes: archive.length, nodes, logFiles, missing })
  else print(`Wrote ${path} (${bytes(archive.length)}) with ${contents.join(', and ') || 'no node'}.`)
}

async function collectAll(bundle: Bundle, flags: BundleFlags): Promise<void> {
  const { state } = await resolveTarget(flags)
  const local = await localProcesses(state)
  const addStatus = async (cluster: Cluster): Promise<void> => {
    const status = await bundle.attempt('status.json', () => viewRemoteCluster(cluster, electionMs, local))
    if (status !== undefined) bundle.add('status.json', status)
  }
  try {
    await withDiagnosedCluster(flags, async (cluster, timeoutMs) => {
      await addStatus(cluster)
      await collectNodes(bundle, cluster, local, timeoutMs)
      await collectCluster(bundle, cluster, Math.min(timeoutMs, electionMs))
    })
  } catch (error) {
    if (state === undefined || !(error instanceof Failure) || error.exitCode !== exit.unreachable) throw error
    bundle.missing.push({ part: 'the reports of the cluster', reason: error.message })
    await addStatus(clientOf(state.nodes, electionMs))
  }
  if (state !== undefined) await collectLogs(bundle, state)
}

async function collectLogs(bundle: Bundle, { dir, nodes }: ClusterState): Promise<void> {
  for (const { id } of nodes) {
    try {
      bundle.add(`node-${id}/log-file.txt`, await localLog(dir, id))
      bundle.logFiles.push(id)
    } catch (error) {
      bundle.missing.push({ part: `the log file of node ${id}`, reason: messageOf(error) })
    }
  }
}

async function collectCluster(bundle: Bundle, cluster: Cluster, timeoutMs: number): Promise<void> {
  const parts: Readonly<Record<string, () => Promise<object>>> = {
    'quorum.json': () => describeQuorum(cluster, timeoutMs),
    'topics.json': () => describeTopics(cluster, timeoutMs),
    'reassignments.json': () => viewReassignments(cluster, timeoutMs),
  }
  for (const [name, collect] of Object.entries(parts)) {
    const content = await bundle.attempt(name, collect)
    if (content !== undefined) bundle.add(name, content)
  }
}

async function describeTopics(cluster: Cluster, timeoutMs: number): Promise<object> {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  const names = topics.map(({ name }) => name)
  const configs = await describeTopicsConfigs(cluster, names, null, timeoutMs)
  return topics.map((topic) => {
    const own = configs.get(topic.name)?.filter(({ source }) => source === 'topic') ?? []
    return { ...topic, configs: Object.fromEntries(own.map(({ name, value }) => [name, value])) }
  })
}

/** Asks each live broker for its report, and then asks one of them for the reports of the remaining nodes. */
async function collectNodes(
  bundle: Bundle,
  cluster: Cluster,
  local: readonly LocalProcess[],
  timeoutMs: number,
): Promise<void> {
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const voters = new Set<number>()
  const collect = async (id: number, via: number): Promise<void> => {
    const state = local.find((node) => node.id === id)?.process ?? 'running'
    if (state !== 'running') return void bundle.missing.push({ part: `node ${id}`, reason: `it is ${state}.` })
    const report = await bundle.attempt(`node ${id}`, () => fetchNodeReport(cluster, id, via, timeoutMs))
    if (report === undefined) return
    addReport(bundle, id, report)
    for (const voter of report.node.quorum.voters) voters.add(voter.id)
  }
  const live = brokers.flatMap(({ id, fenced }) => (fenced ? [] : id))
  await Promise.all(live.map((id) => collect(id, id)))
  const [via] = bundle.nodes
  if (via === undefined) return
  const others = new Set([...brokers.map(({ id }) => id), ...voters].filter((id) => !live.includes(id)))
  await Promise.all([...others].map((id) => collect(id, via)))
}

function addReport(bundle: Bundle, id: number, { node, configs, elections, metrics, log }: NodeReport): void {
  bundle.nodes.push(id)
  bundle.add(`node-${id}/node.json`, node)
  bundle.add(`node-${id}/configs.json`, configs)
  bundle.add(`node-${id}/elections.json`, elections)
  bundle.add(`node-${id}/metrics.txt`, metrics)
  bundle.add(`node-${id}/log.jsonl`, log)
}

/** Creates a file that only its owner can read. Throws Failure, and leaves no partial file. */
async function writeNewFile(path: string, content: Uint8Array): Promise<void> {
  const file = await open(path, 'wx', 0o600).catch((error: unknown) => {
    if (systemCode(error) !== 'EEXIST') throw writeFailure(path, error)
    throw new Failure(exit.conflict, `file "${path}" already exists.`, { advice: 'Choose another name with --output.' })
  })
  try {
    await file.writeFile(content).finally(() => file.close())
    await flushPath(path)
  } catch (error) {
    await rm(path, { force: true })
    throw writeFailure(path, error)
  }
}
