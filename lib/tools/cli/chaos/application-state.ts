/** The runs of `--state` and `--check`. Each starts with a new cluster and `--reset`, so that states are comparable. */
import { appendFile } from 'node:fs/promises'
import { plural } from '../../../common/quantities.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { type Replay, stagesByCheckpoint, stagesByPartition } from '../../chaos/application/replay.ts'
import { digestOf } from '../../chaos/application/state-watch.ts'
import { isRandomKind } from '../../chaos/core/application/crash-points.ts'
import type { Profile } from '../../chaos/core/application/events.ts'
import { compareState, diffRows, type Reference, suspectPoints } from '../../chaos/core/application/state.ts'
import { judge } from '../../chaos/core/application/verdict.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { runShellCommand } from '../../local-chaos/application-commands.ts'
import { announce, obstacleFailure, type Outcome, type Plan } from './application-report.ts'
import { type RunKind, runOnce, withCluster } from './application-run.ts'
import { flushPath } from '../../../platform/durable-files.ts'

/** Limits for repeating crash points after which the state was temporarily wrong: how many, and for how long each. */
const suspects = { count: 3, durationMs: 4000 } as const

/** The number of crash points in the short first run of `--state`. */
const probedPoints = 6

/** Returns whether the state is compared after the first crash points, before the run that tries all of them. */
export function isProbed({ flags, only }: Plan): boolean {
  return flags.state !== undefined && flags.seconds === undefined && only === undefined
}

/** Runs the application without faults. The `--check` command, if there is one, must pass in this run. */
export async function runStateBaseline(plan: Plan): Promise<Outcome> {
  const outcome = await withCluster(plan, async (cluster) => {
    await runShellCommand('--reset', plan.flags.reset ?? '', cluster.env).catch(() =>
      announce(plan, 'The --reset command failed. The first run continues, because it may create the tables.'),
    )
    return runOnce(plan, cluster, { faults: undefined })
  })
  const isChecked = plan.flags.check !== undefined && outcome.verdict.ending !== 'interrupted'
  return isChecked ? withComparison(outcome, checkReference(outcome)) : outcome
}

/** Throws Failure unless another run without faults turns the input of `original` into the same `rows`. */
export async function requireReproducible(
  plan: Plan,
  original: Outcome,
  rows: readonly string[],
  profile: Profile,
): Promise<void> {
  announce(plan, 'Checking that the same input gives the same state without faults…')
  const again = await replay(plan, { stages: stagesByPartition(original.run.states().input), profile })
  const { missing, unexpected, differences } = diffRows(rows, again.rows)
  if (differences === 0) return
  const advice = [
    ...missing.map((row) => `one run:      ${row}`),
    ...unexpected.map((row) => `another run:  ${row}`),
    'Possible reasons:',
    '- --reset does not delete all data of the application, such as processed ids or stored offsets.',
    '- The rows contain times or generated ids. Omit those columns, which are then not checked.',
    '- Records for one row are in different partitions, so they have no order. Set --key-field.',
    '- The application has a race condition, which is a bug.',
    'If several states are correct, judge them with --check instead.',
  ]
  throw usageFailure(
    'cannot check the state: it differs even between two runs without faults that had the same input.',
    advice.join('\n'),
  )
}

/** Runs the application with faults, and judges its final state. Throws Failure. */
export async function runStateFaults(plan: Plan, faults: FaultPlan): Promise<Outcome> {
  if (!isProbed(plan)) return runCompared(plan, faults)
  // The correct state is known only after a replay, so a run cannot notice a wrong state while it injects faults.
  const kinds = faults.kinds.filter((kind) => !isRandomKind(kind))
  const points = faults.points.slice(0, probedPoints)
  if (points.length > 0) {
    announce(plan, `Comparing the state after the first ${plural(points.length, 'crash point')}…`)
    const probe = await runCompared(plan, { ...faults, kinds, points, requiresCoverage: false })
    if (!probe.verdict.passed || probe.verdict.ending === 'interrupted') return probe
    announce(plan, 'The state is correct. Trying all crash points…')
  }
  return runCompared(plan, faults)
}

