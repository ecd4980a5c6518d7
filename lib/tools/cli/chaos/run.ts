/** `samsa chaos run` and `samsa chaos check`: random faults under load, and a verdict on the history. */
import type { ChaosRunFlags } from './flags.ts'
import { deleteTopics } from '../../../client/admin/topics.ts'
import { type FaultEvent, type HealedEvent, parseEvent } from '../../chaos/core/events.ts'
import { HistoryChecker, type Verdict } from '../../chaos/core/history-checker.ts'
import { isDiskLoss, runDefaults } from '../../chaos/core/schedule.ts'
import type { ChaosDeps } from '../../chaos/deps.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import { ChaosRun, UnhealthyClusterError, type RunOptions, scheduleOf, topicsOf } from '../../chaos/run.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { progressNews, tellPages, verdictNews } from './run-news.ts'
import { ChaosScreen } from './run-screen.ts'
import { eachLine, HistoryFile, scriptPathOf } from '../../local-chaos/history-file.ts'
import { report, type ReportFlags, type VerdictPlace } from './verdict-text.ts'
import { withRunLock } from '../../local-chaos/run-lock.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { exit, Failure, readFailure, usageFailure } from '../../common/failure.ts'
import { plural } from '../../../common/quantities.ts'
import { say } from '../shared/output.ts'
import { nodeFaults } from './fault-words.ts'
import { diskActions, removeRunBackups, risksOfLosing, unsafeLossFailure } from '../../local-chaos/node-disks.ts'
import { describeDownNode, downNodes } from '../../local-cluster/readiness.ts'
import { writeDurably } from '../../../platform/durable-files.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import { loadOptions, loadWords, scenarioLine } from './load-options.ts'
import { onTermination } from '../../../platform/signals.ts'
import { faultsIn, faultTable } from '../../../common/fault-table.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { requireCommand } from '../exec/command-process.ts'
import { scenarioScript } from './scenario-script.ts'
import { compareSettings } from '../../chaos/weaker-settings.ts'

/** Runs the faults, and prints the verdict. */
export async function chaosRun(scenario: readonly string[], flags: ChaosRunFlags): Promise<number> {
  if (scenario.length > 0) {
    if ((flags.faults ?? flags.hold) !== undefined)
      throw usageFailure('--faults and --hold cannot be combined with a scenario, which injects its own faults.')
    requireCommand(scenario)
  }
  const state = await requireState(flags.dir)
  return withRunLock(state.dir, () => runOn(state, scenario, flags))
}

/** Checks that the cluster is ready for a run, and returns the run's options. Throws Failure. */
async function prepareRun(state: ClusterState, scenario: readonly string[], flags: ChaosRunFlags): Promise<RunOptions> {
  const options = { ...optionsOf(state, flags), ...(scenario.length > 0 && { kinds: [] }) }
  const down = await downNodes(state)
  if (down.length > 0)
    throw new Failure(exit.conflict, 'a chaos run needs all nodes to be running.', {
      advice: down.map((each) => describeDownNode(each, flags.dir)).join('\n'),
    })
  if (scenario.length === 0 && scheduleOf(options).length === 0)
    throw usageFailure(
      `a run of ${flags.seconds} s is too short to inject a fault.`,
      `Increase --seconds, or reduce ${flags.hold === undefined ? '' : '--hold or '}--pause-between.`,
    )
  // `heal` fails if fault injection is disabled, so calling it here reports that problem before the run starts.
  if (options.kinds.some((kind) => faultTable[kind].repair === 'heal' || isDiskLoss(kind)))
    await localRunDeps(state, say).actions.heal()
  if (options.kinds.some(isDiskLoss)) await requireRedundancy(state, options)
  const comparison = await queryNodes(state.nodes, options.recoveryMs, (cluster) => compareSettings(cluster, options))
  return {
    ...options,
    comparison,
    scenario: scenario.length === 0 ? undefined : scenarioScript(scenario, state, options.topic),
  }
}

