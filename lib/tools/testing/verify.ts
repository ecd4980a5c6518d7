/** Implements `verify()` of a test cluster: the equivalent of `samsa chaos app` for a worker that the test starts. */
import type { FaultPlan } from '../chaos/application/fault-phase.ts'
import { ApplicationRun } from '../chaos/application/run.ts'
import { findObstacle } from '../chaos/core/application/baseline.ts'
import type { Expectation } from '../chaos/core/application/events.ts'
import { firstSerial } from '../chaos/core/application/ids.ts'
import { type Match, parseMatch } from '../chaos/core/application/match.ts'
import {
  defaultSample,
  findMissingField,
  keyedBy,
  maxSampleRecords,
  type SampleRecord,
  withIdField,
} from '../chaos/core/application/sample.ts'
import { findingLines, totalsText } from '../chaos/core/application/text.ts'
import type { ApplicationVerdict } from '../chaos/core/application/verdict.ts'
import {
  defaultKinds,
  isCrashPoint,
  planCrashPoints,
  rejectPoint,
  type TestedKind,
  testedKinds,
} from '../chaos/core/application/crash-points.ts'
import { profileOf } from '../chaos/core/application/profile.ts'
import { possibleKinds } from '../chaos/core/schedule.ts'
import { Failure, exit, usageFailure } from '../common/failure.ts'
import { systemRandom, warn } from '../../common/system-deps.ts'
import { canInject } from '../local-cluster/application-signals.ts'
import { rejectIfUnsupported } from './chaos.ts'
import { runDeps } from './run-deps.ts'
import type { TestNodes } from './nodes.ts'
import { warnOfUnknownOptions } from './unknown-options.ts'
import { type StartWorker, Workers } from './workers.ts'

/** Duplicates the public type in index.ts, which must not export types from other files. */
interface VerifyOptions {
  readonly in: string | readonly string[]
  readonly out: string | readonly string[]
  readonly match?: string
  readonly expect?: Expectation
  readonly seconds?: number
  readonly rate?: number
  readonly seed?: number
  readonly faults?: readonly string[]
  readonly sample?: readonly (object | string)[]
  readonly keyField?: string
  readonly lookup?: Readonly<Record<string, Readonly<Record<string, object | string>>>>
  readonly reset?: () => unknown
  readonly ordered?: boolean
  readonly skip?: readonly string[]
}

const optionNames = 'in out match expect seconds rate seed faults sample keyField lookup reset ordered skip'.split(' ')

/** The first serial number that no run of this process has used. Workers may deduplicate across runs. */
let unusedSerial: number | undefined

/** Runs the worker first without faults and then with them. Throws Failure with the verdict if a run fails. */
export async function verify(nodes: TestNodes, options: VerifyOptions, start: StartWorker): Promise<void> {
  warnOfUnknownOptions('verify()', options, optionNames)
  for (const point of options.skip ?? [])
    if (!isCrashPoint(point)) warn(`verify() ignores "${point}" in skip, because it is not a crash point.`)
  const workers = new Workers(start)
  const seed = options.seed ?? systemRandom.below(1_000_000_000)
  const requested = options.faults?.map(kindOf) ?? defaultKinds
  const shared = runOptions(nodes, options, seed)
  const runOnce = async (faults: FaultPlan | undefined) => {
    const deps = { ...runDeps(nodes), application: workers }
    const first = firstSerial(deps.client.clock.now(), unusedSerial)
    const run = new ApplicationRun({ ...shared, faults, firstSerial: first }, deps, new AbortController().signal)
    const verdict = await run.run().finally(() => (unusedSerial = run.unusedSerial))
    return { run, verdict, lines: findingLines(verdict, run.seen.judged) }
  }
  const clean = await runOnce(undefined)
  const baseline = clean.run.baseline()
  const obstacle = findObstacle(baseline)
  if (obstacle !== undefined) throw usageFailure(asOptions(`${obstacle.problem}.`), asOptions(obstacle.advice))
  if (!clean.verdict.passed) throw verdictFailure(clean, 'This failed with no faults injected.')
  await options.reset?.()
  // An in-process worker can only be stopped gracefully, not killed or paused.
  const kinds = possibleKinds(requested, nodes.ids.length).filter((kind) =>
    workers.areProcesses ? canInject(kind) : kind !== 'app-kill' && kind !== 'app-pause',
  )
  for (const kind of options.faults ?? [])
    if (!kinds.some((possible) => possible === kind))
      warn(`verify() leaves out the fault "${kind}", which this cluster or this kind of worker does not support.`)
  const { normal } = baseline.learned
  const profile = profileOf(baseline.seen)
  // A worker may react to a permanent error by crashing, and an in-process worker would crash the test too.
  const skipped = [...(options.skip ?? []), ...(workers.areProcesses ? [] : [rejectPoint])]
  const points = planCrashPoints(profile, kinds, seed).filter((point) => !skipped.includes(point))
  const durationMs = (options.seconds ?? 10) * 1000
  const faulty = await runOnce({ kinds, points, normal, profile, durationMs, pauseMs: 500 })
  if (!faulty.verdict.passed) throw verdictFailure(faulty, `To reproduce, use seed: ${seed}`)
}

