/** Runs a program in this process until it is stopped. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { hasTransactions } from '../../../client/producer/transactional-producer.ts'
import { ChangelogReader } from '../state/changelog-reader.ts'
import type { Graph } from '../core/graph.ts'
import type { Plan } from '../core/types.ts'
import { internalTopic, planOf } from '../plan.ts'
import { StateDatabase } from '../state/state-database.ts'
import { PartitionsAddedError, checkTables, taskCount } from './added-partitions.ts'
import { prepareTopics } from './internal-topics.ts'
import { inputSchemaLoading } from './schemas.ts'
import { Standbys } from './standbys.ts'
import { collectShapes, compareShapes, lastShapes, type StateShapes } from './state-shapes.ts'
import { fetchNotes, hasRoomFor } from './task-notes.ts'
import { Worker } from './worker.ts'
import { showingDenials } from '../../../client/background-denials.ts'
import { noteFirstCommit, requireFirstRun } from './lost-offsets.ts'
import { createDirectory, flushPath } from '../../../platform/durable-files.ts'

/** Settings for `runTasks`. */
export interface RunSettings {
  readonly cluster: Cluster
  /** The root of all local state. It has a folder per program, which has a folder per process. */
  readonly stateFolder: string
  /** Whether to keep standby replicas of the state of tasks that run in other processes. */
  readonly hasStandbys: boolean
  /** Prints a status message for the user. */
  readonly say: (text: string) => void
  /** Prints a warning about dropped records. The default is `say`. */
  readonly warn?: (text: string) => void
  /** Called with each error that is retried. */
  readonly onRetry: (error: Error) => void
  /** Stops the program gracefully, after a final commit. */
  readonly signal: AbortSignal
}

const requestMs: Millis = 30_000
/**
 * The longest wait for a task assignment. It exceeds the session timeout of a crashed process, so a process that still
 * has no tasks by then is a spare.
 */
const longestWaitMs: Millis = 15_000

/** Resolves when `signal` is aborted. Throws KafkaError, StorageError, and errors from the program's own code. */
export async function runTasks(graph: Graph, settings: RunSettings): Promise<void> {
  for (;;)
    try {
      return await runPlan(graph, settings)
    } catch (error) {
      if (!(error instanceof PartitionsAddedError)) throw error
      settings.say(error.message)
    }
}

async function createStateFolder(folder: string, mode: number): Promise<void> {
  await createDirectory(folder, mode)
  await writeFile(join(folder, '.gitignore'), '*\n')
  await flushPath(join(folder, '.gitignore'))
}

