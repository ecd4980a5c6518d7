/** Connects one run of `samsa chaos app` to its cluster, the application's processes, the proxies and the history. */
import type { Cluster } from '../../../client/cluster.ts'
import { EventReader } from '../../../client/events/event-reader.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { assessGroup } from '../../../client/explain/explain-group.ts'
import { messageOf } from '../../../common/errors.ts'
import { ApplicationRun } from '../../chaos/application/run.ts'
import {
  ApplicationEndedError,
  ApplicationNotAcceptingError,
  ApplicationNotReadingError,
  type ApplicationRunOptions,
} from '../../chaos/application/run-types.ts'
import { firstSerial } from '../../chaos/core/application/ids.ts'
import type { Dependency } from '../../chaos/deps.ts'
import { newClusterDir } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { clusterVariables } from '../exec/cluster-variables.ts'
import { withTemporaryCluster } from '../exec/temporary-cluster.ts'
import { assessmentText } from '../explain/group.ts'
import { requestSender, runShellCommand, stateCommand } from '../../local-chaos/application-commands.ts'
import { withProxies } from '../../local-chaos/application-dependencies.ts'
import { CommandProcesses } from '../../local-chaos/application-processes.ts'
import { say } from '../shared/output.ts'
import { showProgress } from './application-progress.ts'
import { endedFailure, type Outcome, type Plan, rejectedFailure, unreadFailure } from './application-report.ts'
import { HistoryFile, historiesPath } from '../../local-chaos/history-file.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import { writeDurably } from '../../../platform/durable-files.ts'

/** The faults of a run, or the input that it replays without faults. */
export type RunKind = Pick<ApplicationRunOptions, 'faults' | 'replay'>

/** A cluster and the proxies of the dependencies. */
export interface UsedCluster {
  readonly state: ClusterState
  /** The environment of shell commands such as `--state` and `--reset`, which bypass the dependency proxies. */
  readonly env: NodeJS.ProcessEnv
  readonly applicationEnv: NodeJS.ProcessEnv
  readonly proxies: ReadonlyMap<string, Dependency>
}

/** Calls `use` with a temporary cluster, unless `--dir` specifies a cluster. */
export async function withCluster<T>(
  { flags, dependencies }: Plan,
  use: (cluster: UsedCluster) => Promise<T>,
): Promise<T> {
  const useState = async (state: ClusterState): Promise<T> => {
    const direct = Object.fromEntries(dependencies.flatMap(({ variables }) => Object.entries(variables)))
    const env = { ...process.env, ...(await clusterVariables(state, flags.env)), ...direct }
    return withProxies(dependencies, (proxies, variables) =>
      use({ state, env, applicationEnv: { ...env, ...variables }, proxies }),
    )
  }
  if (flags.dir !== '') return useState(await requireState(flags.dir))
  const { nodes, set = [], kafkaTiming } = flags
  return withTemporaryCluster('app', { nodes, set, kafkaTiming, timeout: 60 }, useState)
}

/** Runs the application once. Throws Failure. */
export async function runOnce(plan: Plan, cluster: UsedCluster, { faults, replay }: RunKind): Promise<Outcome> {
  const { state, env, applicationEnv, proxies } = cluster
  const { flags, options, seed, stop } = plan
  const { result, send } = flags
  let explanations: readonly string[] = []
  const processes = new CommandProcesses(flags.processes, plan.command, applicationEnv, plan.logPath)
  const history = await HistoryFile.create(newClusterDir(), seed, new Date())
  // Applications may deduplicate across runs, so no id is used twice.
  const serialPath = join(historiesPath(newClusterDir()), 'next-id')
  const unused = await readFile(serialPath, 'utf8').then(Number, () => undefined)
  const run = new ApplicationRun(
    {
      ...options,
      faults,
      replay,
      firstSerial: firstSerial(Date.now(), unused),
      nodes: state.nodes.map(({ id }) => id),
      brokers: state.nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }])),
    },
    {
      ...localRunDeps(state, say),
      append: (line) => history.append(line),
      application: processes,
      dependencies: proxies,
      state: stateCommand(flags, env),
      send: send === undefined ? undefined : requestSender(send, env),
      onUnread: async (groupIds) => void (explanations = await explainGroups(state, groupIds)),
      ...(result === undefined ? {} : { results: () => runShellCommand('--result', result, env) }),
    },
    stop.signal,
  )
  const hide = flags.json === true ? undefined : showProgress(() => run.view(), faults)
  try {
    const verdict = await run.run()
    const changes = await clusterChanges(state, run.seen.begun?.wallClock ?? 0)
    return { run, verdict, history: history.path, processes, explanations, warnings: [], nodes: state.nodes, changes }
  } catch (error) {
    if (error instanceof ApplicationEndedError) throw endedFailure(plan, error, processes)
    if (error instanceof ApplicationNotAcceptingError) throw rejectedFailure(plan, error.message, processes)
    throw error instanceof ApplicationNotReadingError ? unreadFailure(plan, processes, explanations) : error
  } finally {
    hide?.()
    await processes.close()
    await history.close()
    await writeDurably(serialPath, String(run.unusedSerial))
  }
}

/** Returns the elections and the changes of partitions for the report, or undefined if they cannot be read. */
function clusterChanges({ nodes }: ClusterState, since: number): Promise<Outcome['changes']> {
  const timeoutMs = 5000
  const read = async (cluster: Cluster): Promise<Outcome['changes']> => {
    const changes: MetadataEvent[] = []
    for await (const { events } of new EventReader(cluster, { from: 0, since, wantsRecords: false }).stored(timeoutMs))
      changes.push(...events.filter(({ kind }) => kind === 'election' || kind === 'leader' || kind === 'isr'))
    return changes
  }
  return queryNodes(nodes, timeoutMs, read).catch(() => undefined)
}

/** The maximum number of groups that are explained, and the timeout of each request. */
const [maxExplained, explainMs] = [3, 10_000]

function explainGroups({ nodes }: ClusterState, groupIds: readonly string[]): Promise<readonly string[]> {
  const explain = async (groupId: string): Promise<string> => {
    const assessing = queryNodes(nodes, explainMs, (cluster) =>
      assessGroup(cluster, groupId, explainMs, () => undefined),
    )
    const text = await assessing.then(assessmentText, messageOf)
    return `The application received no records. "samsa explain group ${groupId}" reports:\n${text.replaceAll(/^(?=.)/gm, '  ')}`
  }
  return Promise.all(groupIds.slice(0, maxExplained).map(explain))
}
