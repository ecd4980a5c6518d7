/** Formats the verdict on an application, for terminals and for the messages of failed tests. */
import { count, duration, plural } from '../../../../common/quantities.ts'
import { advice } from './advice.ts'
import { actionOf, isCrashPoint, isRequestPoint, momentOf, requestPoints } from './crash-points.ts'
import type { JudgedEvent } from './events.ts'
import { commandDestination } from './observation.ts'
import { pairRows, type StateFinding } from './state.ts'
import { scopeLines } from './tested-scope.ts'
import type { ApplicationVerdict, Finding } from './verdict.ts'

/** The maximum number of findings that are printed. */
const maxFindings = 3

/** Formats the numbers of inputs, results and faults as one line. */
export function totalsText(verdict: ApplicationVerdict): string {
  const { begun, ending, inputs, results, faults, longestPauseMs } = verdict
  const hasCommand = begun === undefined || (begun.hasCommand ?? begun.out.length === 0)
  const out = [...(begun?.out ?? []), ...(hasCommand ? ['results'] : [])].join(', ')
  const totals = `${begun?.in.join(', ') ?? 'records'} ${count(inputs)} → ${out === '' ? 'state' : `${out} ${count(results)}`}`
  if (faults === 0) return totals
  // The --result command is only polled, so its results have no exact times.
  const pause = longestPauseMs === 0 ? '' : `, longest pause ${hasCommand ? 'about ' : ''}${duration(longestPauseMs)}`
  const seconds = begun?.isExhaustive === true ? Math.ceil(verdict.faultsMs / 1000) : begun?.seconds
  const time = ending === 'interrupted' || begun?.only !== undefined ? '' : ` in ${seconds ?? '?'} s`
  const coverage = verdict.crashPoints.isComplete || !verdict.passed ? '' : ', incomplete coverage'
  return `${totals}      ${plural(faults, 'fault')}${time}${pause}${coverage}`
}

/** Formats the first line of a verdict that has passed: what was checked, and what was not. */
export function greenText(verdict: ApplicationVerdict): string {
  const { out = [], hasCommand, sendsRequests, stateOption, expect = '' } = verdict.begun ?? {}
  const claims = [
    (out.length > 0 || hasCommand !== false) &&
      `every ${sendsRequests === true ? 'accepted request' : 'record'} produced its expected output ${expect.replaceAll('-', ' ')}`,
    stateOption === '--state' && 'the final state is the same as without faults',
    stateOption === '--check' && 'the final state passed --check',
  ]
  return `GREEN  ${claims.filter(Boolean).join(', and ')}${verdict.crashPoints.isComplete ? '' : `, but ${gapText(verdict)}`}.`
}

function gapText({ crashPoints: { tried, unreached, untried } }: ApplicationVerdict): string {
  const total = tried.length + unreached.length + untried.length
  return total === 0 ? 'the run tried no crash point' : `the run tried only ${tried.length} of ${total} crash points`
}

/** Formats a number of outputs, as in `2 records in invoices`. */
export function outputsText(outputs: number, destination: string): string {
  return destination === commandDestination
    ? `${plural(outputs, 'line')} of ${commandDestination}`
    : `${plural(outputs, 'record')} in ${destination}`
}

