/** Runs the history of one seed: a cluster, its clients and its faults. */
import { systemClock } from '../../lib/common/system-deps.ts'
import type { Cluster } from '../../lib/client/cluster.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import { formatAddress } from '../../lib/common/address.ts'
import type { Millis } from '../../lib/common/ids.ts'
import { updateFeatures } from '../../lib/client/admin/brokers.ts'
import { chaosClient } from '../../lib/tools/chaos/clients.ts'
import type { ChaosDeps } from '../../lib/tools/chaos/deps.ts'
import { ChaosRun } from '../../lib/tools/chaos/run.ts'
import { type Seeded, seeded } from '../support/seed.ts'
import { administration } from './administration/job.ts'
import { random, SimulatedCluster, type SimulatedNode, type Trace } from './cluster.ts'
import type { Scene } from './faults/scene.ts'
import { interruptStarts, schedule } from './faults/schedule.ts'
import { scheduleStepFaults } from './faults/step-faults.ts'
import { Internals } from './invariants/internals.ts'
import { watchLeaks } from './invariants/leaks.ts'
import { findReservation } from './invariants/replication-progress.ts'
import { watchInvariants } from './invariants/watch.ts'
import { outlastFault } from './lasting-fault.ts'
import { listenToMarks } from './modules/mark.ts'
import { untilNext } from './moments.ts'
import { judgeNodes } from './node-errors.ts'
import { Operator } from './operator.ts'
import {
  drawPlan,
  durationMs,
  type JobName,
  mainTopic,
  type Plan,
  quietPlan,
  restorePlan,
  securityConfigs,
} from './plan.ts'
import { drawCase, type PartialCase, type PartialMode, partialPlan } from './partial-faults/cases.ts'
import { playPartialFault } from './partial-faults/scenario.ts'
import { mayLosePower, type PlannedFault } from './planned-fault.ts'
import { withRareHistories } from './rare-plan.ts'
import { current, earlier } from './releases.ts'
import { playRestores } from './restores/scenario.ts'
import { shapes } from './shape.ts'
import { Steps } from './steps.ts'
import { backupCuts } from './jobs/backup-cuts.ts'
import { exactlyOnce } from './jobs/exactly-once.ts'
import { expiringOffsets } from './jobs/expiring-offsets.ts'
import { failedMarkers } from './jobs/failed-markers.ts'
import { consumerGroup } from './jobs/group.ts'
import { eventually, type Finish, type Job, type JobDeps } from './jobs/job.ts'
import { ledger } from './jobs/ledger.ts'
import { permissions } from './jobs/permissions.ts'
import { compareReplicas } from './jobs/replicas.ts'
import { sequences } from './jobs/sequences.ts'
import { shareGroup } from './jobs/share-group.ts'
import { stableOffsets } from './jobs/stable-offsets.ts'
import { briefTopics } from './jobs/topics.ts'
import { trimmedLog } from './jobs/trimmed-log.ts'
import { uncleanElections } from './jobs/unclean-elections.ts'
import { committedOffset, compactedKeys, topicConfig } from './jobs/values.ts'
import type { WrongDiskCase } from './wrong-disks/cases.ts'
import { playWrongDisk } from './wrong-disks/scenario.ts'
import { Causes } from './world/causes.ts'
import { currentWorld, World } from './world/world.ts'
import { simulatedPace } from './pace.ts'
import { withCorruption } from './corruption/fault.ts'
import { corruptionPlan, playCorruption } from './corruption/scenario.ts'
import { outagePlan, playOutages } from './restores/outages.ts'

/** The result of a history. */
export interface Outcome {
  readonly seed: number
  readonly failure: string | undefined
  /** A hash of the history, which is equal for identical runs. */
  readonly hash: string
  readonly events: number
  readonly simulatedMs: Millis
  /** The distinct messages that the nodes have logged, for rare-states.ts. */
  readonly messages: ReadonlySet<string>
  /** How often the nodes have reached each mark and each other protocol step. */
  readonly steps: ReadonlyMap<string, number>
  /** All faults in the seed's plan. */
  readonly faults: readonly PlannedFault[]
  /** Event counts by the code that caused them, if `wantsCauses` is set. */
  readonly causes: ReadonlyMap<string, number> | undefined
}

