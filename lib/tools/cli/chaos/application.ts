/** `samsa chaos app`: tests the user's application, first without faults and then with them. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { ChaosAppFlags } from './flags.ts'
import { ApplicationEndedError, ApplicationNotReadingError, ApplicationRun } from '../../chaos/application/run.ts'
import { behaviourLines, findObstacle, recordText } from '../../chaos/core/application/baseline.ts'
import { learn } from '../../chaos/core/application/behaviour.ts'
import { firstSerial } from '../../chaos/core/application/ids.ts'
import { coverageLines, findingLines, totalsText } from '../../chaos/core/application/text.ts'
import { judge } from '../../chaos/core/application/verdict.ts'
import { parseApplicationEvent } from '../../chaos/core/application/events.ts'
import { Observation } from '../../chaos/core/application/observation.ts'
import { runPage } from '../../chaos/core/application/page.ts'
import { type Match, parseMatch } from '../../chaos/core/application/match.ts'
import { defaultSample, maxSampleRecords, type SampleRecord } from '../../chaos/core/application/sample.ts'
import {
  defaultKinds,
  isCrashPoint,
  planCrashPoints,
  type TestedKind,
  testedKinds,
} from '../../chaos/core/application/crash-points.ts'
import { profileOf } from '../../chaos/core/application/profile.ts'
import { possibleKinds } from '../../chaos/core/schedule.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { type Learned, parseOnly, readBaseline } from './application-repeat.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { newClusterDir } from '../../local-cluster/cluster-files.ts'
import { type ClusterState, requireState } from '../../local-cluster/cluster-state.ts'
import { writeGitignore } from '../../local-cluster/gitignore.ts'
import { localClientDeps } from '../../local-cluster/node-client.ts'
import { activeController } from '../../local-cluster/node-targets.ts'
import { plural } from '../../../common/quantities.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { requireCommand } from '../exec/command-process.ts'
import { environment, killNodes, registryVariables, removal, startTemporaryCluster } from '../exec/temporary-cluster.ts'
import { Watchdog } from '../exec/watchdog.ts'
import { print, say } from '../shared/output.ts'
import { terminationSignals } from '../../../platform/signals.ts'
import { canInject } from '../../local-cluster/application-signals.ts'
import { runShellCommand } from './application-commands.ts'
import { CommandProcesses } from './application-processes.ts'
import { showProgress } from './application-progress.ts'
import { endedFailure, obstacleFailure, type Outcome, type Plan, report, unreadFailure } from './application-report.ts'
import { readSchemaFile } from '../../common/schema-files.ts'
import { readLookupFile, readSampleFile } from './application-sample.ts'
import { faultsOf } from './fault-words.ts'
import { chaosActions } from './fault-injection.ts'
import { eachLine, HistoryFile, historiesPath } from './history-file.ts'
import { processesOf } from './node-processes.ts'

/** Runs the application twice, and prints the verdict. */
export async function chaosApplication(command: readonly string[], flags: ChaosAppFlags): Promise<number> {
  const plan = await buildPlan(command, flags)
  const release = stopOnSignal(plan.stop)
  try {
    if (flags.json !== true && plan.learned === undefined) say(`${plan.options.name} without faults…`)
    return await withCluster(flags, (cluster) => runTwice(plan, cluster))
  } finally {
    release()
  }
}

/** Both runs use one cluster, because an application may keep offsets or state that refer to its topics. */
async function runTwice(plan: Plan, cluster: UsedCluster): Promise<number> {
  const { flags, learned } = plan
  if (learned !== undefined) return runWithFaults(plan, cluster, learned)
  const clean = await runOnce(plan, cluster, undefined)
  if (clean.verdict.ending === 'interrupted') return report(plan, clean, false)
  const baseline = clean.run.baseline()
  const obstacle = findObstacle(baseline)
  if (obstacle !== undefined) throw obstacleFailure(plan, obstacle, clean.processes)
  if (!clean.verdict.passed) return report(plan, clean, false)
  if (flags.json !== true) {
    say(`${totalsText(clean.verdict)} without faults. The first record was ${recordText(baseline.sent[0])}.`)
    for (const line of behaviourLines(baseline)) say(`  ${line}`)
  }
  return runWithFaults(plan, cluster, { normal: baseline.learned.normal, profile: profileOf(baseline.seen) })
}

