/** Carries out a prepared chaos run on any kind of cluster: its progress, its history, its verdict and its end. */
import { writeDurably } from '../../../platform/durable-files.ts'
import { plural } from '../../../common/quantities.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { onTermination } from '../../../platform/signals.ts'
import type { FaultEvent, HealedEvent } from '../../chaos/core/events.ts'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import { runDefaults } from '../../chaos/core/schedule.ts'
import type { Result } from '../../chaos/core/verdict.ts'
import type { ChaosDeps } from '../../chaos/deps.ts'
import { parseTimeLimit } from '../../chaos/fault-values.ts'
import { ChaosRun, type RunOptions, scheduleOf } from '../../chaos/run.ts'
import { AbandonedRunError, UnhealthyClusterError } from '../../chaos/run-errors.ts'
import { exit, Failure } from '../../common/failure.ts'
import { HistoryFile, reportPathOf, scriptPathOf } from '../../local-chaos/history-file.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { say } from '../shared/output.ts'
import type { ChaosRunFlags } from './flags.ts'
import { loadWords, scenarioLine } from './load-options.ts'
import { writeRunReports } from './report-files.ts'
import { progressNews, tellPages, verdictNews } from './run-news.ts'
import { ChaosScreen } from './run-screen.ts'
import { exitCodeOf, report, type VerdictPlace } from './verdict-text.ts'

/** A cluster that is ready for a run. */
export interface RunSite {
  readonly options: RunOptions
  readonly deps: ChaosDeps
  /** The directory that keeps the history. */
  readonly home: string
  /** The directory of the cluster, unless it is remote. */
  readonly dir: string | undefined
  /** The flags that select the cluster again, each with a leading space. */
  readonly selection: string
  /** Removes what the run has created. The result is undefined if the run has ended without a verdict. */
  cleanUp(result: Result | undefined): Promise<void>
}

type Flags = ChaosRunFlags & Pick<RunSite, 'selection'>

