/**
 * Warms up running clusters on a workload, and then measures them alternately.
 *
 * Only one cluster is under load at a time. The other one stays idle instead of being suspended, because a resumed
 * cluster fences its brokers and elects new leaders, which would affect the next run.
 */
import { describeStore } from '../../lib/protocol/schemas/10009-describe-store.ts'
import { compilerSeconds, connectTo, cpuSeconds, median, type Target } from './target.ts'
import type { PreparedWorkload, Trial, Workload } from './workloads.ts'

/** A run, with the share of the nodes' CPU time that the JVM spent compiling. */
export interface Run extends Trial {
  readonly compilerShare: number
}

/** The results of one cluster on one workload. */
export interface Series {
  /** The name of the cluster. */
  readonly name: string
  /** The runs of the warm-up. The first one is the cold result. */
  readonly warmUp: Run[]
  readonly warm: Run[]
  warmUpSeconds: number
  /** The number of runs that failed and were repeated. */
  failedRuns: number
  /** The fraction of a core that the idle cluster used during each warm run of this cluster. */
  readonly idleLoad: number[]
  /** For each node after each warm run, whether it avoided synchronous writes because its disk had been slow. */
  readonly slowDisks: boolean[]
}

export function newSeries(name: string): Series {
  return { name, warmUp: [], warm: [], warmUpSeconds: 0, failedRuns: 0, idleLoad: [], slowDisks: [] }
}

export interface Comparison {
  readonly title: string
  readonly series: readonly Series[]
}

export interface Schedule {
  readonly rounds: number
  /** The time limit for the warm-ups of all clusters together. */
  readonly warmUpSeconds: number
  /**
   * The minimum warm-up time of each cluster. With a JIT compiler, results can plateau for a while and then improve.
   */
  readonly minWarmUpSeconds: number
}

interface Entry {
  readonly workload: Workload
  readonly target: Target
  readonly series: Series
  readonly prepared: PreparedWorkload
}

const maxAttempts = 3
const windowRuns = 3
const tolerance = 0.03
/** On few cores, a JVM's results can stay level for minutes while its compiler works through a queue of methods. */
const maxCompilerShare = 0.05

/** Returns whether the median cost of the last runs is at most 3 % below the median cost of the runs before them. */
function isLevel(costs: readonly number[]): boolean {
  if (costs.length < 2 * windowRuns) return false
  return median(costs.slice(-windowRuns)) >= (1 - tolerance) * median(costs.slice(-2 * windowRuns, -windowRuns))
}

const isCompiling = (runs: readonly Run[]): boolean =>
  median(runs.map(({ compilerShare }) => compilerShare)) > maxCompilerShare

/**
 * Returns whether the JVM has finished compiling, and the results have stopped improving. The second check must pass
 * twice, because one run can be an outlier.
 */
export function hasConverged(trials: readonly Run[]): boolean {
  const costs = trials.map(({ cost }) => cost)
  return !isCompiling(trials.slice(-windowRuns)) && isLevel(costs) && isLevel(costs.slice(0, -1))
}

/** Returns whether the rounds have measured a warm cluster. A JVM can resume compiling after several quiet runs. */
export const wasWarm = ({ warmUp, warm }: Pick<Series, 'warmUp' | 'warm'>): boolean =>
  hasConverged(warmUp) && !isCompiling(warm)

const secondsSince = (begun: number): number => (performance.now() - begun) / 1000

/** Repeats a run that fails, so that one failover does not end a long benchmark. The results count such runs. */
async function runWithRetries({ prepared, series, target }: Entry, label: string): Promise<Run> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await runOnce(prepared, target, label)
    } catch (error) {
      if (attempt === maxAttempts) throw error
      series.failedRuns++
      console.error(`  ${target.name}, ${label}: repeating the run, which failed: ${String(error)}`)
    }
  }
}