export interface SimulationOptions {
  /** Receives each line of the trace. */
  readonly print?: (line: string) => void
  /** Indexes of the faults to inject. By default, all are injected. */
  readonly only?: readonly number[]
  /** Varies the random delays, but not the workload or the faults. */
  readonly luck?: number
  /** The name of the planted bug to enable. */
  readonly bug?: string
  /** Runs this case of the wrong-disk matrix instead of the seed's workload and faults. */
  readonly wrongDisk?: WrongDiskCase
  /** Runs the restore scenario instead of the seed's workload and faults. */
  readonly restores?: boolean
  /** Runs the outage scenario instead. */
  readonly outages?: boolean
  /** Runs the corruption scenario instead. */
  readonly corruption?: boolean
  /** Runs a case of the partial faults instead. */
  readonly partial?: PartialMode | undefined
  /** Whether to count events by cause, which slows down the run. */
  readonly wantsCauses?: boolean
}

export type Simulate = (seed: number, options?: SimulationOptions) => Promise<Outcome>

/** Time limit for the cluster to recover after the last fault. */
const recoveryMs: Millis = 60_000
/** Event limit, several times the usual count. Exceeding it indicates a loop without a backoff. */
const mostEvents = 400_000
/** Delay before a node that has exited is restarted. */
const restartMs: Millis = 1000

/** Options of the chaos run that are the same in all histories. */
const runOptions = {
  recoveryMs,
  hasExternalFaults: true,
  kinds: [],
  pauseMs: 1000,
  rate: 0,
  topic: mainTopic,
} as const

const jobs: Readonly<Record<JobName, Job>> = {
  offset: committedOffset,
  config: topicConfig,
  keys: compactedKeys,
  group: consumerGroup,
  'trimmed log': trimmedLog,
  topics: briefTopics,
  ledger,
  sequences,
  'exactly once': exactlyOnce,
  'share group': shareGroup,
  permissions,
  'stable offsets': stableOffsets,
  'failed markers': failedMarkers,
  'unclean elections': uncleanElections,
  'expiring offsets': expiringOffsets,
  'backup cuts': backupCuts,
  administration,
}

/** The globals that edits.ts and switches.ts use or define. */
interface Hooks {
  plantedBug?: string | undefined
  simulatedPlan?: Plan
}

function setHooks(plan: Plan, bug: string | undefined): void {
  const hooks = globalThis as Hooks
  hooks.plantedBug = bug
  hooks.simulatedPlan = plan
}

export const simulate: Simulate = async (seed, options = {}) => {
  const { print, only, luck = 0, bug, wantsCauses } = options
  const choice = seeded(seed)
  const partial = options.partial && drawCase(options.partial, choice)
  const plan = partial ? partialPlan(planOf(choice, options), partial) : planOf(choice, options)
  setHooks(plan, bug)
  await Promise.all([current.loadCodecs(), earlier?.loadCodecs()])
  let failure: string | undefined
  const trace: Trace = (who, what) => {
    if (print === undefined) return
    const text = typeof what === 'string' ? what : what()
    print(`${(world.events.now / 1000).toFixed(4).padStart(9)} ${who}: ${text}`)
  }
  const fail = (why: string): void => {
    trace('FAILURE', why)
    failure ??= why
  }
  const faults = only === undefined ? plan.faults : plan.faults.filter((_, index) => only.includes(index))
  print?.(`plan: ${JSON.stringify({ ...plan, faults: faults.length, moments: undefined, steadyMoments: undefined })}`)
  // Samsa creates many errors while nodes are down, and capturing their stack traces is slow.
  const { stackTraceLimit } = Error
  if (print === undefined) Error.stackTraceLimit = 0
  const world = new World(seed + luck * 2 ** 24, (owner, error) =>
    fail(`${owner.name} did not catch: ${(error as Error).stack}`),
  )
  if (wantsCauses === true) {
    world.events.causes = new Causes()
    Error.stackTraceLimit = 25
  }
  const scene = createScene(world, plan, trace, fail)
  watchInvariants(scene, plan, fail)
  const findLeak = watchLeaks(scene)
  const { cluster } = scene
  cluster.racks = partial?.racks ?? []
  if (plan.interruptsStarts) interruptStarts(scene, durationMs)
  cluster.startAll()
  schedule(
    faults.filter(({ step }) => step === undefined),
    scene,
  )
  scheduleStepFaults(
    faults.filter(({ step }) => step !== undefined),
    scene,
  )
  const mustEnd = (): boolean =>
    failure !== undefined ||
    world.events.now > durationMs + 10 * recoveryMs ||
    world.events.count > (partial ? 5 : 1) * mostEvents
  await world.events.run(() => mustEnd() || cluster.nodes.every(({ running }) => running !== undefined))
  const deps = jobDeps(scene, plan, choice, fail)
  let isOver = false
  world.start('client', scene.clients, () => {
    const scenario = options.outages ? playOutages : options.corruption ? playCorruption : undefined
    const playing = scenario?.(scene, deps) ?? play(seed, partial ?? options.wrongDisk, plan, scene, deps)
    playing.then(
      () => (isOver = true),
      (error: unknown) => fail(`the run: ${(error as Error).stack}`),
    )
  })
  await world.events.run(() => isOver || mustEnd())
  // Clients and other invariants may fail while the nodes close, so the result replaces their failures.
  if (isOver && failure === undefined) failure = await findLeak()
  world.end()
  Error.stackTraceLimit = stackTraceLimit
  if (!isOver) fail('the run did not end')
  return {
    seed,
    failure,
    hash: world.events.hash.toString(16),
    events: world.events.count,
    simulatedMs: world.events.now,
    messages: cluster.messages,
    steps: scene.steps.counts,
    faults: plan.faults,
    causes: world.events.causes?.counts,
  }
}

