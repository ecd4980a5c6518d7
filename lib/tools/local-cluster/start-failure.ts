/** Explains why a node has exited during startup, from its exit status and its log file. */
import type { ChildProcess } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { isMappedReadError } from '../../platform/signals.ts'
import { logPath } from './cluster-files.ts'
import { exit, Failure } from '../common/failure.ts'
import { type NodeRef, waitForExit, waitUntil } from './processes.ts'

/** A node that this process has started. */
interface Start {
  readonly child: ChildProcess
  /** The position in the log file at which the node's output begins. */
  readonly logStart: number
}

const exitTimeoutMs = 1000
/** LevelDB maps its tables into memory, where a read error is a signal that the node cannot report itself. */
const badSectorAdvice =
  'The disk probably cannot read the index of the node. Check the disk, and see "Replace a disk or a machine" in docs/operate/clusters.md.'

/** The latest start of each node. */
const starts = new Map<string, Start>()
const keyOf = ({ dir, id }: NodeRef): string => `${dir} ${id}`

/** Records that this process has started a node. */
export function recordStart(node: NodeRef, start: Start): void {
  starts.set(keyOf(node), start)
}

/** Whether the system has reported the exit of a child process. */
export function hasExited(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null
}

/** Returns the start of the node's current process, if this process has started it. */
function startOf(node: NodeRef): Start | undefined {
  const latest = starts.get(keyOf(node))
  return latest?.child.pid === node.pid ? latest : undefined
}

/**
 * Whether this process has started the node, and has not yet received its exit status. The process table can lose a
 * node before that.
 */
export function isRunningChild(node: NodeRef): boolean {
  const start = startOf(node)
  return start !== undefined && !hasExited(start.child)
}

/** Whether this process has started the node, and the node has exited with an error instead of a signal. */
export function hasFailed(node: NodeRef): boolean {
  return (startOf(node)?.child.exitCode ?? 0) !== 0
}

/**
 * Returns the failure for a node whose process cannot be found. A failed lookup does not prove an exit, so the result
 * is undefined if the node is a child of this process, and the system has not reported its exit.
 */
export async function startFailure(node: NodeRef): Promise<Failure | undefined> {
  const start = startOf(node)
  if (start === undefined) await waitForExit(node, exitTimeoutMs)
  else if (!(await waitUntil(exitTimeoutMs, () => Promise.resolve(hasExited(start.child))))) return undefined
  const path = logPath(node.dir, node.id)
  const lines = await readLines(path, start?.logStart ?? 0)
  const index = lines.findLastIndex((line) => line.startsWith('samsa: '))
  if (index < 0) {
    const thrown = lines.findLast((line) => /^\w*Error\b/.test(line))
    const last = thrown === undefined ? lines.slice(-5) : [thrown]
    const place = lines.length === 0 ? `It wrote nothing to its log, ${path}.` : `Its log is ${path}.`
    return new Failure(exit.failed, `node ${node.id} crashed during startup${statusOf(start?.child)}.`, {
      advice: [...last, ...(isMappedReadError(start?.child.signalCode) ? [badSectorAdvice] : []), place].join('\n'),
    })
  }
  const message = lines.slice(index)
  const advice = [...message.slice(1).map((line) => line.trim()), `(from ${path})`].join('\n')
  return new Failure(exit.failed, `node ${node.id}: ${(message[0] ?? '').replace(/^samsa: /, '')}`, { advice })
}

async function readLines(path: string, from: number): Promise<readonly string[]> {
  const bytes = await readFile(path)
  // The file is shorter than `from` if the node has rotated it since.
  const text = bytes.toString('utf8', from <= bytes.length ? from : 0).trimEnd()
  return text === '' ? [] : text.split('\n')
}

/** Formats the exit status, which only the parent of a process can know. */
function statusOf(child: ChildProcess | undefined): string {
  if (child === undefined) return ''
  return child.signalCode === null ? ` (exit code ${String(child.exitCode)})` : ` (signal ${child.signalCode})`
}
