/** `samsa chaos app`: tests the user's application, first without faults and then with them. */
import { applicationReport } from '../../chaos/report/application-report.ts'
import { reserveReports, writeReports } from './report-files.ts'
import type { ReportFileFlags } from './report-flags.ts'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type ChaosAppFlags, defaultSeconds } from './application-flags.ts'
import { behaviourLines, findObstacle, recordText } from '../../chaos/core/application/baseline.ts'
import { learn } from '../../chaos/core/application/behaviour.ts'
import { coverageLines, findingLines, totalsText } from '../../chaos/core/application/text.ts'
import { judge } from '../../chaos/core/application/verdict.ts'
import { parseApplicationEvent } from '../../chaos/core/application/events.ts'
import { Observation, requestSource } from '../../chaos/core/application/observation.ts'
import { type Match, parseMatch } from '../../chaos/core/application/match.ts'
import { defaultSample, maxSampleRecords, type SampleRecord } from '../../chaos/core/application/sample.ts'
import {
  defaultKinds,
  isCrashPoint,
  planCrashPoints,
  poisonPoint,
  type TestedKind,
  testedKinds,
} from '../../chaos/core/application/crash-points.ts'
import { profileOf } from '../../chaos/core/application/profile.ts'
import { possibleKinds } from '../../chaos/core/schedule.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { type Learned, parseOnly, readBaseline } from './application-repeat.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { requireState } from '../../local-cluster/cluster-state.ts'
import { plural } from '../../../common/quantities.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import { requireCommand } from '../exec/command-process.ts'
import { print, say } from '../shared/output.ts'
import { onTermination } from '../../../platform/signals.ts'
import { canInject } from '../../local-cluster/application-signals.ts'
import { isUrl, runShellCommand } from '../../local-chaos/application-commands.ts'
import { parseDependencies, requireReachable } from '../../local-chaos/application-dependencies.ts'
import { applicationName } from './application-name.ts'
import { runOnce, withCluster } from './application-run.ts'
import { isProbed, requireReproducible, runStateBaseline, runStateFaults } from './application-state.ts'
import { announce, obstacleFailure, type Outcome, type Plan, report } from './application-report.ts'
import { readSchemaFile } from '../../common/schema-files.ts'
import { readLookupFile, readSampleFile } from './application-sample.ts'
import { faultsOf } from './fault-words.ts'
import { createHistoriesFolder, eachLine, historiesPath } from '../../local-chaos/history-file.ts'

/** Runs the application without and with faults, and prints the verdict. */
export async function chaosApplication(command: readonly string[], flags: ChaosAppFlags): Promise<number> {
  const plan = await buildPlan(command, flags)
  // The first signal ends the run with a verdict. The second exits immediately, and the watchdogs clean up.
  const release = onTermination(() => (plan.stop.signal.aborted ? process.exit(exit.interrupted) : plan.stop.abort()))
  try {
    if (plan.learned === undefined) announce(plan, `${plan.options.name} without faults…`)
    if ((flags.state ?? flags.check) !== undefined)
      return await runAll(plan, (faults) =>
        faults === undefined ? runStateBaseline(plan) : runStateFaults(plan, faults),
      )
    // Both runs use one cluster, because an application may keep offsets or state that refer to its topics.
    return await withCluster(plan, (cluster) =>
      runAll(plan, async (faults) => {
        if (faults !== undefined && flags.reset !== undefined)
          await runShellCommand('--reset', flags.reset, cluster.env)
        return runOnce(plan, cluster, { faults })
      }),
    )
  } finally {
    release()
  }
}