function planOf(choice: Seeded, { wrongDisk, restores, outages, corruption, partial }: SimulationOptions): Plan {
  const drawn = drawPlan(choice, earlier !== undefined)
  if (outages === true) return outagePlan(drawn, choice)
  if (corruption === true) return corruptionPlan(drawn)
  if (restores === true) return restorePlan(drawn, choice)
  if (wrongDisk !== undefined) return { ...quietPlan(drawn, wrongDisk.flushes), mayFork: wrongDisk.disk === 'snapshot' }
  // An earlier release has no marks, and the probes cannot lose its messages.
  const plan =
    partial === undefined && earlier === undefined
      ? withCorruption(withRareHistories(drawn, choice.seed), choice.seed)
      : drawn
  const configs = {
    ...plan.configs,
    ...(plan.jobs.some((job) => job === 'permissions' || job === 'administration') && securityConfigs),
    ...(earlier === undefined && choice.seed % 4 === 0 && { 'samsa.blocking.writes.enable': 'false' }),
  }
  return { ...plan, configs }
}

function play(
  seed: number,
  special: PartialCase | WrongDiskCase | undefined,
  plan: Plan,
  scene: Scene,
  deps: JobDeps,
): Promise<void> {
  if (plan.restores) return playRestores(scene, deps)
  if (special === undefined) return runClients(seed, plan, scene, deps)
  return 'mode' in special ? playPartialFault(special, plan, scene, deps) : playWrongDisk(special, scene, deps)
}

/** Clients bootstrap from different brokers, so that they do not all depend on the first one. */
function newClient({ brokers }: SimulatedCluster, connect = connectTcp, options = {}): Cluster {
  const first = random.below(brokers.length)
  return chaosClient(
    [...brokers.slice(first), ...brokers.slice(0, first)],
    { connect, clock: systemClock, random },
    { ...simulatedPace.client, ...options },
  )
}

function jobDeps(scene: Scene, plan: Plan, choice: Seeded, fail: (why: string) => void): JobDeps {
  const { cluster, internals, steps, world } = scene
  return {
    topic: mainTopic,
    partitions: plan.partitions,
    replicas: scene.replicas,
    compactedTo: (name) => internals.compactedTo(name),
    newClient: (connect, options) => newClient(cluster, connect, options),
    nodes: cluster.nodes,
    timesReached: (mark) => steps.counts.get(mark) ?? 0,
    bootstrapServers: cluster.brokers.map(formatAddress),
    brokerIds: cluster.brokers.map(({ id }) => id),
    imageOf: (id) => cluster.nodes[id - 1]?.running?.quorum.image,
    failNextMarker(id) {
      const node = cluster.nodes[id - 1] as SimulatedNode
      steps.onNext(
        node,
        'a leader writes markers',
        () => (node.machine.disk.isFullOnce ||= world.events.now < durationMs),
      )
    },
    startProcess: (name, main) => world.start(name, scene.clients, main),
    wasAlone: (port, since) => cluster.wasAlone(port, since),
    isUpgraded: () => cluster.nodes.every(({ runsEarlierRelease }) => !runsEarlierRelease),
    clock: systemClock,
    untilNextMoment: () => untilNext(plan.moments, durationMs, world.events.now),
    choice,
    fail,
    trace: (what) => scene.trace('client', what),
  }
}