async function runOnce(prepared: PreparedWorkload, { name, pids }: Target, label: string): Promise<Run> {
  const [compilerBefore, cpuBefore] = [compilerSeconds(pids), cpuSeconds(pids)]
  const trial = await prepared.run()
  // The difference is negative if a compiler thread has exited, which must not pass for an idle compiler.
  const compilerShare = Math.abs(compilerSeconds(pids) - compilerBefore) / (cpuSeconds(pids) - cpuBefore)
  const results = Object.entries(trial.results).map(([what, value]) => `${what}: ${value.toFixed(1)}`)
  if (compilerShare > 0) results.push(`compiling: ${(100 * compilerShare).toFixed(0)} %`)
  console.error(`  ${name}, ${label}: ${results.join('; ')}`)
  return { ...trial, compilerShare }
}

async function isDiskSlow(address: string): Promise<boolean> {
  const wire = await connectTo(address)
  return (await wire.request(describeStore, 0, {}).finally(() => wire.close())).isDiskSlow
}

/** Repeats the workload on each cluster until it has converged, but at least once. */
async function warmUpClusters(
  entries: readonly Entry[],
  minSeconds: (entry: Entry) => number,
  deadline: number,
): Promise<void> {
  let improving = entries
  do {
    for (const entry of improving) {
      const { series } = entry
      const begun = performance.now()
      series.warmUp.push(await runWithRetries(entry, `warm-up ${series.warmUp.length + 1}`))
      series.warmUpSeconds += secondsSince(begun)
    }
    improving = improving.filter(
      (entry) => !hasConverged(entry.series.warmUp) || entry.series.warmUpSeconds < minSeconds(entry),
    )
  } while (improving.length > 0 && performance.now() < deadline)
}

/** Measures the clusters alternately, and replaces the results of any earlier rounds. */
async function measureRounds(entries: readonly Entry[], rounds: number): Promise<void> {
  for (const { series } of entries) series.warm.length = series.idleLoad.length = series.slowDisks.length = 0
  for (let round = 0; round < rounds; round++) {
    for (const entry of round % 2 === 0 ? entries : entries.toReversed()) {
      const { series, target } = entry
      const idlePids = [...new Set(entries.flatMap((other) => (other.target === target ? [] : other.target.pids)))]
      const [begun, idleBefore] = [performance.now(), cpuSeconds(idlePids)]
      series.warm.push(await runWithRetries(entry, `round ${round + 1}`))
      series.idleLoad.push((cpuSeconds(idlePids) - idleBefore) / secondsSince(begun))
      if (target.name === 'Samsa' && target.clientSettings === undefined)
        series.slowDisks.push(...(await Promise.all(target.addresses.map(isDiskSlow))))
    }
  }
}

/**
 * Runs the workloads on every cluster. They share their rounds, so their results are also comparable with each other.
 * While the time limit allows, rounds in which a JVM was compiling are repeated.
 */
export async function compare(
  workloads: readonly Workload[],
  targets: readonly Target[],
  { rounds, warmUpSeconds, minWarmUpSeconds }: Schedule,
): Promise<Comparison[]> {
  console.error(workloads.map(({ title }) => title).join(', alternating with '))
  const entries: Entry[] = []
  for (const workload of workloads)
    for (const target of targets)
      entries.push({ workload, target, series: newSeries(target.name), prepared: await workload.prepare(target) })
  const minSeconds = ({ workload, series }: Entry): number =>
    Math.max(minWarmUpSeconds, series.warmUp[0].compilerShare > 0 ? (workload.minJvmWarmUpSeconds ?? 0) : 0)
  const deadline = performance.now() + 1000 * warmUpSeconds
  let cold = entries
  do {
    for (const { series } of cold) series.warmUp.push(...series.warm)
    await warmUpClusters(cold, minSeconds, deadline)
    await measureRounds(entries, rounds)
    cold = entries.filter(({ series }) => !wasWarm(series))
  } while (cold.length > 0 && performance.now() < deadline)
  for (const { prepared } of entries) await prepared.end?.()
  return workloads.map((workload) => ({
    title: workload.title,
    series: entries.filter((entry) => entry.workload === workload).map(({ series }) => series),
  }))
}