/** Formats the findings, each with its observations and its diagnosis, followed by notes on the run. */
export function findingLines(verdict: ApplicationVerdict, judged: JudgedEvent | undefined): readonly string[] {
  const { findings, rerouted } = verdict
  const lines = findings.slice(0, maxFindings).flatMap((finding, index) => {
    const known = findings.slice(0, index).flatMap(({ cause }) => cause ?? [])
    const details = known.some((cause) => finding.possibleCauses.includes(cause))
      ? ['The cause above could also explain this problem, but the observations do not rule out other causes.']
      : [...observationLines(verdict, finding), ...faultLines(finding), ...diagnosisLines(finding)]
    return [`RED  ${headline(verdict, finding)}`, ...details.map((line) => `     ${line}`)]
  })
  const { crashes = 0, missedFaults = 0, rejection, ending } = judged ?? {}
  const problems = [
    ...lines,
    ...stateLines(verdict),
    ...(rejection === undefined
      ? []
      : [`RED  ${verdict.begun?.name} no longer accepted requests after the faults had ended: ${rejection}`]),
  ]
  const lacksCoverage = verdict.begun?.requiresCoverage === true && !verdict.crashPoints.isComplete
  if (lacksCoverage && problems.length === 0 && ending !== 'interrupted')
    problems.push(
      `RED  No problem was found, but ${gapText(verdict)}, and --require-coverage is set.`,
      ...coverageLines(verdict, 'gaps'),
    )
  const notes = [
    findings.length > maxFindings && `--json shows ${plural(findings.length - maxFindings, 'more finding')}.`,
    rerouted > 0 &&
      `${plural(rerouted, 'record')} had output in a destination that received none for such records in the run without faults.`,
    crashes > 0 && `The run failed because of the cluster: ${plural(crashes, 'node')} exited unexpectedly.`,
    missedFaults > 0 && `The run is incomplete, because ${plural(missedFaults, 'fault')} could not be injected.`,
  ]
  return [
    ...problems,
    ...warningLines(verdict),
    ...verdict.tested.warnings.map((text) => `WARNING  ${text}`),
    ...notes.filter((note) => note !== false),
  ]
}

function stateLines({ state, begun, ending }: ApplicationVerdict): readonly string[] {
  if (state === null) return []
  const isCheck = begun?.stateOption === '--check'
  const { others, faults, redelivered, possibleCauses } = state
  const omitted = others === 0 ? [] : [`(${plural(others, isCheck ? 'earlier line' : 'more row')} omitted)`]
  const points = new Set(faults.map(({ kind }) => kind))
  const [fault] = faults
  const details = [
    ...(isCheck ? [...omitted, ...state.rows.map(({ text }) => text)] : [...rowLines(state), ...omitted]),
    ...(points.size === 1 && fault !== undefined
      ? faultLines({ fault })
      : [
          ...(faults.length === 0 ? [] : ['The state was first seen to be wrong after:']),
          ...faults.map(({ t, kind, what }) => momentText(t, isCrashPoint(kind) ? `${kind} (${what})` : what)),
        ]),
    ...(redelivered === 0 ? [] : [`Observed: the application then fetched ${plural(redelivered, 'record')} again.`]),
    ...(possibleCauses.length === 0 ? [] : diagnosisLines({ cause: null, possibleCauses })),
    ...(ending === 'stuck' ? [`${begun?.name} stopped making progress before it had committed all records.`] : []),
  ]
  return [
    `RED  The final state ${isCheck ? 'failed --check' : 'differs from the state that the same input gives without faults'}.`,
    ...details.map((line) => `     ${line}`),
  ]
}

function rowLines({ rows }: StateFinding): readonly string[] {
  const side = (isMissing: boolean) => rows.filter((row) => row.isMissing === isMissing).map(({ text }) => text)
  return pairRows(side(true), side(false)).flatMap(({ expected = '(no row)', actual = '(no row)' }) => [
    `expected:  ${expected}`,
    `  actual:  ${actual}`,
  ])
}

function momentText(t: number, text: string): string {
  return `${(t / 1000).toFixed(1).padStart(6)} s  ${text}`
}

function warningLines({ lossWindow }: ApplicationVerdict): readonly string[] {
  if (lossWindow === null) return []
  const { records, record, longestMs } = lossWindow
  return [
    `WARNING  The offsets of ${plural(records, 'record')} were committed before their output was written, by up to ${duration(longestMs)} (${record}).`,
    '     No output was lost in this run, but a crash in that window loses it, unless the application keeps pending work on disk.',
  ]
}

function faultLines({ fault }: Pick<Finding, 'fault'>): readonly string[] {
  if (fault === null) return []
  return [isCrashPoint(fault.kind) ? `Crash point: ${fault.kind} (${fault.what}).` : `Fault: ${fault.what}.`]
}

