/** Runs the command of `samsa exec` as if it were started directly, with the same streams, terminal and signals. */
import { usageFailure } from '../../common/failure.ts'
import { findProgram, unpassableArgument } from '../../../platform/process-trees.ts'
import { startCommand, type UserCommand } from '../../../platform/user-command.ts'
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
 * group (as `timeout` does) would arrive twice.
 */
export async function runCommand(command: readonly string[], env: NodeJS.ProcessEnv): Promise<CommandEnding> {
  let interrupted = false
  let running: UserCommand | undefined
  const forward = (signal: NodeJS.Signals): void => {
    interrupted ||= !userSignals.includes(signal)
    if (running?.sharesTerminal === false || otherSignals.includes(signal)) running?.signal(signal)
  }
  // Install the handlers first, so that an early signal cannot terminate this process instead of the command.
  for (const signal of [...terminalSignals, ...otherSignals]) process.on(signal, forward)
  try {
    running = await startCommand(command, { stdio: 'inherit', env, keepsTerminal: true }).catch((error: Error) => {
      throw spawnFailure(command[0] ?? '', error)
    })
    // Background jobs are left alone, because a filter such as `tee` may still be writing the command's output.
    return { ...(await running.exited), interrupted }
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
