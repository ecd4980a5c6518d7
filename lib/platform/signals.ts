/** The signals that only some systems have. On Windows, every signal that a process sends terminates its target. */
import { basename } from 'node:path'
import { isatty } from 'node:tty'
import { isWindows } from './system.ts'

/** An action that one process performs on another. */
export type ProcessAction = 'stop' | 'kill' | 'pause' | 'resume'

const signalNames = { stop: 'SIGTERM', kill: 'SIGKILL', pause: 'SIGSTOP', resume: 'SIGCONT' } as const

/** Returns the signal that performs an action, or undefined if this system has none. */
export function signalFor(action: ProcessAction): (typeof signalNames)[ProcessAction] | undefined {
  return isWindows && action !== 'kill' ? undefined : signalNames[action]
}

/** The signals that ask a command to end: Ctrl-C, a service manager, and a closed terminal. */
export const terminationSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP']

/** The signals that a terminal sends to all of its foreground processes. */
export const terminalSignals: readonly NodeJS.Signals[] = ['SIGINT', isWindows ? 'SIGBREAK' : 'SIGQUIT', 'SIGHUP']

/** The signals whose meaning each program defines for itself. */
export const userSignals: readonly NodeJS.Signals[] = isWindows ? [] : ['SIGUSR1', 'SIGUSR2']

/** Calls `listener` for every termination signal, until the returned function is called. */
export function onTermination(listener: () => void): () => void {
  const hasTerminal = [0, 1, 2].some((fd) => isatty(fd))
  const notify = (name: NodeJS.Signals): void => {
    if (name === 'SIGHUP' && hasTerminal) exitByHangUp()
    listener()
  }
  for (const name of terminationSignals) process.on(name, notify)
  return () => {
    for (const name of terminationSignals) process.off(name, notify)
  }
}

/** On a normal exit, Node.js would try to reset the closed terminal and abort. */
function exitByHangUp(): void {
  if (!isWindows) process.once('exit', () => exitWithSignal('SIGHUP'))
}

/** Reports a closed terminal to this process, whose write can fail before the terminal's own signal arrives. */
export function hangUp(): void {
  process.kill(process.pid, isWindows ? 'SIGTERM' : 'SIGHUP')
}

/** Calls `listener` for every termination signal, except for a closed terminal under `nohup`. */
export function onServiceTermination(listener: (name: NodeJS.Signals) => void): void {
  process.on('SIGINT', listener)
  process.on('SIGTERM', listener)
  process.on('SIGHUP', (name) => {
    if (isUnderNohup()) return
    exitByHangUp()
    listener(name)
  })
}

/**
 * Whether `nohup` started this process. Node.js resets ignored signals at startup, so this checks the variable `_`, in
 * which bash and zsh store the path of the command that they started.
 */
function isUnderNohup(): boolean {
  return basename(process.env['_'] ?? '') === 'nohup'
}

/** Terminates this process as the signal would have, so that a calling shell script is interrupted too. */
export function exitWithSignal(name: NodeJS.Signals): void {
  // Git Bash and most other Unix tools for Windows report Ctrl-C with this exit code.
  if (isWindows) process.exit(name === 'SIGINT' ? 130 : 1)
  process.removeAllListeners(name)
  process.kill(process.pid, name)
}

/** Makes SIGABRT from another process print a stack trace, as an abort from within does. It would leave no trace. */
export function reportAborts(): void {
  if (!isWindows) process.once('SIGABRT', () => process.abort())
}

/** Whether a signal means that a memory-mapped file could not be read. */
export function isMappedReadError(signal: NodeJS.Signals | null | undefined): boolean {
  return signal === 'SIGBUS'
}
