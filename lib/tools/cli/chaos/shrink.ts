/** `samsa chaos shrink`: removes faults from a failing script, and measures how often the result fails. */
import { longestTimeoutMs } from '../../../common/time-text.ts'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { duration, plural } from '../../../common/quantities.ts'
import { writeDurably } from '../../../platform/durable-files.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { terminationSignals } from '../../../platform/signals.ts'
import { faultLines, suspectMark } from '../../chaos/core/fault-script.ts'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import { smallerSets } from '../../chaos/core/shrinking.ts'
import { hasClusterFailed } from '../../chaos/core/verdict.ts'
import { ChaosRun } from '../../chaos/run.ts'
import { exit, Failure, readFailure, usageFailure } from '../../common/failure.ts'
import { localRunDeps } from '../../local-chaos/run-deps.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { nodesByRack } from '../../local-cluster/racks.ts'
import { requireCommand } from '../exec/command-process.ts'
import { type TemporaryClusterFlags, withTemporaryCluster } from '../exec/temporary-cluster.ts'
import { print, printJson, say } from '../shared/output.ts'
import type { ShrinkFlags } from './flags.ts'
import { loadOptions, scenarioLine } from './load-options.ts'
import { scenarioScript } from './scenario-script.ts'

/** The share of the budget for the search. The rest is reserved for repeating the result. */
const searchShare = 0.75

type Outcome = 'failed' | 'did not fail' | 'was inconclusive' | 'the script exited with an error' | 'stopped early'

/** Runs the script with only the faults in these lines. */
type Trial = (kept: readonly number[], signal: AbortSignal) => Promise<Outcome>

export async function chaosShrink(path: string, flags: ShrinkFlags): Promise<number> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw readFailure(path, error)
  })
  const lines = text.split('\n')
  const all = faultLines(lines)
  if (all.length === 0)
    throw usageFailure(`${path} has no fault to remove.`, 'Start the line of each fault with "samsa chaos".')
  const interpreter = interpreterOf(text)
  requireCommand(interpreter)
  const cluster = similarCluster(await requireState(flags.dir))
  const scriptOf = (kept: readonly number[]): string =>
    lines.filter((_, index) => kept.includes(index) || !all.includes(index)).join('\n')
  const startedAt = performance.now()
  /** The reason why the last trial has tested nothing. */
  let obstacle: string | undefined
  const trial: Trial = async (kept, signal) => {
    const { verdict, errors } = await runScript([interpreter, scriptOf(kept)], cluster, flags, signal)
    const outcome = outcomeOf(verdict, flags)
    const isUntested = outcome === 'was inconclusive' || outcome === 'the script exited with an error'
    if (outcome !== 'stopped early') obstacle = isUntested ? [...verdict.reasons, ...errors].join('\n') : undefined
    const subject = `${kept.length === 1 ? 'line' : 'lines'} ${kept.map((index) => index + 1).join(', ')}`
    if (flags.json !== true) say(`${duration(performance.now() - startedAt).padStart(8)}  ${subject}: ${outcome}`)
    if (flags.json !== true && isUntested) for (const line of errors) say(`${' '.repeat(10)}${line}`)
    return outcome
  }
  if (flags.json !== true) say(`Shrinking ${plural(all.length, 'fault')}. Ctrl-C saves the best script so far.`)
  const suspect = all.find((index) => lines[index]?.endsWith(suspectMark))
  const { kept, runs, failures, isComplete } = await shrink(all, suspect, trial, flags)
  if (kept === all && failures === 0)
    throw new Failure(exit.failed, `the failure of ${path} was not reproduced.`, {
      advice: `${obstacle === undefined ? 'Raise --budget, or check' : `${obstacle}\nCheck`} that this command fails: ${scenarioLine([...interpreter, path], { ...flags, selection: dirFlag(flags.dir) })}`,
    })
  const script = `${path.replace(/\.sh$/, '')}.min.sh`
  await writeDurably(script, scriptOf(kept), 0o777)
  const [faults, repeat] = [
    kept.map((index) => lines[index]),
    scenarioLine([...interpreter, script], { ...flags, selection: dirFlag(flags.dir) }),
  ]
  if (flags.json === true) printJson({ script, originalFaults: all.length, faults, runs, failures, isComplete, repeat })
  else {
    print(`Kept ${kept.length} of ${plural(all.length, 'fault')}${isComplete ? '' : ', but the search was cut short'}:`)
    for (const fault of faults) print(`  ${fault}`)
    print(`The script failed in ${failures} of ${plural(runs, 'further run')}.\nRepeat:  ${repeat}`)
  }
  return exit.ok
}

