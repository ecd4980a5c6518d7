/**
 * A connector worker. The workers form an ordinary consumer group on the source offset topic. Each task maps to a
 * partition, and the worker that is assigned that partition runs the task. Tasks keep running during a rebalance: a
 * source's new task fences the old one, and a sink's tasks coordinate through their own consumer group.
 */
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { Cluster } from '../../client/cluster.ts'
import { GroupConsumer } from '../../client/consumer/group-consumer.ts'
import { KafkaError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { ConfigValues } from '../../config/define.ts'
import { checkConfig, type CheckedConfig, type Environment, resolveVariables } from './config.ts'
import { unknownKeyWarnings } from './ignored-keys.ts'
import { type PlacedTask, placeTasks } from './placement.ts'
import { loggerWithoutSecrets, restoreSecrets } from './secrets.ts'
import type { Config, ResolvedConfig } from './settings.ts'
import { runSink } from './sink-task.ts'
import { runSource } from './source-task.ts'
import {
  ConnectState,
  type RestartRequest,
  type StoredConnector,
  stateSettings,
  type TargetState,
  type TaskStatus,
} from './state.ts'
import type { TaskSetup } from './task.ts'
import { TaskRunner } from './task-runner.ts'
import { ConfigError, setting } from './types.ts'
import { TaskDetail } from './task-detail.ts'
import { delay } from '../../io/delay.ts'

/** The worker's settings, with the names that Kafka Connect workers use. */
export const workerSettings = {
  ...stateSettings,
  'group.id': setting('string', 'connect-cluster', 'Workers with the same group share the connectors.'),
  'session.timeout.ms': setting(
    'int',
    '10000',
    "The time without a heartbeat after which other workers take over a worker's tasks.",
    { min: 1 },
  ),
} as const

/** The options of a worker, which are fixed at startup. */
export interface WorkerOptions {
  readonly settings: ConfigValues<typeof workerSettings>
  /** The default converter settings for connectors that specify none. */
  readonly defaults: Config
  /** The address of the worker's REST API. */
  readonly workerId: string
  readonly environment: Environment
}

/** Dependencies of a connector worker. */
export interface WorkerDeps {
  /** Opens a new client. The caller must close it. */
  connect(): Cluster
  readonly logger: Logger
  readonly clock: Clock
}

/** The delay before revoked tasks are stopped. A rebalance usually reassigns them to the same worker. */
const revocationMs = 5000
/** The interval at which a task that waits to start checks whether it is assigned to this worker again. */
const assignmentMs = 200
const fenced: ReadonlySet<KafkaError['code']> = new Set(['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'])

/** Runs this worker's share of the tasks. `start` must be called first. */
export class Worker {
  readonly state: ConnectState
  readonly options: WorkerOptions
  readonly cluster: Cluster
  readonly #deps: WorkerDeps
  readonly #assigned = new Set<number>()
  #placed: ReadonlyMap<string, PlacedTask> = new Map()
  /** The tasks, including stopped ones. A replacement starts only after its predecessor has finished. */
  readonly #tasks = new Map<string, { readonly revision: string; readonly runner: TaskRunner }>()
  #members: GroupConsumer | undefined
  #timer: Timer | undefined
  #isClosed = false

  constructor(options: WorkerOptions, deps: WorkerDeps) {
    this.options = options
    this.#deps = deps
    this.cluster = deps.connect()
    const listener = { changed: () => this.#reconcile(), restart: (request: RestartRequest) => this.#restart(request) }
    this.state = new ConnectState(this.cluster, options.settings, listener, deps.logger)
  }

  /** Loads the shared state and joins the group. Throws KafkaError. */
  async start(): Promise<void> {
    await this.state.start()
    const revoked = (partitions: readonly NamedPartition[]): void => {
      for (const { partition } of partitions) this.#assigned.delete(partition)
      this.#timer?.cancel()
      this.#timer = this.#deps.clock.after(revocationMs, () => this.#reconcile())
    }
    const members: GroupConsumer = new GroupConsumer(this.cluster, {
      groupId: this.options.settings['group.id'],
      topics: [this.options.settings['offset.storage.topic']],
      // The classic protocol lets members choose the session timeout, and thus how soon a crashed worker is replaced.
      protocol: 'classic',
      sessionTimeoutMs: this.options.settings['session.timeout.ms'],
      commits: 'manual',
      autoCommitMs: undefined,
      onAssigned: (partitions) => {
        for (const assigned of partitions) {
          members.pause(assigned)
          this.#assigned.add(assigned.partition)
        }
        this.#reconcile()
      },
      onRevoked: revoked,
      onLost: revoked,
    })
    this.#members = members
  }

  /** Creates or updates a connector. Throws ConfigError and KafkaError. */
  async put(name: string, config: Config, target?: TargetState): Promise<StoredConnector> {
    const { state, options } = this
    await state.refresh()
    const stored = state.connectors.get(name)
    const newConfig: Config = { ...restoreSecrets(config, stored?.config ?? {}), name }
    if (name === '' || (config['name'] ?? name) !== name)
      throw new ConfigError(`The name "${name}" does not match "${config['name'] ?? ''}" in the config.`)
    const { problems } = checkConfig({ ...options.defaults, ...newConfig }, options.environment)
    const count = `Connector configuration is invalid and contains the following ${problems.size} error(s):`
    if (problems.size > 0) throw new ConfigError([count, ...problems.values()].join('\n'))
    if (target !== undefined) await state.putTarget(name, target)
    if (JSON.stringify(newConfig) !== JSON.stringify(stored?.config)) await state.putConnector(name, newConfig)
    return { config: newConfig, target: target ?? stored?.target ?? 'STARTED' }
  }

  /** Resolves after `close`. Rejects with a KafkaError if the worker cannot continue. */
  async ended(): Promise<void> {
    await Promise.race([this.#members?.next(), this.state.ended()])
  }

  /** Stops the tasks and leaves the group, so that other workers take them over. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await Promise.all(Array.from(this.#tasks.values(), ({ runner }) => runner.stop()))
    await this.#members?.close()
    this.state.close()
    this.cluster.close()
  }

  /** Starts and stops tasks to match the current connectors and assignment. */
  #reconcile(): void {
    if (this.#isClosed) return
    this.#placed = placeTasks(this.state.connectors, this.state.offsetPartitions)
    for (const [key, placed] of this.#placed) {
      if (!this.#isMine(key)) continue
      const revision = JSON.stringify(placed.connector)
      const last = this.#tasks.get(key)
      if (last?.revision === revision && !last.runner.isStopped) continue
      this.#tasks.set(key, { revision, runner: this.#begin(key, placed, last?.runner.stop()) })
    }
    for (const [key, { runner }] of this.#tasks) if (!this.#isMine(key)) void runner.stop()
  }

  #begin(key: string, { name, task, connector }: PlacedTask, previous: Promise<void> | undefined): TaskRunner {
    const { options, state } = this
    const { connect, clock } = this.#deps
    const config = { ...options.defaults, ...connector.config }
    let texts: ResolvedConfig = new Map()
    let removeSecrets = (text: string): string => text
    const logger = loggerWithoutSecrets(this.#deps.logger.child({ connector: name, task }), (text) =>
      removeSecrets(text),
    )
    const put = (status: Omit<TaskStatus, 'worker_id'>): void => {
      // A stopped task must not overwrite the status of its successor.
      if (runner.isStopped) return
      state
        .putStatus(name, task, { ...status, worker_id: options.workerId })
        .catch((error: unknown) => logger.warn({ reason: String(error) }, 'failed to store the task status'))
    }
    const detail = new TaskDetail(logger, (text) => put({ state: 'RUNNING', detail: removeSecrets(text) }))
    const warn = (text: string): void => detail.warn(text)
    const started = (): void => {
      logger.info({}, 'task started')
      detail.start()
    }
    const report = (text: string): void => {
      detail.report(text)
      // Restart if a variable has changed. The task may be failing because its password file was updated.
      if (runner.isStopped || !haveChanged(texts, config, options.environment)) return
      void runner.stop()
      this.#reconcile()
    }
    const work = async (signal: AbortSignal): Promise<void> => {
      await previous
      // Running tasks continue during a rebalance, but none may start, because it could fence its successor.
      while (!signal.aborted && !this.#isMine(key)) await delay(clock, assignmentMs, signal)
      if (signal.aborted) return
      if (connector.target === 'PAUSED') return put({ state: 'PAUSED' })
      const checked = checkConfig(config, options.environment)
      ;({ texts, removeSecrets } = checked)
      const workerGroup = options.settings['group.id']
      const setup = { name, task, texts, logger, clock, state, workerGroup, connect, report, warn, started }
      await runTask(checked, setup, signal)
    }
    const runner: TaskRunner = new TaskRunner(work, clock, (error, retryMs) => {
      const trace = removeSecrets(errorText(error))
      // A successor is running and reports its own status.
      if (error instanceof KafkaError && fenced.has(error.code)) return logger.warn({ reason: trace }, 'task fenced')
      logger.error({ reason: trace, retryMs }, 'task failed')
      detail.fail(trace)
      put({ state: 'FAILED', trace })
    })
    return runner
  }

  #restart({ name, onlyFailed, task }: RestartRequest): void {
    for (const [key, placed] of this.#placed) {
      const isSelected =
        task === undefined
          ? !onlyFailed || this.state.status(name, placed.task)?.state === 'FAILED'
          : task === placed.task
      if (placed.name === name && isSelected) void this.#tasks.get(key)?.runner.stop()
    }
    this.#reconcile()
  }

  #isMine(key: string): boolean {
    return this.#assigned.has(this.#placed.get(key)?.partition ?? -1)
  }
}

/** Runs a task. Throws ConfigError and errors from the connector. */
async function runTask(checked: CheckedConfig, setup: TaskSetup, signal: AbortSignal): Promise<void> {
  const { connector, problems, unknown } = checked
  if (connector === undefined || problems.size > 0) throw new ConfigError([...problems.values()].join('\n'))
  if (unknown.length > 0) setup.logger.warn({ keys: unknown }, 'the connector ignores these unknown config keys')
  for (const text of unknownKeyWarnings(unknown)) setup.warn(text)
  if (connector.kind === 'source') await runSource(connector, setup, signal)
  else await runSink(connector, setup, signal)
}

/** Returns whether the config's variables now resolve to different values than in `texts`. */
function haveChanged(texts: ResolvedConfig, config: Config, environment: Environment): boolean {
  try {
    return [...resolveVariables(config, environment)].some(([key, value]) => texts.get(key) !== value)
  } catch {
    return false // A referenced file is being replaced.
  }
}

function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause instanceof Error && !error.message.includes(error.cause.message) ? error.cause : undefined
  return cause === undefined ? error.message : `${error.message}\nCaused by: ${errorText(cause)}`
}