/** Sets up the machines, and a cluster that has not started yet. */
function createScene(world: World, plan: Plan, trace: Trace, fail: (why: string) => void): Scene {
  const shape = shapes[plan.shape]
  world.losesDirectories = earlier === undefined
  world.network.delayMs = plan.networkMs
  world.network.bufferBytes = plan.socketBytes
  const desk = world.machine('operator')
  const later = (delayMs: Millis, run: () => void): void => void world.events.after(delayMs, run, desk.kernel)
  const trouble = judgeNodes((node) => later(restartMs, () => cluster.start(node)), fail, plan)
  const cluster: SimulatedCluster = new SimulatedCluster(world, shape, plan.configs, trace, trouble)
  cluster.limits = plan.limits
  cluster.upgradeAt = plan.upgradeAtMs
  for (const { machine } of cluster.nodes) machine.disk.delayMs = plan.diskMs
  const steps = new Steps(cluster)
  listenToMarks((name, peer) => steps.reach(name, peer === undefined ? [] : [peer]))
  return {
    world,
    cluster,
    operator: new Operator(world, desk, cluster, () => newClient(cluster), trace),
    internals: new Internals(cluster),
    steps,
    clients: world.machine('client'),
    replicas: shape.replicas,
    mayLosePower: ({ id }) => mayLosePower(id - 1, { ...plan, shape }),
    trace,
    later,
  }
}

/** Runs the chaos workload and the jobs during the faults, then checks the cluster that has recovered. */
async function runClients(seed: number, plan: Plan, scene: Scene, deps: JobDeps): Promise<void> {
  const { cluster, replicas } = scene
  const { brokers } = cluster
  if (plan.transactionVersion < 2) lowerTransactionVersion(plan, deps)
  let recovery: string | undefined
  const append = (line: string): void => {
    if (line.includes('"recovery"')) recovery = line
    deps.trace(line)
  }
  const observation = {
    pollMs: 6000,
    followerReadBack: 20,
    rereadRate: 4,
    readers: [['reader', plan.reading] as const],
  }
  const nodes = cluster.nodes.map(({ id }) => id)
  const options = {
    ...runOptions,
    ...plan,
    observation,
    durationMs,
    seed,
    replicas,
    nodes,
    brokers,
    allowsNoEffect: true,
  }
  const running = new ChaosRun(options, chaosDeps(cluster, plan, append), new AbortController().signal).run()
  const finishes = await startJobs(plan.jobs, deps)
  const verdict = await running
  if (verdict.result !== 'passed') {
    const { anomalies, ended } = verdict
    return deps.fail(anomalies[0]?.what ?? `recovered ${ended?.recovered}, ${ended?.crashes} crashes; ${recovery}`)
  }
  await Promise.all(finishes.map((finish) => finish(recoveryMs)))
  await checkRecovered(scene, deps)
  if (plan.lastingFault === undefined) return
  await outlastFault(plan.lastingFault, scene, deps)
  await checkRecovered(scene, deps)
}

async function checkRecovered({ internals }: Scene, deps: JobDeps): Promise<void> {
  await compareReplicas(deps, recoveryMs)
  await eventually(deps, recoveryMs, () => Promise.resolve(findReservation(internals)))
}

/** Lowers the feature level in the background, so that transactions of both versions run. A fault may prevent it. */
function lowerTransactionVersion({ transactionVersion }: Plan, { newClient, trace }: JobDeps): void {
  const update = { name: 'transaction.version', level: transactionVersion, upgradeType: 'safeDowngrade' } as const
  updateFeatures(newClient(), [update], 10_000, false).then(
    (results) => trace(`lowering transaction.version: ${JSON.stringify(results)}`),
    (error: unknown) => trace(`transaction.version was not lowered: ${String(error)}`),
  )
}

/** Starts the jobs once the topic of the chaos run exists, because they use it. */
async function startJobs(names: readonly JobName[], deps: JobDeps): Promise<readonly Finish[]> {
  const client = deps.newClient()
  await client.retry(
    recoveryMs,
    () => client.topic(deps.topic),
    () => true,
  )
  return Promise.all(names.map((name) => jobs[name](deps)))
}

/** Returns the dependencies of the chaos run, which injects no faults itself. */
function chaosDeps(cluster: SimulatedCluster, plan: Plan, append: (line: string) => void): ChaosDeps {
  const nothing = (): Promise<void> => Promise.resolve()
  const writingMoments = [...plan.moments, ...plan.steadyMoments].sort((a, b) => a - b)
  const writeDelayMs = () => untilNext(writingMoments, durationMs, currentWorld().events.now)
  return {
    pace: { ...simulatedPace, writeDelayMs, recordsPerWrite: plan.recordsPerMoment },
    client: { connect: connectTcp, clock: systemClock, random },
    actions: {
      kill: nothing,
      pause: nothing,
      resume: nothing,
      start: nothing,
      stop: nothing,
      inject: nothing,
      heal: nothing,
    },
    controller: () => Promise.resolve(undefined),
    processes: () => Promise.resolve(new Map(cluster.nodes.map(({ id }) => [id, 'running']))),
    append,
  }
}