/** Replaces the flags of `samsa chaos app` in a message with the options of `verify()`. */
function asOptions(text: string): string {
  return text
    .replaceAll('--key-field', 'the option "keyField"')
    .replaceAll(/--(match|expect|out) ([\w:.=,-]*\w)(?<! (?:to|so|or))/g, "$1: '$2'")
    .replaceAll(/--(match|expect|out|sample|lookup|reset)(?: (?:TOPIC=)?FILE)?/g, 'the option "$1"')
}

function kindOf(word: string): TestedKind {
  const kind = testedKinds.find((candidate) => candidate === word)
  if (kind === undefined) throw usageFailure(`"${word}" is not a kind of fault.`, `Use ${testedKinds.join(', ')}.`)
  rejectIfUnsupported(kind)
  return kind
}

function runOptions(nodes: TestNodes, options: VerifyOptions, seed: number) {
  const match = parseMatch(options.match ?? 'id')
  if (match === undefined) throw usageFailure(`match is "${options.match}", which is not a valid record field.`)
  const lookups = Object.entries(options.lookup ?? {}).map(
    ([topic, table]) =>
      [topic, Object.entries(table).map(([key, value]) => ({ key: Buffer.from(key), value: bytesOf(value) }))] as const,
  )
  return {
    seed,
    brokers: nodes.brokers,
    name: 'the worker',
    nodes: nodes.ids,
    workload: { topics: [options.in].flat(), match, sample: sampleOf(options, match), keys: 100 },
    lookups: new Map(lookups),
    out: [options.out].flat(),
    expect: options.expect ?? 'exactly-once',
    rate: options.rate ?? 50,
    requiresOrder: options.ordered ?? false,
    partitions: 3,
    isDisposable: false,
    startMs: 10_000,
    patienceMs: 15_000,
  }
}

function sampleOf({ sample: documents = [], keyField }: VerifyOptions, match: Match): readonly SampleRecord[] {
  const { input } = match
  if (documents.length > maxSampleRecords)
    throw usageFailure(`sample has ${documents.length} records, but at most ${maxSampleRecords} are supported.`)
  const given = documents.map((document) => ({
    value: bytesOf(input.in === 'field' && typeof document !== 'string' ? withIdField(document, input.path) : document),
  }))
  const sample = given.length === 0 ? defaultSample(match) : given
  const missing = findMissingField(sample, match, keyField)
  if (missing !== undefined) throw usageFailure(`sample: ${missing.problem}.`, asOptions(missing.advice))
  return keyField === undefined ? sample : keyedBy(sample, keyField.split('.'))
}

function bytesOf(document: object | string): Buffer {
  return Buffer.from(typeof document === 'string' ? document : JSON.stringify(document))
}

function verdictFailure(
  { verdict, lines }: { readonly verdict: ApplicationVerdict; readonly lines: readonly string[] },
  lastLine: string,
): Failure {
  return new Failure(exit.failed, totalsText(verdict), { advice: asOptions([...lines, lastLine].join('\n')) })
}
