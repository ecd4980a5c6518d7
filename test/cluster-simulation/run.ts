/** Runs the history of one seed: a cluster, its clients, and what happens to them. */
import { systemClock } from '../../lib/common/system-ports.ts'
import type { Cluster } from '../../lib/client/cluster.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import type { Address } from '../../lib/common/address.ts'
import type { Millis } from '../../lib/common/ids.ts'
import { loadCodecs } from '../../lib/protocol/records/codecs.ts'
import type { Verdict } from '../../lib/tools/chaos/core/history-checker.ts'
import { chaosClient } from '../../lib/tools/chaos/clients.ts'
import type { ChaosPorts } from '../../lib/tools/chaos/ports.ts'
import { ChaosRun } from '../../lib/tools/chaos/run.ts'
import { seeded } from '../support/seed.ts'
import { type NodeTrouble, random, SimulatedCluster, type SimulatedNode, type Trace } from './cluster.ts'
import { schedule } from './faults.ts'
import { untilNext } from './moments.ts'
import { Operator } from './operator.ts'
import { drawPlan, durationMs, type JobName } from './plan.ts'
import { harmsDisk, type PlannedFault } from './planned-fault.ts'
import { earlier } from './releases.ts'
import { consumerGroup } from './jobs/group.ts'
import type { Finish, Job, JobPorts } from './jobs/job.ts'
import { compareReplicas } from './jobs/replicas.ts'
import { briefTopics } from './jobs/topics.ts'
import { trimmedLog } from './jobs/trimmed-log.ts'
import { committedOffset, compactedKeys, topicConfig } from './jobs/values.ts'
import { Causes } from './world/causes.ts'
import { World } from './world/world.ts'

/** What a history came to. */
export interface Outcome {
  readonly seed: number
  readonly failure: string | undefined
  /** Equal for equal histories. */
  readonly hash: string
  readonly events: number
  readonly simulatedMs: Millis
  /** All that the seed has. */
  readonly faults: readonly PlannedFault[]
  readonly acknowledged: number
  /** Numbers of events by the code that caused them, if wanted. */
  readonly causes: ReadonlyMap<string, number> | undefined
}

export interface SimulationOptions {
  /** Gets a line for everything that happens. */
  readonly print?: (line: string) => void
  /** Indexes of the faults that happen; by default all. */
  readonly only?: readonly number[]
  /** Another number gives the same work and faults with other delays. */
  readonly luck?: number
  /** The planted bug that counts, of those in the bundle. */
  readonly bug?: string
  /** Whether to count what causes events, which takes time. */
  readonly wantsCauses?: boolean
}

export type Simulate = (seed: number, options?: SimulationOptions) => Promise<Outcome>

/** How long it may take until everything works again after the last fault. */
const recoveryMs: Millis = 60_000
/** Several times as many as usual: more mean that something is repeated without a pause. */
const mostEvents = 150_000
/** How soon a node is started again that ended by itself. */
const restartMs: Millis = 1000

/** What all runs have in common. */
const runOptions = {
  recoveryMs,
  kinds: [],
  pauseMs: 1000,
  rate: 0,
  topic: 'orders',
  replicas: 3,
} as const

const jobs: Readonly<Record<JobName, Job>> = {
  offset: committedOffset,
  config: topicConfig,
  keys: compactedKeys,
  group: consumerGroup,
  'trimmed log': trimmedLog,
  topics: briefTopics,
}

