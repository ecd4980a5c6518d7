/** Finds node processes by pid, verifies that the pid has not been reused, and sends signals. */
import { execFile } from 'node:child_process'
import { readdir, readFile, readlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { exit, Failure, systemCode } from '../common/failure.ts'
import { configPath } from './cluster-files.ts'
import { isSameFolder } from './folder-identity.ts'

const run = promisify(execFile)

/** A node: the directory of its cluster, its id, and its last known pid. */
export interface NodeRef {
  readonly dir: string
  readonly id: number
  readonly pid: number | null
}

/** A running process. */
export interface ProcessInfo {
  readonly pid: number
  /** Stopped by SIGSTOP. */
  readonly paused: boolean
  readonly residentBytes: number | null
}

/** Finds the process of a node. Returns undefined if it has exited, even if its pid has been reused. */
export async function findProcess({ dir, id, pid }: NodeRef): Promise<ProcessInfo | undefined> {
  if (pid === null || !processExists(pid)) return undefined
  return process.platform === 'linux' ? fromProc(pid, id, dir) : fromPs(pid, configPath(dir, id))
}

/** Finds the processes of these nodes, keyed by node id. Nodes that are not running are omitted. */
export async function findProcesses({
  dir,
  nodes,
}: {
  readonly dir: string
  readonly nodes: readonly Omit<NodeRef, 'dir'>[]
}): Promise<ReadonlyMap<number, ProcessInfo>> {
  const entries = await Promise.all(nodes.map(async (node) => [node.id, await findProcess({ dir, ...node })] as const))
  return new Map(entries.flatMap(([id, info]) => (info === undefined ? [] : [[id, info] as const])))
}

/** A node process started by `samsa up`. */
export interface RunningNode {
  readonly pid: number
  readonly id: number
  /** The directory of its cluster. */
  readonly dir: string
  /** A path that leads to `dir` even from another container. */
  readonly folder: string
}

/** The id of the node that a process runs, if it belongs to the cluster in `dir`. Linux only. */
export async function nodeIdOf(pid: number, dir: string): Promise<number | undefined> {
  const node = await nodeOf(pid)
  return node !== undefined && (await isSameFolder(node.folder, dir)) ? node.id : undefined
}

/**
 * Identifies the node that a process runs. Linux only. The cluster is identified by the working directory, because the
 * directory may have been renamed since the node started.
 */
export async function nodeOf(pid: number): Promise<RunningNode | undefined> {
  const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0')
  const config = words.find((word) => configPattern.test(word))
  if (config === undefined) return undefined
  const id = Number(configPattern.exec(config)?.[1])
  const folder = `/proc/${pid}/cwd`
  const dir = await readlink(folder).catch(() => undefined)
  // The working directory of another user's process is not readable.
  return dir === undefined ? { pid, id, dir: dirname(config), folder: dirname(config) } : { pid, id, dir, folder }
}

const configPattern = /\/node-(\d+)\.properties$/

/** Returns all nodes on this machine that `samsa up` started. */
export async function runningNodes(): Promise<readonly RunningNode[]> {
  if (process.platform !== 'linux') return runningInPs()
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name))
  return (await Promise.all(pids.map((pid) => nodeOf(Number(pid))))).filter((node) => node !== undefined)
}

/** The running nodes of the cluster in `dir`. */
export async function runningNodesIn(dir: string): Promise<readonly RunningNode[]> {
  const nodes = await runningNodes()
  const isOwn = await Promise.all(nodes.map(({ folder }) => isSameFolder(folder, dir)))
  return nodes.filter((_, index) => isOwn[index])
}

async function runningInPs(): Promise<readonly RunningNode[]> {
  const { stdout } = await run('ps', ['-axo', 'pid=,command=']).catch(() => ({ stdout: '' }))
  return stdout.split('\n').flatMap((line) => {
    const match = /^ *(\d+) .* --config (\/.*)\/node-(\d+)\.properties( |$)/.exec(line)
    const [, pid, dir = '', id] = match ?? []
    return match === null ? [] : [{ pid: Number(pid), id: Number(id), dir, folder: dir }]
  })
}