async function runCompared(plan: Plan, faults: FaultPlan): Promise<Outcome> {
  const faulty = await runFresh(plan, { faults })
  if (faulty.verdict.ending === 'interrupted') return faulty
  const reference =
    plan.flags.check === undefined ? await replayReference(plan, faulty, faults.profile) : checkReference(faulty)
  const outcome = await withComparison(faulty, reference)
  if (!outcome.verdict.passed) return outcome
  const { checkpoints } = faulty.run.states()
  const points = suspectPoints(checkpoints, reference)
  // In a table of latest values, later records overwrite a wrong row and hide the error. Repeat each suspect fault
  // without later input, so that the row stays wrong.
  for (const only of faults.only === undefined ? points.slice(0, suspects.count) : []) {
    announce(plan, `The state was wrong for a while after ${only}. Repeating that fault without later input…`)
    const limits = { durationMs: suspects.durationMs, isExhaustive: false, requiresCoverage: false }
    const repeated = await runCompared(plan, { ...faults, ...limits, only, points: [only] })
    if (!repeated.verdict.passed || repeated.verdict.ending === 'interrupted') return repeated
  }
  const unchanged = checkpoints.filter(({ digest }, index) => digest === checkpoints[index - 1]?.digest).length
  const warnings = [
    points.length > 0 && `The state was wrong or late after ${points.join(', ')}, but correct at the end.`,
    plan.flags.state !== undefined &&
      unchanged > checkpoints.length / 2 &&
      `The input did not change the state at ${unchanged} of ${checkpoints.length} faults, so a loss there would go unnoticed. If records have a version, set --match to that field.`,
  ]
  return { ...outcome, warnings: warnings.filter((warning) => warning !== false) }
}

function runFresh(plan: Plan, kind: RunKind): Promise<Outcome> {
  return withCluster(plan, async (cluster) => {
    await runShellCommand('--reset', plan.flags.reset ?? '', cluster.env)
    return runOnce(plan, cluster, kind)
  })
}

async function replay(plan: Plan, input: Replay): Promise<Reference & { readonly rows: readonly string[] }> {
  const outcome = await runFresh(plan, { faults: undefined, replay: input })
  const { ending } = outcome.verdict
  if (ending === 'idle') return outcome.run.states()
  if (ending === 'interrupted') throw new Failure(exit.interrupted, 'interrupted before the final state was checked.')
  const problem = `cannot check the state: without faults, ${plan.options.name} did not finish the input of the previous run`
  throw obstacleFailure(
    plan,
    { problem, advice: 'Check that --reset deletes stored offsets and processed ids, or raise --recovery.' },
    outcome,
  )
}

async function replayReference(plan: Plan, faulty: Outcome, profile: Profile): Promise<Reference> {
  const { input, rows, checkpoints } = faulty.run.states()
  announce(plan, `Sending the same ${plural(input.length, 'record')} without faults, to compare the state…`)
  const reference = await replay(plan, { stages: stagesByCheckpoint(input, checkpoints), profile })
  if (diffRows(reference.rows, rows).differences > 0) await requireReproducible(plan, faulty, reference.rows, profile)
  return reference
}

function checkReference({ run }: Outcome): Reference {
  return { rows: undefined, matches: run.states().checkpoints.map(({ digest }) => digest === digestOf([])) }
}

/** Adds the comparison to the history, and judges the run again. */
async function withComparison(outcome: Outcome, reference: Reference): Promise<Outcome> {
  const { run, history } = outcome
  const { rows, checkpoints } = run.states()
  const event = compareState(rows, checkpoints, run.seen.judged?.t ?? 0, reference)
  await appendFile(history, `${JSON.stringify(event)}\n`)
  await flushPath(history)
  run.seen.add(event)
  return { ...outcome, verdict: judge(run.seen) }
}
