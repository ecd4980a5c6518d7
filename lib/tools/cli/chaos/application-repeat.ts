/** Repeats one fault of `samsa chaos app`: parses `--only` and `--baseline`, and builds the command that sets them. */
import { steps } from '../../../common/request-steps.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import type { FaultPlan } from '../../chaos/application/fault-phase.ts'
import { isCallPoint, splitCallPoint } from '../../chaos/core/application/call-points.ts'
import { requestSource } from '../../chaos/core/application/observation.ts'
import { actionOf, isCrashPoint, isRandomKind, testedKinds } from '../../chaos/core/application/crash-points.ts'
import { parseApplicationEvent } from '../../chaos/core/application/events.ts'
import { possibleKinds } from '../../chaos/core/schedule.ts'
import { isMissing, readFailure, usageFailure } from '../../common/failure.ts'
import { canInject } from '../../local-cluster/application-signals.ts'
import type { ChaosAppFlags } from './application-flags.ts'
import { eachLine } from '../../local-chaos/history-file.ts'

/** The result of a run without faults. */
export type Learned = Pick<FaultPlan, 'normal' | 'profile'>

/** The flags that select faults, each of which has a value. */
const faultFlags = ['--only', '--baseline', '--faults', '--seconds', '--seed', '--pause-between']

/** How long a repeat keeps injecting its fault if the output stays correct. */
const repeatSeconds = 20

/** Parses `--only`. Throws Failure. */
export function parseOnly({ only, faults, nodes }: ChaosAppFlags, dependencies: readonly string[]): FaultPlan['only'] {
  if (only === undefined) return undefined
  if (faults !== undefined) throw usageFailure('--only and --faults cannot be combined.')
  const randomKinds = testedKinds.filter(isRandomKind)
  const fault = isCrashPoint(only) ? only : randomKinds.find((kind) => kind === only)
  if (fault === undefined)
    throw usageFailure(
      `"${only}" is not a crash point or a kind of random fault.`,
      [
        `A crash point is before-STEP:ACTION or after-STEP:ACTION. The steps are ${steps.join(', ')}.`,
        'The actions are kill, drop, error and rebalance, and at before-produce also stop, outage, reject, abort and failover.',
        'Other crash points are mid-batch:kill, mid-batch:stop, clients:slow, clients:silence, clients:refuse and input:poison.',
        'A dependency has points such as after-DATABASE_URL.2:kill and before-WEBHOOK_URL.1:500.',
        `The random faults are ${randomKinds.join(', ')}.`,
      ].join('\n'),
    )
  if (isCallPoint(fault) && !dependencies.includes(splitCallPoint(fault).dependency))
    throw usageFailure(`${only} requires --dependency ${splitCallPoint(fault).dependency}.`)
  const action = isCrashPoint(fault) ? actionOf(fault) : undefined
  const kind = action === 'stop' ? 'app-stop' : action === 'failover' ? 'isolate' : fault
  if (!canInject(kind)) throw usageFailure(`this system has no signal for ${only}.`)
  if (possibleKinds([kind], nodes).length === 0) throw usageFailure(`${only} needs more than one node.`)
  return fault
}

/** Reads the application's normal behaviour from the history in `--baseline`. Throws Failure. */
export async function readBaseline(flags: ChaosAppFlags): Promise<Learned | undefined> {
  const { baseline: path, only, out = [] } = flags
  if (path === undefined) return undefined
  if (only === undefined) throw usageFailure('--baseline requires --only.')
  const advice = 'Omit --baseline to learn the behaviour from a new run without faults.'
  let first = ''
  await eachLine(path, (line) => (first ||= line)).catch((error: unknown) => {
    throw isMissing(error) ? usageFailure(`the history ${path} does not exist.`, advice) : readFailure(path, error)
  })
  const event = parseApplicationEvent(first)
  if (event?.e !== 'application' || event.normal === undefined || event.profile === undefined)
    throw usageFailure(`${path} is not the history of a run with crash points.`, advice)
  const isSame = (a: readonly string[], b: readonly string[]): boolean => a.join() === b.join()
  if (
    !isSame(event.in, flags.in ?? [requestSource]) ||
    !isSame(event.out, out) ||
    event.hasCommand !== (flags.result !== undefined)
  )
    throw usageFailure(`${path} is the history of a run with another --in, --out or --result.`, advice)
  return { normal: event.normal, profile: event.profile }
}

/** Returns the current command line, changed to repeat only one fault. `command` is the application's command. */
export function repeatCommand(command: readonly string[], fault: string, history: string): string {
  return changedLine(command, faultFlags, ['--only', fault, '--seconds', String(repeatSeconds), '--baseline', history])
}

/** Returns the current command line with this seed, which repeats the whole run. */
export function seededCommand(command: readonly string[], seed: number): string {
  return changedLine(command, ['--seed'], ['--seed', String(seed)])
}

function changedLine(command: readonly string[], removed: readonly string[], added: readonly string[]): string {
  const words = process.argv.slice(2)
  const end = words.includes('--') ? words.indexOf('--') : words.length - command.length
  const kept = words
    .slice(0, end)
    .filter((word, index) => !removed.includes(word.split('=')[0] ?? '') && !removed.includes(words[index - 1] ?? ''))
  return ['samsa', ...kept, ...added, '--', ...command].map(quoteForShell).join(' ')
}
