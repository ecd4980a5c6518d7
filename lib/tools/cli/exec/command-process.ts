/** Runs the command of `samsa exec` as if it were started directly, with the same streams, terminal and signals. */
import { spawn } from 'node:child_process'
import { access } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { isatty } from 'node:tty'
import { exit, Failure, systemCode } from '../../common/failure.ts'

/** How a command exited. */
export interface CommandEnding {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** Whether this process received a termination signal while the command was running. */
  readonly interrupted: boolean
}

const terminalSignals = ['SIGINT', 'SIGQUIT', 'SIGHUP'] as const
const otherSignals = ['SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const

/** The exit codes that shells use for commands that cannot be started. */
const notFound = 127
const notExecutable = 126

/**
 * Runs a command until it exits. On a terminal, the command stays in this process group, so that it receives the
 * terminal's signals. Otherwise it gets its own group and every signal is forwarded, because a signal sent to the whole
 * group (as `timeout` does) would arrive twice. `onStart` receives the pid, or the negated process group id.
 */
export async function runCommand(
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  onStart: (target: number) => void,
): Promise<CommandEnding> {
  const hasTerminal = [0, 1, 2].some((fd) => isatty(fd))
  let interrupted = false
  const forward = (signal: NodeJS.Signals): void => {
    interrupted ||= signal !== 'SIGUSR1' && signal !== 'SIGUSR2'
    if (child.pid === undefined) return
    if (!hasTerminal) signalGroup(child.pid, signal)
    else if (otherSignals.some((other) => other === signal)) child.kill(signal)
  }
  // Install the handlers first, so that an early signal cannot terminate this process and orphan the command.
  for (const signal of [...terminalSignals, ...otherSignals]) process.on(signal, forward)
  const child = spawn(program, args, { stdio: 'inherit', env, detached: !hasTerminal })
  try {
    return await new Promise((resolve, reject) => {
      child.once('spawn', () => onStart(hasTerminal ? (child.pid ?? 0) : -(child.pid ?? 0)))
      child.once('error', (error) => reject(startFailure(program, error)))
      child.once('exit', (code, signal) => resolve({ code, signal, interrupted }))
    })
  } finally {
    for (const signal of [...terminalSignals, ...otherSignals]) process.off(signal, forward)
  }
}

function signalGroup(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-id, signal)
  } catch {
    // The process group has already exited.
  }
}

/** Throws Failure if the program does not exist, so that no cluster is started for it. */
export async function requireProgram(program: string, path = process.env['PATH'] ?? ''): Promise<void> {
  const files = program.includes('/') ? [program] : path.split(delimiter).map((folder) => join(folder, program))
  const exists = await Promise.all(
    files.map((file) =>
      access(file).then(
        () => true,
        () => false,
      ),
    ),
  )
  if (!exists.includes(true)) throw startFailure(program, Object.assign(new Error('not found'), { code: 'ENOENT' }))
}

/** Creates the failure for a program that could not be started. */
export function startFailure(program: string, error: Error): Failure {
  const code = systemCode(error)
  if (code === 'ENOENT')
    return new Failure(notFound, `command "${program}" was not found.`, {
      cause: error,
      ...(program.includes(' ') ? { advice: `Remove the quotes: samsa exec -- ${program}` } : {}),
    })
  if (code === 'EACCES') return new Failure(notExecutable, `"${program}" is not executable.`, { cause: error })
  return new Failure(exit.failed, `cannot run "${program}": ${error.message}`, { cause: error })
}