async function runAll(plan: Plan, run: (faults: FaultPlan | undefined) => Promise<Outcome>): Promise<number> {
  const runWithFaults = async (learned: Learned): Promise<number> => {
    const faults = planFaults(plan, learned)
    announce(plan, faultsText(faults, plan.seed))
    return report(plan, await run(faults))
  }
  if (plan.learned !== undefined) return runWithFaults(plan.learned)
  const clean = await run(undefined)
  if (clean.verdict.ending === 'interrupted') return report(plan, clean)
  const baseline = clean.run.baseline()
  const obstacle = findObstacle(baseline)
  if (obstacle !== undefined) throw obstacleFailure(plan, obstacle, clean)
  if (!clean.verdict.passed) return report(plan, clean)
  announce(plan, `${totalsText(clean.verdict)} without faults. The first record was ${recordText(baseline.sent[0])}.`)
  for (const line of behaviourLines(baseline)) announce(plan, `  ${line}`)
  const profile = profileOf(baseline.seen)
  // A probe that finds a difference makes this check itself.
  if (plan.flags.state !== undefined && !isProbed(plan)) await requireReproducible(plan, clean, baseline.rows, profile)
  return runWithFaults({ normal: baseline.learned.normal, profile })
}

function planFaults({ flags, kinds, seed, only }: Plan, learned: Learned): FaultPlan {
  const points = planCrashPoints(learned.profile, kinds, seed).filter((point) => flags.skip?.includes(point) !== true)
  return {
    ...learned,
    kinds,
    only,
    points: only === undefined ? points : [only].filter(isCrashPoint),
    skipped: flags.skip,
    durationMs: 1000 * (flags.seconds ?? defaultSeconds[only === undefined ? 'exhaustive' : 'only']),
    isExhaustive: flags.seconds === undefined && only === undefined,
    poison: flags.poison === true ? undefined : flags.poison,
    requiresCoverage: flags.requireCoverage === true,
    pauseMs: flags.pauseBetween * 1000,
  }
}

function faultsText({ only, isExhaustive, points, durationMs }: FaultPlan, seed: number): string {
  const time = `${durationMs / 1000} s`
  if (only !== undefined) return `Repeating ${only} for up to ${time}…`
  return isExhaustive === true
    ? `Trying ${plural(points.length, 'crash point')}, for at most ${time}, seed ${seed}…`
    : `Running for ${time} with faults, seed ${seed}…`
}

/** Throws Failure unless the flags describe one source of input, and something to check. */
function validateFlags({ in: topics, send, out, result, state, check, reset, dir }: ChaosAppFlags): void {
  if ((topics === undefined) === (send === undefined))
    throw usageFailure(
      'exactly one of --in and --send is required.',
      'Set --in to the input topic, or --send to a URL or a command that gives the application a record.',
    )
  if (send !== undefined && out === undefined)
    throw usageFailure('--send requires --out.', 'Set --out to the topic that accepted records must reach.')
  if (send !== undefined && isUrl(send) && !URL.canParse(send)) throw usageFailure('--send is not a valid URL.')
  if ((out ?? result ?? state ?? check) === undefined)
    throw usageFailure(
      '--out, --result, --state or --check is required.',
      'Set --out to the output topic, --result to a command that prints the results, or --state to one that prints totals.',
    )
  if ((state ?? check) === undefined) return
  const option = state === undefined ? '--check' : '--state'
  if (state !== undefined && check !== undefined) throw usageFailure('--state and --check cannot be combined.')
  if (state !== undefined && send !== undefined)
    throw usageFailure(
      '--state and --send cannot be combined, because a failed request may or may not change the state.',
      'Use --result or --check.',
    )
  if (dir !== '') throw usageFailure(`${option} and --dir cannot be combined, because each run needs a new cluster.`)
  if (reset === undefined)
    throw usageFailure(
      `${option} requires --reset, because each run must start with the same state.`,
      "Set --reset to a command that deletes the application's data, including processed ids and stored offsets.",
    )
}

