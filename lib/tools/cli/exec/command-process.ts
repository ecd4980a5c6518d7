/** Runs the command of `samsa exec` as if it were started directly, with the same streams, terminal and signals. */
import { isatty } from 'node:tty'
import { usageFailure } from '../../common/failure.ts'
import {
  findProgram,
  hasProcessGroups,
  signalTree,
  spawnCommand,
  unpassableArgument,
} from '../../../platform/process-trees.ts'
import { terminalSignals, userSignals } from '../../../platform/signals.ts'
import { spawnFailure } from '../../common/spawn-failure.ts'

/** How a command exited. */
export interface CommandEnding {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** Whether this process received a termination signal while the command was running. */
  readonly interrupted: boolean
}

const otherSignals: readonly NodeJS.Signals[] = ['SIGTERM', ...userSignals]

/**
 * Runs a command until it exits. On a terminal, the command stays in this process group, so that it receives the
 * terminal's signals. Otherwise it gets its own group and every signal is forwarded, because a signal sent to the whole
 * group (as `timeout` does) would arrive twice. `onStart` receives the pid, or the negated process group id.
 */
export async function runCommand(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  onStart: (target: number) => void,
): Promise<CommandEnding> {
  const hasOwnGroup = hasProcessGroups && ![0, 1, 2].some((fd) => isatty(fd))
  let interrupted = false
  const forward = (signal: NodeJS.Signals): void => {
    interrupted ||= !userSignals.includes(signal)
    if (hasOwnGroup) signalTree(child, signal)
    else if (otherSignals.includes(signal)) child.kill(signal)
  }
  // Install the handlers first, so that an early signal cannot terminate this process and orphan the command.
  for (const signal of [...terminalSignals, ...otherSignals]) process.on(signal, forward)
  const child = spawnCommand(command, { stdio: 'inherit', env, detached: hasOwnGroup })
  try {
    return await new Promise((resolve, reject) => {
      child.once('spawn', () => onStart(hasOwnGroup ? -(child.pid ?? 0) : (child.pid ?? 0)))
      child.once('error', (error) => reject(spawnFailure(command[0] ?? '', error)))
      child.once('exit', (code, signal) => resolve({ code, signal, interrupted }))
    })
  } finally {
    for (const signal of [...terminalSignals, ...otherSignals]) process.off(signal, forward)
  }
}

/** Throws Failure if the command does not exist, or would not receive its arguments intact. */
export function requireCommand(command: readonly string[]): void {
  const [program = ''] = command
  if (findProgram(program) === undefined)
    throw spawnFailure(program, Object.assign(new Error('not found'), { code: 'ENOENT' }))
  const argument = unpassableArgument(command)
  if (argument === undefined) return
  throw usageFailure(
    `"${program}" is a batch file, which cannot receive the argument ${JSON.stringify(argument)} intact.`,
    'Pass that value in an environment variable or in a file.',
  )
}
