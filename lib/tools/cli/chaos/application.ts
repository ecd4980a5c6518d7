/** `samsa chaos app`: tests the user's application, first without faults and then with them. */
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { ChaosAppFlags } from './flags.ts'
import { ApplicationEndedError, ApplicationNotReadingError, ApplicationRun } from '../../chaos/application/run.ts'
import { findingLines, totalsText } from '../../chaos/core/application/text.ts'
import { judge } from '../../chaos/core/application/verdict.ts'
import { parseApplicationEvent } from '../../chaos/core/application/events.ts'
import { Observation } from '../../chaos/core/application/observation.ts'
import { runPage } from '../../chaos/core/application/page.ts'
import { parseMatch } from '../../chaos/core/application/match.ts'
import { recordMaker } from '../../chaos/core/application/sample.ts'
import {
  applicationFaultKinds,
  type FaultKind,
  faultKinds,
  noticedKinds,
  possibleKinds,
} from '../../chaos/core/schedule.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { newClusterDir } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { writeGitignore } from '../../local-cluster/gitignore.ts'
import { localClientDeps } from '../../local-cluster/node-client.ts'
import { activeController } from '../../local-cluster/node-targets.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { requireProgram } from '../exec/command-process.ts'
import { environment, killNodes, removal, startTemporaryCluster } from '../exec/temporary-cluster.ts'
import { Watchdog } from '../exec/watchdog.ts'
import { print, say } from '../shared/output.ts'
import { CommandProcesses } from './application-processes.ts'
import { showProgress } from './application-progress.ts'
import { endedFailure, notesOn, type Outcome, type Plan, report, unreadFailure } from './application-report.ts'
import { readSampleFile } from './application-sample.ts'
import { faultsOf } from './fault-words.ts'
import { chaosActions } from './fault-injection.ts'
import { eachLine, HistoryFile, historiesPath } from './history-file.ts'
import { processesOf } from './node-processes.ts'

const run = promisify(execFile)

/** How long records are sent in the run without faults. */
const cleanMs = 2000

/** How long the `--result` command is retried, because a database may be locked while the application writes. */
const maxLockedMs = 5000

/** Runs the application twice, and prints the verdict. */
export async function chaosApplication(command: readonly string[], flags: ChaosAppFlags): Promise<number> {
  const plan = await buildPlan(command, flags)
  const release = stopOnSignal(plan.stop)
  try {
    if (flags.json !== true) say(`${plan.options.name} without faults…`)
    const clean = await runOnce(plan, [])
    if (!clean.verdict.passed) return report(plan, clean, false)
    for (const note of notesOn(plan, clean.processes)) say(note)
    if (flags.json !== true)
      say(`${totalsText(clean.verdict)}: clean. Running for ${flags.seconds} s with faults, seed ${plan.seed}…`)
    return report(plan, await runOnce(plan, plan.kinds), true)
  } finally {
    release()
  }
}

async function buildPlan(command: readonly string[], flags: ChaosAppFlags): Promise<Plan> {
  const match = parseMatch(flags.match)
  if (match === undefined)
    throw usageFailure(
      `--match ${flags.match} is not a key, field or header.`,
      'Use key, a field such as id or order.id, header:NAME, or two of them: id=order.id.',
    )
  if (flags.out === undefined && flags.result === undefined)
    throw usageFailure(
      '--out or --result is required.',
      'Set --out to the output topic, or --result to a command that prints the results.',
    )
  await requireProgram(command[0] ?? '')
  const sample = flags.sample === undefined ? undefined : await readSampleFile(flags.sample, match)
  const seed = flags.seed ?? systemRandom.below(1_000_000_000)
  const folder = historiesPath(newClusterDir())
  await mkdir(newClusterDir(), { recursive: true })
  await writeGitignore(newClusterDir())
  await mkdir(folder, { recursive: true })
  const logPath = join(folder, `${seed}.log`)
  await rm(logPath, { force: true })
  // Applications may deduplicate across runs, so each run uses new ids.
  const firstId = Math.floor(Date.now() / 10) % 2_000_000_000
  return {
    command,
    flags,
    seed,
    kinds: parseKinds(flags),
    logPath,
    stop: new AbortController(),
    options: {
      seed,
      pauseMs: flags.pauseBetween * 1000,
      rate: flags.rate,
      name: applicationName(command),
      in: flags.in,
      out: flags.out ?? [],
      match,
      make: recordMaker(match, sample, firstId, flags.keys),
      expect: flags.expect,
      partitions: flags.dir === '' ? flags.partitions : undefined,
      startMs: flags.start * 1000,
    },
  }
}

function parseKinds({ faults, nodes }: ChaosAppFlags): readonly FaultKind[] {
  const kinds = faults === undefined ? noticedKinds : faultsOf(faults, [...applicationFaultKinds, ...faultKinds])
  return possibleKinds(kinds, nodes)
}

