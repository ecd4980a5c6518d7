/** Prints the verdict of `samsa chaos app`, and builds the errors for runs that reach none. */
import type { ChaosAppFlags } from './application-flags.ts'
import type { ApplicationRun } from '../../chaos/application/run.ts'
import type { ApplicationEndedError, ApplicationRunOptions } from '../../chaos/application/run-types.ts'
import { type ApplicationContext, applicationReport } from '../../chaos/report/application-report.ts'
import type { NamedDependency } from '../../local-chaos/application-dependencies.ts'
import type { SampleProblem } from '../../chaos/core/application/sample.ts'
import { coverageLines, findingLines, greenText, totalsText } from '../../chaos/core/application/text.ts'
import { type ApplicationVerdict, faultToRepeat } from '../../chaos/core/application/verdict.ts'
import type { TestedKind } from '../../chaos/core/application/crash-points.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { type Learned, repeatCommand, seededCommand } from './application-repeat.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { bytes } from '../../../common/quantities.ts'
import { print, say, styled } from '../shared/output.ts'
import { type CommandProcesses, maxLogBytes } from '../../local-chaos/application-processes.ts'
import { graceMs } from '../../../platform/user-command.ts'
import { writeReports } from './report-files.ts'

/** The parameters that the runs without and with faults share. */
export interface Plan {
  readonly command: readonly string[]
  readonly flags: ChaosAppFlags
  readonly seed: number
  readonly kinds: readonly TestedKind[]
  readonly only: FaultPlan['only']
  /** The behaviour from `--baseline`. */
  readonly learned: Learned | undefined
  readonly options: Omit<ApplicationRunOptions, 'faults' | 'firstSerial' | 'nodes' | 'brokers'>
  readonly dependencies: readonly NamedDependency[]
  readonly logPath: string
  readonly pagePath: string
  readonly stop: AbortController
}

/** The result of one run. */
export interface Outcome extends Pick<ApplicationContext, 'nodes' | 'changes'> {
  readonly run: ApplicationRun
  readonly verdict: ApplicationVerdict
  readonly history: string
  readonly processes: CommandProcesses
  /** The output of `samsa explain group`, if the application has received no record. */
  readonly explanations: readonly string[]
  /** Warnings about gaps in the check, which cannot be derived from the history. */
  readonly warnings: readonly string[]
}

/** Prints a line of progress, unless the output is JSON. */
export function announce({ flags }: Plan, line: string): void {
  if (flags.json !== true) say(line)
}

/** Builds the error for an application that has accepted no request. */
export function rejectedFailure(
  { options, flags, logPath }: Plan,
  rejection: string,
  { tail }: CommandProcesses,
): Failure {
  const advice = [
    'If it rejects these records, give it valid ones with --sample FILE.',
    `If it takes longer to start, use --start ${flags.start * 6}.`,
    tail.trim() === '' ? 'It printed nothing.' : `${lastLines(tail, 8)}\n(from ${logPath})`,
  ]
  return new Failure(exit.failed, `${options.name} has accepted no request in ${flags.start} s: ${rejection}`, {
    advice: advice.join('\n'),
  })
}

/** Builds the error for an application that exited although no fault was injected. */
export function endedFailure(
  { options, logPath }: Plan,
  { code }: ApplicationEndedError,
  { tail }: CommandProcesses,
): Failure {
  const how = code === undefined ? 'exited' : `exited with code ${code}`
  const output = lastLines(tail, 8)
  return new Failure(exit.failed, `${options.name} ${how}, but must run until it is stopped.`, {
    advice: output === '' ? 'It printed nothing.' : `${output}\n(from ${logPath})`,
  })
}

/** Builds the error for an application that has not read any record. */
export function unreadFailure(
  { options, flags, logPath }: Plan,
  { tail }: CommandProcesses,
  explanations: readonly string[],
): Failure {
  const output = lastLines(tail, 8)
  const advice = [
    ...explanations,
    'The bootstrap servers are in KAFKA_BROKERS and KAFKA_BOOTSTRAP_SERVERS; use --env to set another variable.',
    `If it takes longer to start, use --start ${flags.start * 6}.`,
    output === '' ? 'It printed nothing.' : `${output}\n(from ${logPath})`,
  ]
  const message = `${options.name} is running, but in ${flags.start} s it has neither joined a group for ${options.workload.topics.join(', ')} nor written any output.`
  return new Failure(exit.failed, message, { advice: advice.join('\n') })
}

