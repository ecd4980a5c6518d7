/** Prints the verdict of `samsa chaos app`, and builds the errors for runs that reach none. */
import type { ChaosAppFlags } from './flags.ts'
import type { ApplicationEndedError, ApplicationRun, ApplicationRunOptions } from '../../chaos/application/run.ts'
import type { SampleProblem } from '../../chaos/core/application/sample.ts'
import { coverageLines, totalsText } from '../../chaos/core/application/text.ts'
import { type ApplicationVerdict, faultToRepeat } from '../../chaos/core/application/verdict.ts'
import type { TestedKind } from '../../chaos/core/application/crash-points.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { type Learned, repeatCommand } from './application-repeat.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { bytes } from '../../../common/quantities.ts'
import { print, styled } from '../shared/output.ts'
import { type CommandProcesses, graceMs, maxLogBytes } from './application-processes.ts'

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
  readonly logPath: string
  readonly stop: AbortController
}

/** The result of one run. */
export interface Outcome {
  readonly run: ApplicationRun
  readonly verdict: ApplicationVerdict
  readonly lines: readonly string[]
  readonly history: string
  readonly page: string
  readonly processes: CommandProcesses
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
export function unreadFailure({ options, flags, logPath }: Plan, { tail }: CommandProcesses): Failure {
  const output = lastLines(tail, 8)
  const advice = [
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
  { tail }: CommandProcesses,
): Failure {
  const output = tail.trim() === '' ? '' : `\nLast output of the application, from ${logPath}:\n${lastLines(tail, 3)}`
  return usageFailure(`${problem}.`, advice + output)
}

/** Prints the verdict, and returns the exit code. */
export function report(plan: Plan, outcome: Outcome, hadFaults: boolean): number {
  const { flags, seed, logPath } = plan
  const { verdict, lines, history, page, processes } = outcome
  const { passed, ending } = verdict
  const fault = faultToRepeat(verdict)
  const repeat = fault === undefined ? null : repeatCommand(plan.command, fault, history)
  if (flags.json === true) print(JSON.stringify({ ...verdict, withFaults: hadFaults, history, page, repeat }))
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
    if (ending === 'interrupted') print('Interrupted: missing output was not checked.')
    else if (passed)
      print(`${styled('GREEN', 'green')}  every record produced its expected output ${outcomeText(flags.expect)}.`)
    if (passed) for (const line of coverageLines(verdict)) print(line)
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

function outcomeText(expect: string): string {
  return expect === 'exactly-once' ? 'exactly once' : expect === 'at-least-once' ? 'at least once' : 'at most once'
}