async function shrink(all: readonly number[], suspect: number | undefined, trial: Trial, flags: ShrinkFlags) {
  const stop = new AbortController()
  const endSearch = new AbortController()
  const interrupt = (): void => [stop, endSearch].forEach((controller) => controller.abort())
  const budgetMs = Math.min(flags.budget * 1000, longestTimeoutMs)
  const timers = [setTimeout(() => endSearch.abort(), searchShare * budgetMs), setTimeout(interrupt, budgetMs)]
  for (const name of terminationSignals) process.once(name, interrupt)
  try {
    let [kept, runs, failures] = [all, 0, 0]
    const search = smallerSets(all, suspect)
    let step = search.next()
    while (step.done !== true && !endSearch.signal.aborted) {
      const outcome = await trial(step.value, endSearch.signal)
      if (outcome === 'failed') kept = step.value
      if (outcome !== 'stopped early') step = search.next(outcome === 'failed')
    }
    // The run that has selected the result does not count, because it would bias the rate.
    while (runs < flags.runs && !stop.signal.aborted) {
      const outcome = await trial(kept, stop.signal)
      if (outcome !== 'stopped early') runs++
      if (outcome === 'failed') failures++
      else if (outcome === 'the script exited with an error' && kept === all && failures === 0) break
    }
    return { kept, runs, failures, isComplete: step.done === true }
  } finally {
    for (const timer of timers) clearTimeout(timer)
    for (const name of terminationSignals) process.off(name, interrupt)
  }
}

/** Returns the layout and the settings of a cluster, apart from its addresses. */
function similarCluster({ nodes, settings, secure }: ClusterState): TemporaryClusterFlags {
  const controllers = nodes.filter(({ port }) => port === null).length
  const set = settings
    .map((setting) => [setting.slice(0, setting.indexOf('=')), setting.slice(setting.indexOf('=') + 1)] as const)
    .filter(([key]) => !/listeners?$/.test(key))
  const layout = { nodes: nodes.length - controllers, ...(controllers > 0 && { controllers }) }
  const racks = [...nodesByRack(nodes).keys()]
  return {
    ...layout,
    set,
    racks: racks.length === 0 ? undefined : racks,
    timeout: 60,
    ...(secure === true && { secure }),
  }
}

/** Returns the command in the first line of a script. The path of `sh` is left out, because Windows has no /bin. */
function interpreterOf(script: string): readonly string[] {
  const line = /^#!\s*(\S.*)/.exec(script)?.[1] ?? 'sh'
  return line
    .trim()
    .replace(/^\/bin\/sh\b/, 'sh')
    .split(/\s+/)
}

/** Runs a script on a new cluster. Returns the verdict, and the last lines of the script's standard error. */
function runScript(
  [interpreter, script]: readonly [readonly string[], string],
  cluster: TemporaryClusterFlags,
  flags: ShrinkFlags,
  signal: AbortSignal,
): Promise<{ readonly verdict: Verdict; readonly errors: readonly string[] }> {
  return withTemporaryCluster('shrink', cluster, async (state) => {
    const [bin, path, log] = [join(state.dir, 'bin'), join(state.dir, 'scenario.sh'), join(state.dir, 'scenario.log')]
    // The script must run this installation, which need not be on the PATH.
    const program = [process.execPath, process.argv[1] ?? ''].map((word) => quoteForShell(word)).join(' ')
    await mkdir(bin)
    await writeDurably(join(bin, 'samsa'), `#!/bin/sh\nexec ${program} "$@"\n`, 0o777)
    await writeDurably(path, script)
    const redirection = flags.verbose === true ? '' : ` 2>${quoteForShell(log)}`
    const command = ['sh', '-c', `PATH="$(cd "$0" && pwd):$PATH" exec "$@"${redirection}`, bin, ...interpreter, path]
    const options = loadOptions(state.nodes, flags, 0)
    const scenario = scenarioScript(command, state, options.topic, flags.verbose === true ? 2 : 'ignore')
    const verdict = await new ChaosRun({ ...options, scenario }, localRunDeps(state, say), signal).run()
    const errors = await readFile(log, 'utf8').catch(() => '')
    return { verdict, errors: errors.split('\n').filter(Boolean).slice(-3) }
  })
}

function outcomeOf(verdict: Verdict, { anomaly }: ShrinkFlags): Outcome {
  const { anomalies, ended, result } = verdict
  if (anomaly === undefined ? hasClusterFailed(verdict) : anomalies.some(({ kind }) => kind === anomaly))
    return 'failed'
  if (ended?.reason !== 'complete') return 'stopped early'
  if (ended.scenarioFailure !== undefined) return 'the script exited with an error'
  return result === 'inconclusive' ? 'was inconclusive' : 'did not fail'
}