async function runOn(state: ClusterState, scenario: readonly string[], flags: ChaosRunFlags): Promise<number> {
  const options = await prepareRun(state, scenario, flags)
  // A redrawn screen would overwrite the output of a scenario.
  const screen = new ChaosScreen(process.stderr.isTTY && scenario.length === 0 ? 'screen' : 'lines')
  const file = await HistoryFile.create(state.dir, options.seed, new Date())
  const stop = new AbortController()
  const names = new Map<number, string>()
  const deps: ChaosDeps = {
    ...localRunDeps(state, say),
    disks: diskActions(state.dir, options.recoveryMs),
    append: (line) => {
      file.append(line)
      if (flags.json !== true && /^\{"e":"(?:fault|healed)"/.test(line)) showFault(line, names, screen)
    },
  }
  const run = new ChaosRun(options, deps, stop.signal)
  const release = stopOnSignal(stop, run)
  try {
    const verdict = await runWithProgress(run, options, deps, state.dir, flags.json === true ? undefined : screen)
    await tellPages(state.dir, verdictNews(verdict))
    await file.close()
    const hasFailed = verdict.result === 'failed'
    const hasScript = hasFailed && scenario.length === 0 && verdict.faults.length > 0
    const script = hasScript ? await saveScript(scriptPathOf(file.path), run, verdict, flags) : undefined
    await report(verdict, flags, {
      history: file.path,
      script,
      repeat: repeatLine(options, scenario, flags),
      dir: flags.dir,
    })
    if (hasFailed) return exit.failed
    // The topics of a failed run are kept for inspection.
    await removeTopics(state, topicsOf(options))
    return verdict.ended?.reason === 'interrupted' ? exit.interrupted : exitCodeOf(verdict)
  } catch (error) {
    throw error instanceof UnhealthyClusterError ? notRecovered(error, flags) : error
  } finally {
    release()
    await removeRunBackups(state)
  }
}

async function saveScript(
  path: string,
  run: ChaosRun,
  verdict: Verdict,
  flags: ChaosRunFlags,
): Promise<VerdictPlace['script']> {
  await writeDurably(path, run.script(verdict), 0o777)
  const anomaly = verdict.worst === undefined ? '' : ` --anomaly ${verdict.worst.anomaly.kind}`
  const shrink = `samsa chaos shrink ${quoteForShell(path)}${anomaly}${loadWords({ ...flags, allowNoEffect: undefined })}`
  return { path, replay: scenarioLine(['sh', path], flags), shrink }
}

/** Throws Failure unless the cluster and the run's topic can survive the loss of any one disk. */
async function requireRedundancy({ dir, nodes }: ClusterState, { replicas }: RunOptions): Promise<void> {
  // With two replicas, the run's topic has min.insync.replicas=1, so an acknowledged record may exist on only one node.
  if (replicas < 3) throw usageFailure(`wipe and rollback need 3 replicas, but the run would have ${replicas}.`)
  for (const { id } of nodes) {
    const risks = await risksOfLosing(dir, [id], 5000)
    if (risks.length > 0) throw unsafeLossFailure([id], [...risks, 'Leave wipe and rollback out of --faults.'])
  }
}

/** Rechecks a recorded history. */
export async function chaosCheck(path: string, flags: ReportFlags): Promise<number> {
  const isApplicationHistory = (await firstLine(path)).startsWith('{"e":"application"')
  if (isApplicationHistory) return (await import('./application.ts')).checkApplication(path, flags)
  const checker = new HistoryChecker()
  let invalid = 0
  const onLine = (line: string, number: number): void => {
    const event = parseEvent(line)
    if (event === undefined) invalid ||= number
    else checker.add(event, number)
  }
  await eachLine(path, onLine).catch((error: unknown) => {
    throw readFailure(path, error)
  })
  const verdict = checker.verdict()
  if (invalid > 0)
    throw new Failure(exit.failed, `${path} is not the history of a chaos run: line ${invalid} is invalid.`, {
      advice: '"samsa chaos run" prints the path of its history.',
    })
  await report(verdict, flags, { history: path, repeat: undefined })
  return exitCodeOf(verdict)
}

function exitCodeOf({ result }: Verdict): number {
  return result === 'passed' ? exit.ok : exit.failed
}

async function firstLine(path: string): Promise<string> {
  let first = ''
  await eachLine(path, (line, number) => {
    if (number === 1) first = line
  }).catch((error: unknown) => {
    throw readFailure(path, error)
  })
  return first
}

function optionsOf(state: ClusterState, flags: ChaosRunFlags): RunOptions {
  // No cluster accepts writes while all of its nodes are down, so that outage would fail every run with a limit.
  const omitsKillAll = flags.maxOutage !== undefined && flags.faults === undefined
  const kinds = nodeFaults(flags.faults, state.nodes.length, faultsIn('run')).filter(
    (kind) => !omitsKillAll || kind !== 'kill-all',
  )
  const seed = flags.seed ?? systemRandom.below(1_000_000_000)
  return {
    ...loadOptions(state, flags, seed),
    durationMs: flags.seconds * 1000,
    kinds,
    pauseMs: flags.pauseBetween * 1000,
    allowsNoEffect: flags.allowNoEffect === true,
    holdMs: flags.hold === undefined ? undefined : parseTimeLimit('--hold', flags.hold),
  }
}

async function runWithProgress(
  run: ChaosRun,
  options: RunOptions,
  deps: ChaosDeps,
  dir: string,
  screen: ChaosScreen | undefined,
): Promise<Verdict> {
  const faultsPlanned = scheduleOf(options).reduce((sum, fault) => sum + (fault.with === undefined ? 1 : 2), 0)
  const plan =
    options.scenario === undefined
      ? `Seed ${options.seed}: ${plural(faultsPlanned, 'fault')} in at least ${options.durationMs / 1000} s`
      : 'Running the scenario'
  if (screen !== undefined)
    say(`${plan} on topic ${options.topic}. Ctrl-C heals all faults and prints the verdict so far.`)
  let drawing: Promise<void> | undefined
  const draw = async (): Promise<void> => {
    const processes = await deps.processes()
    const view = { ...run.view(), seed: options.seed, durationMs: options.durationMs, faultsPlanned, processes }
    screen?.show(view)
    await tellPages(dir, progressNews(view))
  }
  const timer = setInterval(() => {
    drawing ??= draw()
      .catch(() => undefined)
      .finally(() => (drawing = undefined))
  }, 250)
  try {
    return await run.run()
  } finally {
    clearInterval(timer)
    // A progress update in flight must not overwrite the verdict.
    await drawing
    screen?.close()
  }
}

function showFault(line: string, names: Map<number, string>, screen: ChaosScreen): void {
  const event = JSON.parse(line) as FaultEvent | HealedEvent
  if (event.e === 'fault') names.set(event.id, event.what)
  screen.fault(event, names.get(event.id) ?? '')
}

/** The first signal ends the run with a verdict. The second skips the verdict, but still heals all faults. */
function stopOnSignal(stop: AbortController, run: ChaosRun): () => void {
  return onTermination(() => {
    if (!stop.signal.aborted) {
      stop.abort()
      return
    }
    say('Healing all faults, without a verdict.')
    void run
      .restore()
      .catch((error: unknown) => say(String(error)))
      .finally(() => process.exit(exit.interrupted))
  })
}

async function removeTopics(state: ClusterState, topics: readonly string[]): Promise<void> {
  await queryNodes(state.nodes, 10_000, (cluster) => deleteTopics(cluster, topics, 10_000)).catch(() => undefined)
}

function notRecovered({ message, partitions }: UnhealthyClusterError, flags: ChaosRunFlags): Failure {
  const shown = partitions.map(
    ({ leader, isr }, partition) =>
      `Partition ${partition}: leader ${leader < 0 ? 'none' : leader}, in sync ${isr.join(', ') || 'none'}.`,
  )
  return new Failure(exit.failed, `${message} after ${flags.recovery} s without a fault.`, {
    advice: shown.join('\n') || 'Check whether the machine is overloaded. This workload needs about one free core.',
  })
}

function repeatLine(options: RunOptions, scenario: readonly string[], flags: ChaosRunFlags): string {
  if (scenario.length > 0) return scenarioLine(scenario, flags)
  const faults = flags.faults === undefined ? '' : ` --faults ${options.kinds.join(',')}`
  const pause = options.pauseMs === runDefaults.pauseBetween * 1000 ? '' : ` --pause-between ${options.pauseMs / 1000}`
  const hold = options.holdMs === undefined ? '' : ` --hold ${options.holdMs}ms`
  const schedule = ` --seed ${options.seed} --seconds ${options.durationMs / 1000}${faults}${pause}${hold}`
  return `samsa chaos run${loadWords(flags, schedule)}`
}