export const simulate: Simulate = async (seed, { print, only, luck = 0, bug, wantsCauses } = {}) => {
  const choice = seeded(seed)
  const plan = drawPlan(choice, earlier !== undefined)
  const untilNextMoment = (): Millis => untilNext(plan.moments, durationMs, world.events.now)
  // For the edits in edits.ts and switches.ts.
  Object.assign(globalThis, { plantedBug: bug, simulatedPlan: plan, untilNextMoment })
  // WebAssembly is compiled in a thread.
  await loadCodecs()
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
  print?.(`plan: ${JSON.stringify({ ...plan, faults: faults.length, moments: plan.moments.length })}`)
  // Samsa makes many errors while nodes are down, and their stacks take time.
  const { stackTraceLimit } = Error
  if (print === undefined) Error.stackTraceLimit = 0
  const world = new World(seed + luck * 2 ** 24, (owner, error) =>
    fail(`${owner.name} did not catch: ${(error as Error).stack}`),
  )
  world.network.delayMs = plan.networkMs
  if (wantsCauses === true) {
    world.events.causes = new Causes()
    Error.stackTraceLimit = 25
  }
  const desk = world.machine('operator')
  const restart = (node: SimulatedNode): void =>
    void world.events.after(restartMs, () => cluster.start(node), desk.kernel)
  const cluster: SimulatedCluster = new SimulatedCluster(world, plan.configs, trace, judgeNodes(faults, restart, fail))
  cluster.upgradeAt = plan.upgradeAtMs
  for (const { machine } of cluster.nodes) machine.disk.delayMs = plan.diskMs
  cluster.startAll()
  const later = (delayMs: Millis, run: () => void): void => void world.events.after(delayMs, run, desk.kernel)
  const brokers = cluster.nodes.map(({ id }, at) => ({ id, ...(cluster.bootstrap[at] as Address) }))
  const newClient = (connect = connectTcp): Cluster => chaosClient(brokers, { connect, clock: systemClock, random })
  const operator = new Operator(world, desk, cluster, newClient, trace)
  const clients = world.machine('client')
  const scene = { world, cluster, operator, clients, flushes: plan.flushes, trace, later }
  schedule(faults, scene)
  await world.events.run(() => failure !== undefined || cluster.nodes.every(({ running }) => running !== undefined))
  let verdict: Verdict | undefined
  const history: string[] = []
  let isOver = false
  const ports = chaosPorts(cluster, (line) => {
    history.push(line)
    trace('client', line)
  })
  const run = async (): Promise<void> => {
    const jobPorts: JobPorts = {
      topic: runOptions.topic,
      partitions: plan.partitions,
      newClient,
      wasAlone: (port, since) => cluster.wasAlone(port, since),
      lostPower: (since) => cluster.lostPowerAt >= since,
      clock: systemClock,
      untilNextMoment,
      choice,
      fail,
      trace: (what) => trace('client', what),
    }
    const scrutiny = { pollMs: 6000, followerReadBack: 20, rereadRate: 4, readers: [['reader', plan.reading] as const] }
    const options = { ...runOptions, ...plan, scrutiny, durationMs, seed, nodes: brokers.map(({ id }) => id), brokers }
    const running = new ChaosRun(options, ports, new AbortController().signal).run()
    const finishes = await startJobs(plan.jobs, jobPorts)
    verdict = await running
    if (verdict.passed) {
      await Promise.all(finishes.map((finish) => finish(recoveryMs)))
      await compareReplicas(jobPorts, recoveryMs)
    }
    isOver = true
  }
  world.start('client', clients, () => {
    run().catch((error: unknown) => fail(`the run: ${(error as Error).stack}`))
  })
  await world.events.run(
    () =>
      isOver ||
      failure !== undefined ||
      world.events.now > durationMs + 5 * recoveryMs ||
      world.events.count > mostEvents,
  )
  world.end()
  Error.stackTraceLimit = stackTraceLimit
  if (verdict?.passed === false)
    fail(
      verdict.anomalies[0]?.what ??
        `recovered ${verdict.ended?.recovered}, ${verdict.ended?.crashes} crashes; ${history.filter((line) => line.includes('"recovery"')).at(-1)}`,
    )
  if (!isOver) fail('the run did not end')
  return {
    seed,
    failure,
    hash: world.events.hash.toString(16),
    events: world.events.count,
    simulatedMs: world.events.now,
    faults: plan.faults,
    acknowledged: verdict?.records.acknowledged ?? 0,
    causes: world.events.causes?.counts,
  }
}

/** Only a bad disk excuses a node that ends or logs an error. */
function judgeNodes(
  faults: readonly PlannedFault[],
  restart: (node: SimulatedNode) => void,
  fail: (why: string) => void,
): NodeTrouble {
  const hasBadDisk = ({ id }: SimulatedNode): boolean => faults.some((fault) => harmsDisk(fault, id - 1))
  // Each release has classes of its own.
  const is = (error: unknown, ...names: string[]): boolean => error instanceof Error && names.includes(error.name)
  return {
    // Nodes end when their disk fails, and cannot start while it is full or damaged.
    ended(node, error) {
      if (hasBadDisk(node) && is(error, 'StorageError', 'StartError')) restart(node)
      else fail(`node ${node.id} ended: ${(error as Error).stack}`)
    },
    // A node survives a bug in a request, and only its log tells of it.
    loggedError(node, line, error) {
      const isAboutDisk = hasBadDisk(node) && (error === undefined || is(error, 'StorageError'))
      if (!isAboutDisk) fail(`node ${node.id} logged an error: ${line}`)
    },
  }
}

/** Waits for the topic of the run, which they use. */
async function startJobs(names: readonly JobName[], ports: JobPorts): Promise<readonly Finish[]> {
  const client = ports.newClient()
  await client.retry(
    recoveryMs,
    () => client.topic(ports.topic),
    () => true,
  )
  return Promise.all(names.map((name) => jobs[name](ports)))
}

/** The run injects no faults of its own. */
function chaosPorts(cluster: SimulatedCluster, append: (line: string) => void): ChaosPorts {
  const nothing = (): Promise<void> => Promise.resolve()
  return {
    client: { connect: connectTcp, clock: systemClock, random },
    actions: {
      kill: nothing,
      pause: nothing,
      resume: nothing,
      start: nothing,
      stop: nothing,
      isolate: nothing,
      split: nothing,
      slow: nothing,
      diskFull: nothing,
      diskSlow: nothing,
      skew: nothing,
      heal: nothing,
    },
    controller: () => Promise.resolve(undefined),
    processes: () => Promise.resolve(new Map(cluster.nodes.map(({ id }) => [id, 'running']))),
    append,
  }
}