/** Builds the error for an application whose output cannot be checked. */
export function obstacleFailure(
  { logPath }: Plan,
  { problem, advice }: SampleProblem,
  { processes: { tail }, explanations }: Outcome,
): Failure {
  const output = tail.trim() === '' ? '' : `\nLast output of the application, from ${logPath}:\n${lastLines(tail, 3)}`
  return usageFailure(`${problem}.`, [...explanations, advice].join('\n') + output)
}

/** Prints the verdict, writes its page, and returns the exit code. */
export async function report(plan: Plan, outcome: Outcome): Promise<number> {
  const { flags, seed, logPath, pagePath: page } = plan
  const { run, verdict, history, processes, explanations, warnings } = outcome
  const hadFaults = verdict.begun?.normal !== undefined
  const lines = [
    ...findingLines(verdict, run.seen.judged),
    ...warnings.map((text) => `WARNING  ${text}`),
    ...explanations,
  ]
  const { passed, ending } = verdict
  const fault = faultToRepeat(verdict)
  const repeat = fault === undefined ? null : repeatCommand(plan.command, fault, history)
  const facts = {
    Repeat: repeat ?? undefined,
    'Whole run': seededCommand(plan.command, seed),
    History: history,
    Output: logPath,
  }
  const context = { ...outcome, warnings: [...warnings, ...explanations], facts }
  await writeReports(applicationReport(run.seen, verdict, context), page, flags.junit)
  if (flags.json === true) print(JSON.stringify({ ...verdict, withFaults: hadFaults, history, page, repeat, warnings }))
  else {
    print(totalsText(verdict))
    for (const line of lines)
      print(line.replace(/^RED/, styled('RED', 'red')).replace(/^WARNING/, styled('WARNING', 'yellow')))
    if (!hadFaults && !passed) print('This failed with no faults injected. Fix it first, then run again.')
    const isStuck = verdict.findings.some(({ kind }) => kind === 'unfinished')
    if (isStuck && processes.tail !== '')
      print(`Last output of the application, from ${logPath}:\n${lastLines(processes.tail, 3)}`)
    if (hadFaults && passed && verdict.faults === 0)
      print('No fault was injected. Use a higher --seconds, or other --faults.')
    for (const note of notesOn(plan, processes)) print(note)
    if (ending === 'interrupted')
      print(
        `Interrupted: ${verdict.begun?.stateOption === undefined ? 'missing output' : 'the final state'} was not checked.`,
      )
    else if (passed) print(greenText(verdict).replace(/^GREEN/, styled('GREEN', 'green')))
    if (passed) for (const line of coverageLines(verdict, flags.verbose === true ? 'all' : 'gaps')) print(line)
    if (repeat !== null) print(`     Repeat: ${repeat}`)
    print(
      `     ${repeat === null ? 'Repeat' : 'Whole run'}: --seed ${seed}      Timeline: ${page}      History: ${history}`,
    )
  }
  return passed ? (ending === 'interrupted' ? exit.interrupted : exit.ok) : exit.failed
}

/** Returns notes on the application's behaviour that do not affect the verdict. */
function notesOn({ options, logPath }: Plan, { hung, printed }: CommandProcesses): readonly string[] {
  return [
    ...(hung === 0 ? [] : [`${options.name} did not exit within ${graceMs / 1000} s after SIGTERM, and was killed.`]),
    ...(printed <= maxLogBytes
      ? []
      : [`${options.name} printed ${bytes(printed)}; ${logPath} contains only the first ${bytes(maxLogBytes)}.`]),
  ]
}

function lastLines(text: string, lines: number): string {
  const last = text.trim().split('\n').slice(-lines)
  return last.map((line) => (line.length > 300 ? `${line.slice(0, 300)}…` : line)).join('\n')
}
