/** Reads what the operating system knows about processes: from /proc on Linux, and from `ps` on other Unix systems. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import { readdir, readFile, readlink } from 'node:fs/promises'
import { isLinux, isWindows } from './system.ts'

/** A process that has not exited. */
export interface ProcessEntry {
  readonly pid: number
  /** The words of the command line, separated by spaces. `ps` may have replaced characters that are not ASCII. */
  readonly command: string
  /** Whether a signal has suspended the process. */
  readonly isSuspended: boolean
  readonly residentBytes: number | null
  /** The working directory, if it is available. `link` is a path to it that also works from another container. */
  readonly directory?: { readonly path: string; readonly link: string }
}

/** Whether the functions of this file can see processes. They cannot on Windows, or in a chroot without /proc. */
export function hasProcessTable(): boolean {
  return isLinux ? existsSync('/proc/self') : !isWindows
}

/** Whether a process with that pid exists. */
export function processExists(pid: number): boolean {
  // kill(2) interprets zero and negative numbers as process groups.
  if (pid <= 0) return false
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Looks up a process. Returns undefined if it has exited or has been killed. */
export async function processEntry(pid: number): Promise<ProcessEntry | undefined> {
  return isLinux ? fromProc(pid, /^/) : (await fromPs(['-p', String(pid)]))[0]
}

/** Lists the processes whose command line matches a pattern. */
export async function matchingProcesses(pattern: RegExp): Promise<readonly ProcessEntry[]> {
  if (!isLinux) return (await fromPs(['-A'])).filter(({ command }) => pattern.test(command))
  const entries = await Promise.all((await procPids()).map((pid) => fromProc(pid, pattern)))
  return entries.filter((entry) => entry !== undefined)
}

async function procPids(): Promise<readonly number[]> {
  return (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name)).map(Number)
}

const readProc = (pid: number, name: string): Promise<string> =>
  readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')

async function fromProc(pid: number, pattern: RegExp): Promise<ProcessEntry | undefined> {
  const command = (await readProc(pid, 'cmdline')).replaceAll('\0', ' ').trimEnd()
  if (!pattern.test(command)) return undefined
  const link = `/proc/${pid}/cwd`
  // The working directory of another user's process is not readable.
  const [status, path] = await Promise.all([readProc(pid, 'status'), readlink(link).catch(() => undefined)])
  const state = /^State:\s+(\w)/m.exec(status)?.[1]
  if (state === undefined || hasExited(state) || isKilled(status)) return undefined
  const resident = /^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]
  const residentBytes = resident === undefined ? null : Number(resident) * 1024
  return { pid, command, isSuspended: state === 'T', residentBytes, ...(path && { directory: { path, link } }) }
}

function fromPs(selection: readonly string[]): Promise<readonly ProcessEntry[]> {
  // Without a UTF-8 locale, ps would replace all characters that are not ASCII.
  const options = { env: { ...process.env, LC_ALL: 'en_US.UTF-8' }, maxBuffer: 1 << 28 }
  return new Promise((resolve, reject) => {
    execFile('/bin/ps', ['-ww', '-o', 'pid=,stat=,rss=,command=', ...selection], options, (error, output) => {
      // ps exits with 1 if there is no such process. Any other failure must not make a running node look dead.
      if (error !== null && error.code !== 1) return reject(new Error(`cannot run ps: ${error.message}`))
      const rows = [...output.matchAll(/^ *(\d+) +(\S)\S* +(\d+) +(.*)$/gm)]
      resolve(
        rows.flatMap(([, pid, state = '', resident, command = '']) =>
          hasExited(state)
            ? []
            : [{ pid: Number(pid), command, isSuspended: state === 'T', residentBytes: Number(resident) * 1024 }],
        ),
      )
    })
  })
}

/** Whether a process state means a zombie, which has exited but still accepts signals. */
const hasExited = (state: string | undefined): boolean => state === 'Z' || state === 'X'

/** SIGKILL is signal 9, and the lowest bit stands for signal 1. */
const killBit = 1n << 8n

/** Whether /proc/PID/status shows a pending SIGKILL. On a busy machine, a killed process can linger. */
function isKilled(status: string): boolean {
  const pending = /^ShdPnd:\s+([0-9a-f]+)/m.exec(status)?.[1] ?? '0'
  return (BigInt(`0x${pending}`) & killBit) !== 0n
}

/**
 * Returns the fields of /proc/PID/stat that follow the command name, which may contain anything: the state (0), the
 * process group (2), the flags (6) and the thread count (17).
 */
async function statFields(pid: number): Promise<readonly string[]> {
  const stat = await readProc(pid, 'stat')
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

/** Linux's PF_EXITING flag: the process has lost its command line, but may still hold files and ports. */
const exitingFlag = 0x4

/** Whether Linux shows that a process is still exiting. Other threads can outlive the main one. */
export async function isExiting(pid: number): Promise<boolean> {
  if (!isLinux) return false
  const [fields, status] = await Promise.all([statFields(pid), readProc(pid, 'status')])
  const [flags, threads] = [Number(fields[6] ?? 0), Number(fields[17] ?? 0)]
  return hasExited(fields[0]) ? threads > 1 : (flags & exitingFlag) !== 0 || isKilled(status)
}

/** Whether a process that was running a moment ago may still hold its files and ports. */
export async function holdsResources(pid: number): Promise<boolean> {
  if (!hasProcessTable()) return processExists(pid)
  return isLinux ? isExiting(pid) : processExists(pid) && (await processEntry(pid)) !== undefined
}

/** Returns a process and its descendants within its group. A daemon has left that tree, or that group. */
export async function processTree(root: number): Promise<readonly number[]> {
  const rows = isLinux
    ? await Promise.all(
        (await procPids()).map(async (pid) => [pid, ...(await statFields(pid)).slice(1, 3).map(Number)]),
      )
    : spawnSync('ps', ['-A', '-o', 'pid=,ppid=,pgid='], { encoding: 'utf8' })
        .stdout.split('\n')
        .map((line) => line.trim().split(/ +/).map(Number))
  const tree = [root]
  for (const parent of tree)
    for (const [pid = 0, of, group] of rows) if (of === parent && group === root) tree.push(pid)
  return tree
}

/** Whether a process group consists only of zombies, which a container without an init process never reaps. */
export async function hasOnlyZombies(group: number): Promise<boolean> {
  const pids = isLinux ? await procPids() : []
  for (const pid of pids) {
    const [state, , groupOfProcess] = await statFields(pid)
    if (groupOfProcess === String(group) && !hasExited(state)) return false
  }
  return pids.length > 0
}

/** Returns this process's limit on open files, which Node.js has already raised to the hard limit. */
export function openFilesLimit(): number {
  if (isWindows) return Infinity
  try {
    // Reading /proc is much faster than generating a diagnostic report.
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity)
  } catch {
    const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft?: number | string } } }
    const soft = userLimits?.open_files?.soft
    return typeof soft === 'number' ? soft : Infinity
  }
}

/** Identifies the namespace of this process's id. The result is empty on systems without such namespaces. */
export function processNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid')
  } catch {
    return ''
  }
}
