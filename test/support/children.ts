/**
 * Starts child processes that never outlive the test. A watchdog in a separate process group reads a pipe from the test
 * process, and kills the remaining children when the pipe closes, no matter how the test process exited. Processes that
 * a child detaches on purpose, such as the nodes of `samsa up`, are identified by the temporary folder in their command
 * line.
 */
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { Writable } from 'node:stream'

/** The exit status of a process. */
export interface Ending {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** A child process, which may have exited. */
export interface Child {
  readonly pid: number
  readonly process: ChildProcess
  /** Resolves when the process has exited and all its output has been read. */
  readonly ended: Promise<Ending>
  /** Returns the exit status, or undefined while the process is running. */
  ending(): Ending | undefined
  stdout(): string
  stderr(): string
}

/**
 * Kills the direct children first, so that they cannot start more processes. Then kills the processes that use a
 * registered folder, until none is left.
 */
const watchdogScript = `
pids=" "
folders=""
while read -r change pid; do
  case "$change" in
    +) pids="$pids$pid " ;;
    -) pids="$(printf '%s' "$pids" | sed "s/ $pid / /")" ;;
    in) folders="$folders$pid
" ;;
  esac
done
for pid in $pids; do kill -9 "$pid" 2>/dev/null; done
[ -n "$folders" ] || exit 0
for round in 1 2 3 4 5; do
  found=""
  while read -r pid command; do
    while read -r folder; do
      [ -n "$folder" ] || continue
      case "$command" in *"$folder"*) found=yes; kill -9 "$pid" 2>/dev/null; break ;; esac
    done <<folders
$folders
folders
  done <<processes
$(ps -A -ww -o pid=,args=)
processes
  [ -n "$found" ] || break
done
`

let watchdog: Writable | undefined

function tellWatchdog(change: '+' | '-' | 'in', what: number | string): void {
  // Windows has no shell to run the watchdog script. Windows itself kills the direct children of a Node.js process when
  // it exits, but not detached processes.
  if (process.platform === 'win32') return
  if (watchdog === undefined) {
    const dog = spawn('/bin/sh', ['-c', watchdogScript], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
    dog.unref()
    dog.stdin.on('error', () => undefined)
    ;(dog.stdin as unknown as { unref(): void }).unref() // The pipe is a socket, but is not typed as one.
    watchdog = dog.stdin
  }
  watchdog.write(`${change} ${what}\n`)
}

/**
 * Kills every process whose command line contains `folder` when the test process exits, regardless of which process
 * started it. The folder's name must be unique.
 */
export function endWithTest(folder: string): void {
  tellWatchdog('in', folder)
}

/** The reason to skip a test that needs SIGTERM or SIGSTOP, or false if it can run. */
export const withoutSignals = process.platform === 'win32' && 'Windows has no signals'

/** Returns whether the process is running. A zombie process counts as not running. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return process.platform !== 'linux' || !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false
  }
}

/** Starts a process and registers it with the watchdog. Throws if the command cannot be started. */
export async function startChild(command: string, args: readonly string[], options: SpawnOptions = {}): Promise<Child> {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'], ...options })
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk))
  child.stderr?.on('data', (chunk: Buffer) => stderr.push(chunk))
  child.stdin?.on('error', () => undefined)
  let ending: Ending | undefined
  const ended = new Promise<Ending>((resolve) => {
    child.once('close', (code, signal) => {
      ending = { code, signal }
      if (child.pid !== undefined) tellWatchdog('-', child.pid)
      resolve(ending)
    })
  })
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve)
    child.once('error', reject)
  })
  const { pid } = child
  if (pid === undefined) throw new Error(`${command} has no process id`)
  tellWatchdog('+', pid)
  return {
    pid,
    process: child,
    ended,
    ending: () => ending,
    stdout: () => Buffer.concat(stdout).toString('utf8'),
    stderr: () => Buffer.concat(stderr).toString('utf8'),
  }
}

/** Runs a process to completion, and writes `input` to its stdin. */
export async function runChild(
  command: string,
  args: readonly string[],
  options: SpawnOptions & { readonly input?: string | Uint8Array } = {},
): Promise<Ending & { readonly stdout: string; readonly stderr: string }> {
  const { input, ...rest } = options
  const child = await startChild(command, args, rest)
  child.process.stdin?.end(input)
  const ending = await child.ended
  return { ...ending, stdout: child.stdout(), stderr: child.stderr() }
}

/** Returns the output of a command that has succeeded, and throws for any other. */
export function stdoutOf(command: string, { code, stdout, stderr }): string {
  if (code !== 0) throw new Error(`${command} exited with ${code}: ${stdout}${stderr}`)
  return stdout
}