/** Lists the crash points that a run has not tried. Those that it has tried are listed for `all`, and else counted. */
export function coverageLines(
  { crashPoints: { tried, unreached, untried }, begun, tested }: ApplicationVerdict,
  listed: 'all' | 'gaps',
): readonly string[] {
  const total = tried.length + unreached.length + untried.length
  if (begun?.profile?.steps.length === 0)
    return ['No crash point was tried, because the nodes did not report any requests. They need chaos.enabled=true.']
  const section = (title: string, points: readonly string[]): readonly string[] =>
    points.length === 0 ? [] : [title, ...pointLines(points)]
  return [
    ...(listed === 'all' || tried.length === 0
      ? section(`Crash points tried (${tried.length} of ${total}):`, tried)
      : [`Crash points tried (${tried.length} of ${total}); --verbose lists them.`]),
    ...section(
      'Not reached, because the application did not take the step:',
      unreached.filter((point) => !tested.ineffective.includes(point)),
    ),
    ...section('Not counted, because the fault had no effect:', tested.ineffective),
    ...section('Left out with --skip:', tested.skipped),
    ...section(
      `Not reached in time; ${begun?.isExhaustive === true ? 'lower --rate, or raise --recovery or --seconds' : 'omit --seconds to try them all'}:`,
      untried,
    ),
    ...(begun?.processes === 1 && begun.profile?.steps.includes('join') === true
      ? ['No partition moved between processes. If you deploy several, test that with --processes 2.']
      : []),
    ...(begun?.hasCommand === true && begun.stateOption === undefined
      ? ['The lines of --result were only counted. Use --state to check their values too.']
      : []),
    ...scopeLines(tested),
  ].map((line) => `     ${line}`)
}

/** Formats crash points with one line for each action. */
function pointLines(points: readonly string[]): readonly string[] {
  const others = points.filter(isCrashPoint).filter((point) => !isRequestPoint(point))
  const ordered = [...requestPoints.filter((point) => points.includes(point)), ...others]
  return [...new Set([...requestPoints, ...others].map(actionOf))].flatMap((action) => {
    const moments = ordered.filter((point) => actionOf(point) === action).map(momentOf)
    const names = moments.map((moment) => {
      const step = moment.replace(/^(before|after)-/, '')
      return moments.includes(`before-${step}`) && moments.includes(`after-${step}`) ? `before/after-${step}` : moment
    })
    return names.length === 0 ? [] : [`  ${action.padEnd(10)} ${[...new Set(names)].join(', ')}`]
  })
}

function headline({ begun }: ApplicationVerdict, { kind, id, record, others }: Finding): string {
  const name = `${begun?.match ?? 'record'} ${id} (${record})`
  const records = others === 0 ? name : `${name} and ${plural(others, 'other record')}`
  switch (kind) {
    case 'missing':
      return `Missing output for ${records}.`
    case 'doubled':
      return `Duplicate output for ${records}.`
    case 'reordered':
      return `Output out of key order for ${records}.`
    case 'unfinished':
      return `${begun?.name ?? 'The application'} stopped making progress, and did not finish ${records}.`
  }
}

function observationLines({ begun }: ApplicationVerdict, { id, counts, story }: Finding): readonly string[] {
  const outputs = counts.map(
    ({ destination, actual, normal }) => `${outputsText(actual, destination)} instead of ${normal}`,
  )
  return [
    `Observed${outputs.length === 0 ? ':' : `: ${begun?.match ?? 'record'} ${id} has ${outputs.join(', and ')}.`}`,
    ...story.map(({ t, text }) => momentText(t, text)),
  ]
}

function diagnosisLines({ cause, possibleCauses }: Pick<Finding, 'cause' | 'possibleCauses'>): readonly string[] {
  if (cause !== null) {
    const { cause: text, check, fix } = advice[cause]
    // Several mistakes can cause an early commit, and they look the same from outside, so also print how to check.
    return [`Cause: ${text}`, ...(cause === 'committed-before-stored' ? [`Check: ${check}`] : []), `Fix: ${fix}`]
  }
  return [
    `The observations do not prove a cause. ${possibleCauses.length === 1 ? 'Possible cause' : 'Possible causes'}:`,
    ...possibleCauses.flatMap((each) => [
      `- ${advice[each].cause}`,
      `  Check: ${advice[each].check}`,
      `  Fix, if so: ${advice[each].fix}`,
    ]),
  ]
}