async function runWithFaults(plan: Plan, cluster: UsedCluster, learned: Learned): Promise<number> {
  const { flags, kinds, seed, only } = plan
  if (flags.json !== true)
    say(
      only === undefined
        ? `Running for ${flags.seconds} s with faults, seed ${seed}…`
        : `Repeating ${only} for up to ${flags.seconds} s…`,
    )
  if (flags.reset !== undefined) await runShellCommand('--reset', flags.reset, cluster.env)
  const points = only === undefined ? planCrashPoints(learned.profile, kinds, seed) : [only].filter(isCrashPoint)
  const times = { durationMs: flags.seconds * 1000, pauseMs: flags.pauseBetween * 1000 }
  return report(plan, await runOnce(plan, cluster, { kinds, points, only, ...learned, ...times }), true)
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
  requireCommand(command)
  const only = parseOnly(flags)
  const learned = await readBaseline(flags)
  const workload = { topics: flags.in, match, sample: await readSample(flags, match), keys: flags.keys }
  const lookups = new Map<string, readonly SampleRecord[]>()
  for (const [topic, file] of flags.lookup ?? [])
    lookups.set(topic, [...(lookups.get(topic) ?? []), ...(await readLookupFile(file))])
  const seed = flags.seed ?? systemRandom.below(1_000_000_000)
  const folder = historiesPath(newClusterDir())
  await mkdir(newClusterDir(), { recursive: true })
  await writeGitignore(newClusterDir())
  await mkdir(folder, { recursive: true })
  const logPath = join(folder, `${seed}.log`)
  await rm(logPath, { force: true })
  return {
    command,
    flags,
    seed,
    kinds: parseKinds(flags),
    only,
    learned,
    logPath,
    stop: new AbortController(),
    options: {
      seed,
      isRepeat: learned !== undefined,
      workload,
      lookups,
      schemas: await readSchemas(flags),
      rate: flags.rate,
      name: applicationName(command),
      out: flags.out ?? [],
      expect: flags.expect,
      requiresOrder: flags.ordered === true,
      partitions: flags.dir === '' ? flags.partitions : undefined,
      isDisposable: flags.dir === '',
      startMs: flags.start * 1000,
      patienceMs: flags.recovery * 1000,
    },
  }
}

async function readSchemas({ schema = [] }: ChaosAppFlags) {
  return new Map(await Promise.all(schema.map(async ([topic, file]) => [topic, await readSchemaFile(file)] as const)))
}

async function readSample(flags: ChaosAppFlags, match: Match): Promise<readonly SampleRecord[]> {
  const { sample: path, keyField, keySeparator } = flags
  if (path === undefined && (keyField ?? keySeparator) !== undefined)
    throw usageFailure('--key-field and --key-separator require --sample.')
  if (path === undefined) return defaultSample(match)
  const sample = await readSampleFile(path, match, flags)
  if (sample.length > maxSampleRecords)
    say(`${path} has ${plural(sample.length, 'record')}, of which the first ${maxSampleRecords} are used.`)
  return sample.slice(0, maxSampleRecords)
}

function parseKinds({ faults, nodes }: ChaosAppFlags): readonly TestedKind[] {
  const kinds = faults === undefined ? defaultKinds : faultsOf(faults, testedKinds)
  const missing = kinds.filter((kind) => !canInject(kind))
  if (faults !== undefined && missing.length > 0)
    throw usageFailure(`this system has no signal for ${missing.join(' and ')}.`, 'Use app-kill instead.')
  if (missing.length > 0) say(`This system has no signal for ${missing.join(' and ')}, so these faults are left out.`)
  return possibleKinds(kinds.filter(canInject), nodes)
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
  const isBaseline =
    seen.begun?.kinds.length === 0 && seen.begun.normal === undefined && verdict.ending !== 'interrupted'
  if (isBaseline && (verdict.results === 0 || learn(seen).irregularity !== undefined))
    throw usageFailure(
      `${path} is a run without faults from which the application's normal output cannot be learned.`,
      'Its records have no output, or equal records have different numbers of outputs. "samsa chaos app" explains why.',
    )
  if (flags.json === true) print(JSON.stringify({ ...verdict, history: path }))
  else
    for (const line of [
      totalsText(verdict),
      ...findingLines(verdict, seen.judged),
      ...(verdict.passed ? coverageLines(verdict) : []),
    ])
      print(line)
  return verdict.passed ? exit.ok : exit.failed
}