async function buildPlan(command: readonly string[], flags: ChaosAppFlags): Promise<Plan> {
  const match = parseMatch(flags.match)
  if (match === undefined)
    throw usageFailure(
      `--match ${flags.match} is not a key, field or header.`,
      'Use key, a field such as id or order.id, header:NAME, or two of them: id=order.id.',
    )
  validateFlags(flags)
  if (flags.kafkaTiming === true && flags.dir !== '')
    throw usageFailure('--kafka-timing and --dir cannot be combined.', 'Start that cluster with --kafka-timing.')
  const unknown = flags.skip?.find((point) => !isCrashPoint(point))
  if (unknown !== undefined) throw usageFailure(`"${unknown}" in --skip is not a crash point.`)
  requireCommand(command)
  const dependencies = parseDependencies(flags.dependency ?? [])
  const nodes = flags.dir === '' ? flags.nodes : (await requireState(flags.dir)).nodes.length
  const only = parseOnly(
    { ...flags, nodes },
    dependencies.map(({ name }) => name),
  )
  await Promise.all(dependencies.map(requireReachable))
  const learned = await readBaseline(flags)
  const workload = {
    topics: flags.in ?? [requestSource],
    match,
    sample: await readSample(flags, match),
    keys: flags.keys,
  }
  const lookups = new Map<string, readonly SampleRecord[]>()
  for (const [topic, file] of flags.lookup ?? [])
    lookups.set(topic, [...(lookups.get(topic) ?? []), ...(await readLookupFile(file))])
  const seed = flags.seed ?? systemRandom.below(1_000_000_000)
  await reserveReports(flags)
  const folder = historiesPath(await createHistoriesFolder())
  const logPath = join(folder, `${seed}.log`)
  await rm(logPath, { force: true })
  return {
    command,
    flags,
    seed,
    kinds: parseKinds({ ...flags, nodes }),
    only,
    learned,
    dependencies,
    logPath,
    pagePath: flags.report ?? join(folder, `${seed}.html`),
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

function parseKinds({ faults, nodes, poison, only, send }: ChaosAppFlags): readonly TestedKind[] {
  const selected = faults === undefined ? defaultKinds : faultsOf(faults, testedKinds)
  const kinds = poison === undefined ? selected : [...new Set([...selected, 'poison' as const])]
  if (send !== undefined && (kinds.includes('poison') || only === poisonPoint))
    throw usageFailure('a poison record needs an input topic, so it cannot be combined with --send.')
  const missing = kinds.filter((kind) => !canInject(kind))
  if (faults !== undefined && missing.length > 0)
    throw usageFailure(`this system has no signal for ${missing.join(' and ')}.`, 'Use app-kill instead.')
  if (missing.length > 0) say(`This system has no signal for ${missing.join(' and ')}, so these faults are left out.`)
  return possibleKinds(kinds.filter(canInject), nodes)
}

/** Prints the verdict on the history of an earlier run. Throws Failure. */
export async function checkApplication(
  path: string,
  flags: ReportFileFlags & { readonly json?: true },
): Promise<number> {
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
  if (seen.begun?.stateOption !== undefined && seen.compared === undefined && verdict.passed)
    throw usageFailure(`${path} has no verdict, because its final state was not compared.`)
  const isBaseline =
    seen.begun?.kinds.length === 0 && seen.begun.normal === undefined && verdict.ending !== 'interrupted'
  if (isBaseline && seen.destinations.length > 0 && (verdict.results === 0 || learn(seen).irregularity !== undefined))
    throw usageFailure(
      `${path} is a run without faults from which the application's normal output cannot be learned.`,
      'Its records have no output, or equal records have different numbers of outputs. "samsa chaos app" explains why.',
    )
  const context = { nodes: [], changes: undefined, warnings: [], facts: { History: path } }
  await writeReports(applicationReport(seen, verdict, context), flags.report, flags.junit)
  if (flags.json === true) print(JSON.stringify({ ...verdict, history: path }))
  else
    for (const line of [
      totalsText(verdict),
      ...findingLines(verdict, seen.judged),
      ...(verdict.passed ? coverageLines(verdict, 'all') : []),
    ])
      print(line)
  return verdict.passed ? exit.ok : exit.failed
}