/** Runs the load and the faults, prints the verdict, and returns the exit code. */
export async function judgeCluster(site: RunSite, scenario: readonly string[], given: ChaosRunFlags): Promise<number> {
  const [flags, { dir }] = [{ ...given, selection: site.selection }, site]
  const limitMs = flags.timeLimit === undefined ? undefined : parseTimeLimit('--time-limit', flags.timeLimit)
  const options = {
    ...site.options,
    allowsNoEffect: flags.allowNoEffect === true,
    scenario: site.options.scenario && { ...site.options.scenario, name: `"${scenario[0]}"`, limitMs },
  }
  // A redrawn screen would overwrite the output of a scenario.
  const screen = new ChaosScreen(process.stderr.isTTY && scenario.length === 0 ? 'screen' : 'lines')
  const file = await HistoryFile.create(site.home, options.seed, new Date())
  const stop = new AbortController()
  const names = new Map<number, string>()
  const append = (line: string): void => {
    file.append(line)
    if (flags.json !== true && /^\{"e":"(?:fault|healed)"/.test(line)) showFault(line, names, screen)
  }
  const run = new ChaosRun(options, { ...site.deps, append }, stop.signal)
  const release = stopOnSignal(stop, run, site)
  try {
    const verdict = await runWithProgress(run, { ...site, options }, flags.json === true ? undefined : screen).catch(
      async (error: unknown) => {
        await site.cleanUp(undefined)
        throw error instanceof UnhealthyClusterError ? notRecovered(error, site, flags) : error
      },
    )
    await site.cleanUp(verdict.result)
    if (dir !== undefined) await tellPages(dir, verdictNews(verdict))
    await file.close()
    const hasFailed = verdict.result === 'failed'
    const hasScript = hasFailed && dir !== undefined && scenario.length === 0 && verdict.faults.length > 0
    const place: VerdictPlace = {
      history: file.path,
      page: flags.report ?? reportPathOf(file.path),
      script: hasScript ? await saveScript(scriptPathOf(file.path), run, verdict, flags, dir) : undefined,
      repeat: repeatLine(options, scenario, flags),
      dir,
    }
    await writeRunReports(verdict, place, flags)
    await report(verdict, flags, place)
    return !hasFailed && verdict.ended?.reason === 'interrupted' ? exit.interrupted : exitCodeOf(verdict)
  } catch (error) {
    if (error instanceof AbandonedRunError) return exit.interrupted
    throw error
  } finally {
    release()
  }
}

async function saveScript(
  path: string,
  run: ChaosRun,
  verdict: Verdict,
  flags: Flags,
  dir: string,
): Promise<VerdictPlace['script']> {
  await writeDurably(path, run.script(verdict), 0o777)
  const anomaly = verdict.worst === undefined ? '' : ` --anomaly ${verdict.worst.anomaly.kind}`
  const shrink = `samsa chaos shrink ${quoteForShell(path)}${anomaly}${loadWords({ ...flags, allowNoEffect: undefined, selection: dirFlag(dir) })}`
  return { path, replay: scenarioLine(['sh', path], flags), shrink }
}

async function runWithProgress(
  run: ChaosRun,
  { options, deps, dir }: RunSite,
  screen: ChaosScreen | undefined,
): Promise<Verdict> {
  const faultsPlanned = scheduleOf(options).reduce((sum, fault) => sum + (fault.with === undefined ? 1 : 2), 0)
  const plan =
    options.scenario === undefined
      ? `Seed ${options.seed}: ${plural(faultsPlanned, 'fault')} in at least ${options.durationMs / 1000} s`
      : 'Running the scenario'
  const interruption = dir === undefined ? 'stops the scenario' : 'heals all faults'
  if (screen !== undefined)
    say(`${plan} on topic ${options.topic}. Ctrl-C ${interruption} and prints the verdict so far.`)
  let drawing: Promise<void> | undefined
  const draw = async (): Promise<void> => {
    const processes = await deps.processes()
    const view = { ...run.view(), seed: options.seed, durationMs: options.durationMs, faultsPlanned, processes }
    screen?.show(view)
    if (dir !== undefined) await tellPages(dir, progressNews(view))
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

/**
 * The first signal ends the run with a verdict, and the second without one. The order is the same: the script ends, the
 * faults are healed, the clients stop, and only then are their resources deleted.
 */
function stopOnSignal(stop: AbortController, run: ChaosRun, site: RunSite): () => void {
  return onTermination(() => {
    if (!stop.signal.aborted) return stop.abort()
    say(
      `${site.dir === undefined ? 'Cleaning up after the script has exited' : 'Healing all faults'}, without a verdict.`,
    )
    run.abandon()
  })
}

function notRecovered({ message, partitions }: UnhealthyClusterError, { dir }: RunSite, flags: Flags): Failure {
  const shown = partitions.map(
    ({ leader, isr }, partition) =>
      `Partition ${partition}: leader ${leader < 0 ? 'none' : leader}, in sync ${isr.join(', ') || 'none'}.`,
  )
  const advice =
    dir === undefined
      ? 'The scenario has not been started. The run must reach every broker at its advertised address.'
      : 'Check whether the machine is overloaded. This workload needs about one free core.'
  return new Failure(exit.failed, `${message} after ${flags.recovery} s without a fault.`, {
    advice: shown.join('\n') || advice,
  })
}

function repeatLine(options: RunOptions, scenario: readonly string[], flags: Flags): string {
  if (scenario.length > 0) return scenarioLine(scenario, flags)
  const faults = flags.faults === undefined ? '' : ` --faults ${options.kinds.join(',')}`
  const pause = options.pauseMs === runDefaults.pauseBetween * 1000 ? '' : ` --pause-between ${options.pauseMs / 1000}`
  const hold = options.holdMs === undefined ? '' : ` --hold ${options.holdMs}ms`
  const schedule = ` --seed ${options.seed} --seconds ${options.durationMs / 1000}${faults}${pause}${hold}`
  return `samsa chaos run${loadWords(flags, schedule)}`
}