/** The cluster of both runs, and the environment in which commands find it. */
interface UsedCluster {
  readonly state: ClusterState
  readonly env: NodeJS.ProcessEnv
  readonly watch: (groups: readonly number[]) => void
}

/** Calls `use` with a temporary cluster, unless `--dir` specifies a cluster. */
async function withCluster(flags: ChaosAppFlags, use: (cluster: UsedCluster) => Promise<number>): Promise<number> {
  const useState = (state: ClusterState, watch: UsedCluster['watch']): Promise<number> =>
    use({ state, env: { ...environment(state.bootstrap, state.dir, flags.env), ...registryVariables(state) }, watch })
  if (flags.dir !== '') return useState(await requireState(flags.dir), () => undefined)
  const dir = await mkdtemp(join(tmpdir(), 'samsa-app-'))
  const watchdog = new Watchdog(dir)
  try {
    const state = await startTemporaryCluster(dir, { nodes: flags.nodes, set: flags.set ?? [], timeout: 60 })
    return await useState(state, (groups) => watchdog.watch(...groups))
  } finally {
    await killNodes(dir)
    await rm(dir, removal)
    watchdog.dismiss()
  }
}

async function runOnce(
  plan: Plan,
  { state, env, watch }: UsedCluster,
  faults: FaultPlan | undefined,
): Promise<Outcome> {
  const { flags, options, seed, stop } = plan
  const { result } = flags
  const processes = new CommandProcesses(flags.processes, plan.command, env, plan.logPath, watch)
  const history = await HistoryFile.create(newClusterDir(), seed, new Date())
  // Applications may deduplicate across runs, so no id is used twice.
  const serialPath = join(historiesPath(newClusterDir()), 'next-id')
  const unused = await readFile(serialPath, 'utf8').then(Number, () => undefined)
  const run = new ApplicationRun(
    {
      ...options,
      faults,
      firstSerial: firstSerial(Date.now(), unused),
      nodes: state.nodes.map(({ id }) => id),
      brokers: state.nodes.flatMap(({ id, host, port }) => (port === null ? [] : [{ id, host, port }])),
    },
    {
      client: localClientDeps(state.dir),
      actions: chaosActions(state.dir, 30_000),
      controller: () => activeController(state, 1500).catch(() => undefined),
      processes: async () => processesOf(await requireState(state.dir)),
      append: (line) => history.append(line),
      application: processes,
      ...(result === undefined ? {} : { results: () => runShellCommand('--result', result, env) }),
    },
    stop.signal,
  )
  const hide = flags.json === true ? undefined : showProgress(() => run.view(), faults?.durationMs)
  try {
    const verdict = await run.run()
    const lines = findingLines(verdict, run.seen.judged)
    const page = join(historiesPath(newClusterDir()), `${seed}.html`)
    await writeFile(page, runPage(run.seen, [totalsText(verdict), ...lines, ...coverageLines(verdict)]))
    return { run, verdict, lines, history: history.path, page, processes }
  } catch (error) {
    if (error instanceof ApplicationEndedError) throw endedFailure(plan, error, processes)
    throw error instanceof ApplicationNotReadingError ? unreadFailure(plan, processes) : error
  } finally {
    hide?.()
    await processes.close()
    await history.close()
    await writeFile(serialPath, String(run.unusedSerial))
  }
}

/** The first signal ends the run with a verdict. The second exits immediately, and the watchdog cleans up. */
function stopOnSignal(stop: AbortController): () => void {
  const onSignal = (): void => {
    if (stop.signal.aborted) process.exit(exit.interrupted)
    stop.abort()
  }
  for (const name of terminationSignals) process.on(name, onSignal)
  return () => {
    for (const name of terminationSignals) process.off(name, onSignal)
  }
}