/** Runs the program with one plan. Throws PartitionsAddedError when the plan has to be rebuilt. */
async function runPlan(graph: Graph, settings: RunSettings): Promise<void> {
  const { stateFolder, hasStandbys, say, warn = say, signal } = settings
  const onRetry = showingDenials(settings.onRetry, warn)
  const { options, deps: clusterDeps } = settings.cluster
  const connect = (): Cluster => new Cluster({ ...options, allowAutoTopicCreation: true }, clusterDeps)
  const [cluster, changelogCluster] = [connect(), connect()]
  const { clock, random } = cluster.deps
  let database: StateDatabase | undefined
  try {
    const folder = join(stateFolder, graph.name)
    const { plan, isTransactional } = await prepare(cluster, await planIn(cluster, graph), folder, settings)
    await createStateFolder(stateFolder, clusterDeps.login === undefined ? 0o777 : 0o700)
    database = await StateDatabase.openFree(folder, clock, random)
    const changelogs = new ChangelogReader(
      changelogCluster,
      database,
      (error) => worker.fail(error),
      inputSchemaLoading(plan),
    )
    const deps = { plan, cluster, database, changelogs }
    const standbys = new Standbys(deps, onRetry)
    let [beganAt, restored] = [clock.monotonic(), 0]
    // The rebalance may have to wait for a crashed process, perhaps our own predecessor. Restore state in the meantime.
    let isWaiting = !hasStandbys
    standbys.follow()
    void cluster.delay(longestWaitMs).then(() => {
      if (isWaiting) changelogs.stop()
    })
    let noted: Promise<void> | undefined
    const worker = new Worker({
      ...deps,
      isTransactional,
      warn,
      onRetry,
      onCommit: () => (noted ??= noteFirstCommit({ plan, cluster, folder })),
      onEnd: () => {
        if (!isWaiting) [beganAt, restored] = [clock.monotonic(), changelogs.restored]
        isWaiting = false
        if (hasStandbys) standbys.follow()
      },
      onStart: (tasks) => {
        standbys.started(tasks.flatMap(({ inputs }) => inputs))
        const seconds = ((clock.monotonic() - beganAt) / 1000).toFixed(1)
        say(
          `Running ${tasks.length} of ${taskCount(plan)} tasks. Restored ${changelogs.restored - restored} changes in ${seconds} s.`,
        )
      },
    })
    const stop = (): void => void worker.close()
    signal.addEventListener('abort', stop, { once: true })
    if (signal.aborted) stop()
    try {
      if (hasStandbys) void standbys.followTables()
      await worker.run()
    } finally {
      signal.removeEventListener('abort', stop)
      changelogs.close()
    }
  } finally {
    await database?.close()
    cluster.close()
    changelogCluster.close()
  }
}

/** Checks that the program can continue from its earlier runs, and creates its internal topics. */
async function prepare(
  cluster: Cluster,
  plan: Plan,
  folder: string,
  { say, warn = say }: RunSettings,
): Promise<{ readonly plan: Plan; readonly isTransactional: boolean }> {
  const committed = await fetchNotes(cluster, plan.program, requestMs)
  checkTables(plan, committed)
  if (committed.length === 0) await requireFirstRun({ plan, cluster, folder })
  for (const message of stateMessages(plan, lastShapes(committed), cluster.deps.clock.now())) say(message)
  const prepared = await prepareTopics(cluster, plan, warn)
  const isTransactional = await cluster.retry(requestMs, () => hasTransactions(cluster))
  if (!isTransactional)
    say('This cluster does not support transactions, so some records may be processed twice after a failure.')
  return { plan: prepared, isTransactional }
}

/** Yields the startup messages about the program's state. Throws ProgramError if the state is incompatible. */
function* stateMessages(plan: Plan, before: StateShapes | undefined, at: Timestamp): Generator<string> {
  if (before !== undefined) yield* compareShapes(plan, before)
  // A task that reads a repartition topic commits one time for each upstream task.
  const times = plan.parts.length > 1 ? Math.max(...plan.parts.map(({ partitions }) => partitions)) : 1
  if (!hasRoomFor({ at, shapes: collectShapes(plan) }, times))
    yield 'The list of state stores is too long to be committed with the offsets, so the next run may not detect incompatible state, and "samsa stream state" may not work. Use shorter store names, or split the program.'
}

/** Builds the plan for the cluster's current topics. Throws KafkaError or ProgramError. */
export async function planIn(cluster: Cluster, graph: Graph): Promise<Plan> {
  const names = graph.steps.flatMap((step) => {
    if (step.kind === 'keyBy') return internalTopic(graph.name, step.name, 'repartition')
    return step.kind === 'stream' || step.kind === 'table' ? step.topic : []
  })
  const { topics } = await cluster.retry(requestMs, () => cluster.metadata([...new Set(names)]))
  for (const { name: topic, error } of topics)
    if (error === 'TOPIC_AUTHORIZATION_FAILED') throw new ResponseError(error, '', null, { topic, operation: 'read' })
  const counts = new Map(
    topics.flatMap(({ name, error, partitions }) => (error === 'NONE' ? [[name, partitions.length]] : [])),
  )
  const countOf = (topic: string): number | undefined => counts.get(topic)
  return planOf(graph, countOf, countOf)
}