/** Returns the name of the application rather than of the interpreter: `billing.js` for `node billing.js`. */
function applicationName(command: readonly string[]): string {
  const file = command.slice(1).find((word) => /^[^-].*\.\w+$/.test(word))
  const isJava = basename(command[0] ?? '') === 'java'
  return basename(file ?? (isJava ? command.at(-1) : command[0]) ?? 'the application')
}

/** Prints the verdict on the history of an earlier run. Throws Failure. */
export async function checkApplication(path: string, flags: { readonly json?: true }): Promise<number> {
  const seen = new Observation()
  await eachLine(path, (line, number) => {
    const event = parseApplicationEvent(line)
    if (event !== undefined) seen.add(event)
    else
      throw new Failure(exit.failed, `${path} is not the history of a chaos run: line ${number} is invalid.`, {
        advice: '"samsa chaos app" prints the path of its history.',
      })
  })
  const verdict = judge(seen)
  if (flags.json === true) print(JSON.stringify({ ...verdict, history: path }))
  else for (const line of [totalsText(verdict), ...findingLines(verdict, seen.judged)]) print(line)
  return verdict.passed ? exit.ok : exit.failed
}

/** Performs one run, on a temporary cluster unless `--dir` specifies one. */
async function runOnce(plan: Plan, kinds: readonly FaultKind[]): Promise<Outcome> {
  const { flags } = plan
  if (flags.dir !== '') return runOn(await requireState(flags.dir), plan, kinds, () => undefined)
  const dir = await mkdtemp(join(tmpdir(), 'samsa-app-'))
  const watchdog = new Watchdog(dir)
  try {
    const state = await startTemporaryCluster(dir, {
      nodes: kinds.length === 0 ? 1 : flags.nodes,
      set: flags.set ?? [],
      timeout: 60,
    })
    return await runOn(state, plan, kinds, (groups) => watchdog.watch(...groups))
  } finally {
    await killNodes(dir)
    await rm(dir, removal)
    watchdog.dismiss()
  }
}

async function runOn(
  state: ClusterState,
  plan: Plan,
  kinds: readonly FaultKind[],
  watch: (groups: readonly number[]) => void,
): Promise<Outcome> {
  const { flags, options, seed, stop } = plan
  const env = environment(state.bootstrap, state.dir, flags.env)
  const processes = new CommandProcesses(flags.processes, plan.command, env, plan.logPath, watch)
  const history = await HistoryFile.create(newClusterDir(), seed, new Date())
  const isClean = kinds.length === 0
  const chaos = new ApplicationRun(
    {
      ...options,
      kinds,
      durationMs: isClean ? cleanMs : flags.seconds * 1000,
      nodes: state.nodes.map(({ id }) => id),
      brokers: state.nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }])),
      patienceMs: isClean ? 5000 : flags.recovery * 1000,
    },
    {
      client: localClientDeps(state.dir),
      actions: chaosActions(state.dir, 30_000),
      controller: () => activeController(state, 1500).catch(() => undefined),
      processes: async () => processesOf(await requireState(state.dir)),
      append: (line) => history.append(line),
      application: processes,
      ...(flags.result === undefined ? {} : { results: () => printedResults(flags.result ?? '', env) }),
    },
    stop.signal,
  )
  const hide = isClean || flags.json === true ? undefined : showProgress(() => chaos.view(), flags.seconds * 1000)
  try {
    const verdict = await chaos.run()
    hide?.()
    const lines = findingLines(verdict, chaos.seen.judged)
    const page = join(historiesPath(newClusterDir()), `${seed}.html`)
    await writeFile(page, runPage(chaos.seen, [totalsText(verdict), ...lines]))
    return { verdict, lines, history: history.path, page, processes }
  } catch (error) {
    if (error instanceof ApplicationEndedError) throw endedFailure(plan, error, processes)
    throw error instanceof ApplicationNotReadingError ? unreadFailure(plan, processes) : error
  } finally {
    hide?.()
    await processes.close()
    await history.close()
  }
}

async function printedResults(
  command: string,
  env: NodeJS.ProcessEnv,
  deadline = Date.now() + maxLockedMs,
): Promise<readonly string[]> {
  try {
    const { stdout } = await run('/bin/sh', ['-c', command], { env, maxBuffer: 1 << 30, timeout: 10_000 })
    return stdout.split(/\r?\n/).flatMap((line) => (line.trim() === '' ? [] : [line.trim()]))
  } catch (error) {
    if (Date.now() < deadline) {
      await delay(200)
      return printedResults(command, env, deadline)
    }
    const { stderr = '', message } = error as Error & { readonly stderr?: string }
    throw new Failure(exit.failed, `the --result command failed: ${command}`, {
      advice: stderr.trim() === '' ? message : stderr.trim(),
      cause: error,
    })
  }
}

/** The first signal ends the run with a verdict. The second exits immediately, and the watchdog cleans up. */
function stopOnSignal(stop: AbortController): () => void {
  const onSignal = (): void => {
    if (stop.signal.aborted) process.exit(exit.interrupted)
    stop.abort()
  }
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  for (const name of signals) process.on(name, onSignal)
  return () => {
    for (const name of signals) process.off(name, onSignal)
  }
}
