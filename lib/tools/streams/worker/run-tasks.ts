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
import { StateDatabase } from '../state/state-database.ts'
import { checkInputs, checkTables, InputChangedError, taskCount } from './added-partitions.ts'
import { prepareTopics } from './internal-topics.ts'
import { inputSchemaLoading, pinOf } from './schemas.ts'
import { Standbys } from './standbys.ts'
import { collectShapes, compareShapes, lastRun, type StateShapes } from './state-shapes.ts'
import { fetchNotes, hasRoomFor } from './task-notes.ts'
import { Worker } from './worker.ts'
import { showingDenials } from '../../../client/background-denials.ts'
import { noteFirstCommit, requireFirstRun } from './lost-offsets.ts'
import { createDirectory, flushPath } from '../../../platform/durable-files.ts'
import { sourceTopics } from '../plan.ts'
import { planIn } from './cluster-plan.ts'
import type { TaskDeps } from './task-opener.ts'
import { checkIdentities, checkOffsetOwner, topicIdsOf } from './input-identities.ts'

/** Settings for `runTasks`. */
export interface RunSettings {
  readonly cluster: Cluster
  /** The root of all local state. It has a folder per program, which has a folder per process. */
  readonly stateFolder: string
  /** Whether to keep standby replicas of the state of tasks that run in other processes. */
  readonly hasStandbys: boolean
  /** Whether to continue with a recreated table, or with offsets that the program did not commit. */
  readonly acceptsInputs?: boolean | undefined
  /** Whether the outputs must exist, because other programs read them. By default, the broker may create them. */
  readonly requiresOutputs?: boolean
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
const inputPollMs: Millis = 500
/**
 * The longest wait for a task assignment. It exceeds the session timeout of a crashed process, so a process that still
 * has no tasks by then is a spare.
 */
const longestWaitMs: Millis = 15_000

/** Resolves when `signal` is aborted. Throws KafkaError, StorageError, and errors from the program's own code. */
export async function runTasks(graph: Graph, settings: RunSettings): Promise<void> {
  const { cluster, signal } = settings
  for (let { acceptsInputs } = settings; ; acceptsInputs = false)
    try {
      return await runPlan(graph, { ...settings, acceptsInputs })
    } catch (error) {
      if (!(error instanceof InputChangedError)) throw error
      settings.say(error.message)
      while (!signal.aborted && (await lacksInput(cluster, graph))) await cluster.delay(inputPollMs)
      if (signal.aborted) return
    }
}

async function lacksInput(cluster: Cluster, { steps }: Graph): Promise<boolean> {
  const { topics } = await cluster.retry(requestMs, () => cluster.metadata(sourceTopics(steps)))
  return topics.some(({ error }) => error === 'UNKNOWN_TOPIC_OR_PARTITION')
}

async function createStateFolder(folder: string, mode: number): Promise<void> {
  await createDirectory(folder, mode)
  await writeFile(join(folder, '.gitignore'), '*\n')
  await flushPath(join(folder, '.gitignore'))
}

/** Runs the program with one plan. Throws InputChangedError when the plan has to be rebuilt. */
async function runPlan(graph: Graph, settings: RunSettings): Promise<void> {
  const { stateFolder, hasStandbys, say, warn = say, signal } = settings
  const onRetry = showingDenials(settings.onRetry, warn)
  const { options, deps: clusterDeps } = settings.cluster
  const connect = (allowAutoTopicCreation = false): Cluster =>
    new Cluster({ ...options, allowAutoTopicCreation }, clusterDeps)
  // Only the producer may create topics, so that a deleted input stays deleted.
  const [cluster, changelogCluster, producerCluster] = [connect(), connect(), connect(!settings.requiresOutputs)]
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
      producerCluster,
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
    if (hasStandbys) void standbys.followTables()
    await runWorker(worker, deps, signal)
  } finally {
    await database?.close()
    for (const client of [cluster, changelogCluster, producerCluster]) client.close()
  }
}

async function runWorker(worker: Worker, { cluster, plan, changelogs }: TaskDeps, signal: AbortSignal): Promise<void> {
  const stop = (): void => void worker.close()
  signal.addEventListener('abort', stop, { once: true })
  if (signal.aborted) stop()
  try {
    await worker.run()
  } catch (error) {
    // A request can fail because of a deleted input before the periodic check has noticed the deletion.
    const cause = error instanceof ResponseError && (await checkInputs(cluster, plan).catch((found: unknown) => found))
    throw cause instanceof InputChangedError ? cause : error
  } finally {
    signal.removeEventListener('abort', stop)
    changelogs.close()
  }
}

/** Checks that the program can continue from its earlier runs, and creates its internal topics. */
async function prepare(
  cluster: Cluster,
  plan: Plan,
  folder: string,
  { say, warn = say, acceptsInputs = false }: RunSettings,
): Promise<{ readonly plan: Plan; readonly isTransactional: boolean }> {
  const committed = await fetchNotes(cluster, plan.program, requestMs)
  const topicIds = await topicIdsOf(cluster, plan)
  if (!acceptsInputs) {
    checkIdentities({ ...plan, topicIds }, lastRun(committed)?.topicIds)
    await checkOffsetOwner(cluster, { ...plan, topicIds }, committed, warn)
  }
  checkTables(plan, committed)
  for (const input of plan.parts.flatMap(({ inputs }) => inputs))
    pinOf(input)?.restore(
      committed.flatMap(({ topic, pinnedSchema = [] }) => (topic === input.topic ? pinnedSchema : [])),
    )
  if (committed.length === 0) await requireFirstRun({ plan, cluster, folder })
  for (const message of stateMessages(plan, lastRun(committed)?.shapes, cluster.deps.clock.now())) say(message)
  const prepared = await prepareTopics(cluster, plan, warn)
  const isTransactional = await cluster.retry(requestMs, () => hasTransactions(cluster))
  if (!isTransactional)
    say('This cluster does not support transactions, so some records may be processed twice after a failure.')
  return {
    plan: { ...prepared, topicIds: new Map([...(await topicIdsOf(cluster, prepared)), ...topicIds]) },
    isTransactional,
  }
}

/** Yields the startup messages about the program's state. Throws ProgramError if the state is incompatible. */
function* stateMessages(plan: Plan, before: StateShapes | undefined, at: Timestamp): Generator<string> {
  if (before !== undefined) yield* compareShapes(plan, before)
  // A task that reads a repartition topic commits one time for each upstream task.
  const times = plan.parts.length > 1 ? Math.max(...plan.parts.map(({ partitions }) => partitions)) : 1
  if (!hasRoomFor({ at, shapes: collectShapes(plan) }, times))
    yield 'The list of state stores is too long to be committed with the offsets, so the next run may not detect incompatible state, and "samsa stream state" may not work. Use shorter store names, or split the program.'
}
