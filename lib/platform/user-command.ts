/** Starts a user's command, which never outlives this process, even if this process is killed. */
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { parse } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isatty } from 'node:tty'
import crossSpawn from 'cross-spawn'
import { processTree } from './process-table.ts'
import { hasLiveProcesses, signalTree } from './process-trees.ts'
import { isWindows, windowsProgram } from './system.ts'

/** How long a command and its descendants may take to exit after SIGTERM. */
export const graceMs = 5000

/** The streams and the environment of a command. */
export interface CommandOptions extends Pick<SpawnOptions, 'stdio' | 'env'> {
  /** Whether the command stays in this process group if there is a terminal, to read from it and get its signals. */
  readonly keepsTerminal?: boolean
  /** Whether the command always stays in this process group, so that a signal to that group reaches it too. */
  readonly keepsGroup?: boolean
}

/** A running command. */
export interface UserCommand {
  readonly child: ChildProcess
  /** Whether the command receives the terminal's signals directly. Only its first process can then be signalled. */
  readonly sharesTerminal: boolean
  /** Resolves when the first process has exited. Call `stop` or `signal` then, to end its descendants. */
  readonly exited: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>
  /** Sends a signal to the command and its descendants. */
  signal(name: NodeJS.Signals): void
  /** Sends SIGTERM, and SIGKILL after the grace period. Returns whether all processes have exited in time. */
  stop(): Promise<boolean>
}

/** Starts a command without a shell, except that Windows runs batch files with cmd.exe. Throws system errors. */
export async function startCommand(
  [program = '', ...args]: readonly string[],
  { keepsTerminal = false, keepsGroup = false, ...options }: CommandOptions,
): Promise<UserCommand> {
  // On Windows, a command always shares the console, because a detached batch file would open a window.
  const sharesTerminal = keepsGroup || (keepsTerminal && (isWindows || [0, 1, 2].some((fd) => isatty(fd))))
  const child = guarded(() =>
    isWindows ? crossSpawn(program, args, options) : spawn(program, args, { ...options, detached: !sharesTerminal }),
  )
  const exited: UserCommand['exited'] = new Promise((resolve) => {
    child.once('exit', (code, signal) => resolve({ code, signal }))
    // Windows reports a missing program only after cmd.exe has started.
    child.once('error', () => resolve({ code: 1, signal: null }))
  })
  await once(child, 'spawn')
  const signal = (name: NodeJS.Signals): void => (sharesTerminal ? void child.kill(name) : signalTree(child, name))
  const stop = async (): Promise<boolean> => {
    const release = guard(child)
    signal('SIGTERM')
    // A start script exits on SIGTERM immediately, while the application that it started is still shutting down.
    const isAlive = async (): Promise<boolean> =>
      (child.exitCode ?? child.signalCode) === null || hasLiveProcesses(child)
    const deadline = performance.now() + graceMs
    let isLate = false
    while (!isLate && (await isAlive())) isLate = await delay(25, performance.now() > deadline)
    signal('SIGKILL')
    release()
    return !isLate
  }
  return { child, sharesTerminal, exited, signal, stop }
}

/** How long a script that repairs a real cluster may take to exit after SIGTERM. */
const repairMs = 30_000

/**
 * Starts a script that may start daemons, such as a broker that it has killed. Only the script and its current
 * descendants are ever signalled, and nothing is after it has exited. Throws system errors.
 */
export async function startRepairScript(
  [program = '', ...args]: readonly string[],
  options: Pick<SpawnOptions, 'stdio' | 'env'>,
): Promise<Pick<UserCommand, 'exited' | 'stop'>> {
  if (isWindows) return startCommand([program, ...args], options)
  const child = guarded(() => spawn(program, args, { ...options, detached: true }), 'tree')
  const exited: UserCommand['exited'] = new Promise((resolve) => {
    child.once('exit', (code, signal) => resolve({ code, signal }))
  })
  await once(child, 'spawn')
  const stop = async (): Promise<boolean> => {
    if (child.pid === undefined || (child.exitCode ?? child.signalCode) !== null) return true
    for (const pid of await processTree(child.pid))
      try {
        process.kill(pid, 'SIGTERM')
      } catch {
        // The process has exited in the meantime.
      }
    const isInTime = await Promise.race([exited.then(() => true), delay(repairMs, false, { ref: false })])
    if (!isInTime) child.kill('SIGKILL')
    return isInTime
  }
  return { exited, stop }
}