/** Whether a process with that pid exists. */
export function processExists(pid: number): boolean {
  // kill(2) interprets zero and negative numbers as process groups.
  if (pid <= 0) return false
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return systemCode(error) === 'EPERM'
  }
}

async function fromProc(pid: number, id: number, dir: string): Promise<ProcessInfo | undefined> {
  const [nodeId, status] = await Promise.all([
    nodeIdOf(pid, dir),
    readFile(`/proc/${pid}/status`, 'utf8').catch(() => ''),
  ])
  const state = /^State:\s+(\w)/m.exec(status)?.[1]
  // A zombie (Z) has already exited.
  if (state === undefined || state === 'Z' || state === 'X' || nodeId !== id || isKilled(status)) return undefined
  const resident = /^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]
  return { pid, paused: state === 'T', residentBytes: resident === undefined ? null : Number(resident) * 1024 }
}

async function fromPs(pid: number, mark: string): Promise<ProcessInfo | undefined> {
  try {
    const { stdout } = await run('ps', ['-o', 'stat=,rss=,command=', '-p', String(pid)])
    const match = /^\s*(\S+)\s+(\d+)\s+(.*)$/s.exec(stdout)
    if (match === null || match[1]?.startsWith('Z') === true || match[3]?.includes(mark) !== true) return undefined
    return { pid, paused: match[1]?.startsWith('T') === true, residentBytes: Number(match[2]) * 1024 }
  } catch {
    return undefined // ps fails if there is no such process.
  }
}

/** Waits up to `timeoutMs` for the process to exit, and returns whether it did. */
export async function waitForExit(node: NodeRef, timeoutMs: number): Promise<boolean> {
  return waitUntil(timeoutMs, async () => (await findProcess(node)) === undefined && !(await isExiting(node.pid)))
}

/** Whether /proc/PID/status shows a pending SIGKILL. On a busy machine, a killed process can linger. */
function isKilled(status: string): boolean {
  const pending = /^ShdPnd:\s+([0-9a-f]+)/m.exec(status)?.[1] ?? '0'
  return (BigInt(`0x${pending}`) & killBit) !== 0n
}

/** SIGKILL is signal 9, and the lowest bit stands for signal 1. */
const killBit = 1n << 8n

/** Waits for recently killed nodes to exit, because they hold their ports and file locks until then. */
export async function waitForKilledNodes(nodes: readonly Pick<NodeRef, 'pid'>[]): Promise<void> {
  await Promise.all(nodes.map(({ pid }) => waitUntil(10_000, async () => !(await isExiting(pid)))))
}

/** Linux's PF_EXITING flag: the process has lost its command line, but may still hold files and ports. */
const exitingFlag = 0x4

/** Whether a process that `findProcess` no longer finds is still exiting. Other threads can outlive the main one. */
async function isExiting(pid: number | null): Promise<boolean> {
  if (pid === null || process.platform !== 'linux') return false
  const [stat = '', status = ''] = await Promise.all(
    ['stat', 'status'].map((name) => readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')),
  )
  // The command name is in parentheses and may contain anything. It is followed by the state (0), the flags (6) and the
  // thread count (17).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const [state, flags, threads] = [fields[0], Number(fields[6] ?? 0), Number(fields[17] ?? 0)]
  return state === 'Z' || state === 'X' ? threads > 1 : (flags & exitingFlag) !== 0 || isKilled(status)
}

/** Polls `condition` for up to `timeoutMs`, and returns whether it became true. */
export async function waitUntil(timeoutMs: number, condition: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  for (let backoffMs = 2; ; backoffMs = Math.min(2 * backoffMs, 50)) {
    if (await condition()) return true
    if (performance.now() > deadline) return false
    await delay(backoffMs)
  }
}

/** The signals that commands send to nodes. */
export type NodeSignal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'

/** Sends a signal, ignoring a process that has exited. Throws Failure if the process belongs to another user. */
export function signal(pid: number, name: NodeSignal): void {
  try {
    process.kill(pid, name)
  } catch (error) {
    const code = systemCode(error)
    if (code === 'EPERM') throw new Failure(exit.denied, `process ${pid} belongs to another user.`, { cause: error })
    if (code !== 'ESRCH') throw error
  }
}