/** The processes that the watchdog ends: the whole group of a command, or only its descendants. */
type Scope = 'group' | 'tree'

/** Calls `start`, and ends that child and its descendants if this process exits before the child does. */
export function guarded(start: () => ChildProcess, scope: Scope = 'group'): ChildProcess {
  watchdog ??= startWatchdog()
  const child = start()
  return child.pid === undefined ? child : child.once('exit', guard(child, scope))
}

/** The standard input of the watchdog. Each line lists the pids of all running commands, with "t" for a tree. */
let watchdog: Socket | undefined
const guards = new Set<{ readonly name: string }>()

function guard({ pid }: ChildProcess, scope: Scope = 'group'): () => void {
  const entry = { name: `${scope === 'tree' ? 't' : ''}${pid}` }
  const report = (): void => void watchdog?.write(`${[...new Set([...guards].map((each) => each.name))].join(' ')}\n`)
  guards.add(entry)
  report()
  return () => {
    guards.delete(entry)
    report()
  }
}

/**
 * The Unix watchdog is a shell script, because a shell starts quickly and needs little memory. It signals the process
 * group of a command, or else its descendants. It spares those that have their own group, such as a cluster's nodes.
 */
const unixWatchdog = `
while read -r line; do commands=$line; done
descendants() {
  echo $1
  for child in $(cat /proc/$1/task/*/children || pgrep -P $1); do kill -s 0 -- -$child || descendants $child; done
}
targets=$(for pid in $commands; do
  if [ $pid = \${pid#t} ] && kill -s 0 -- -$pid; then echo -$pid; else descendants \${pid#t}; fi
done)
for signal in TERM CONT ${'0 '.repeat(graceMs / 1000 - 1)}KILL; do
  targets=$(for target in $targets; do kill -s $signal -- $target && echo $target; done)
  [ -n "$targets" ] || exit
  [ $signal = TERM ] || sleep 1
done
`

/**
 * Windows kills the command together with its parent, so `taskkill /T` can no longer find the descendants. They still
 * name the command as their parent. The creation time excludes the children of an earlier process with the same pid.
 */
const windowsWatchdog = String.raw`
let input = '', watched = new Map()
process.stdin.on('error', () => {}).on('data', (chunk) => {
  const lines = (input + chunk).split('\n')
  input = lines.pop()
  for (const line of lines)
    watched = new Map((line.match(/\d+/g) ?? []).map((pid) => [pid, watched.get(pid) ?? Date.now()]))
}).on('close', () => {
  for (const [pid, since] of watched)
    require('child_process').spawnSync(process.argv[1], ['-NoProfile', '-NonInteractive', '-Command',
      "Get-CimInstance Win32_Process -Filter 'ParentProcessId=" + pid + "'" +
      " | Where-Object { $_.CreationDate.ToUniversalTime() -ge [DateTime]::FromFileTimeUtc(" +
      (BigInt(since - 2000) + 11644473600000n) * 10000n + ") }" +
      " | ForEach-Object { taskkill.exe /F /T /PID $_.ProcessId }"], { stdio: 'ignore', windowsHide: true })
})
`

/** Starts the process that ends the commands when its standard input closes. It never touches a cluster. */
function startWatchdog(): Socket | undefined {
  const options: SpawnOptions = {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    cwd: parse(process.execPath).root,
  }
  const powershell = windowsProgram(String.raw`WindowsPowerShell\v1.0\powershell.exe`)
  const child = isWindows
    ? spawn(process.execPath, ['-e', windowsWatchdog, '--', powershell], options)
    : spawn('/bin/sh', ['-c', unixWatchdog], options)
  // Errors are ignored, because the watchdog matters only if this process is killed.
  child.on('error', () => undefined).unref()
  return (child.stdin as Socket | null)?.on('error', () => undefined).unref()
}
