/** Checks with `strace` that a command that reports success has flushed the files that it wrote. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { findProgram } from '../../../lib/platform/process-trees.ts'
import { reportViolation } from '../runner/violations.ts'
import { traceOptions, unflushedFiles } from './unflushed-files.ts'

/** The files that need no flush, by reason. */
const exceptions: Readonly<Record<string, RegExp>> = {
  'devices and settings of the kernel': /^\/(dev\/(?!shm\/)|proc\/)/,
  'the code cache, which has checksums': /\/dist\/compiled\//,
  logs: /\/(node-\d+|chaos\/\d+)\.log(\.\w+)?$|\/samsa-logs-\w+\//,
  'locks and state of running processes':
    /\/(up\.lock|chaos\/(run\.pid|news\.json|first-fault\.time|[\w-]+\.role)|\.samsa-ports-\d+\/\d+)$/,
  'temporary clusters': /\/samsa-(app|exec|fixture)-\w{6}\//,
}

/**
 * The tracer becomes a grandchild, so the command keeps its pid, signals and exit code. It follows threads, but leaves
 * the programs that the command starts, such as nodes.
 */
const options = ['--daemonize', '--follow-forks', '--detach-on=execve', '--output-append-mode', ...traceOptions]

let strace: string | null | undefined

function findStrace(): string | null {
  const path = process.platform === 'linux' ? findProgram('strace') : undefined
  if (path === undefined) return null
  // The version may be too old for these options, and some containers forbid tracing.
  const { status, stderr } = spawnSync(path, [...options, '--output=/dev/null', '/bin/sh', '-c', ':'])
  return status === 0 && stderr.length === 0 ? path : null
}

/** Returns the reason why commands run without the check, or false if they are traced. */
export function withoutStrace(): string | false {
  if (strace === undefined) strace = findStrace()
  return strace === null && 'strace is not installed, or cannot trace processes here'
}

let folder: string | undefined
let traceCount = 0

function newTraceFile(): string {
  if (folder === undefined) {
    folder = mkdtempSync(join(tmpdir(), 'samsa-traces-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  }
  return join(folder, String(traceCount++))
}

/** Resolves the symbolic links in the directories of a path that may no longer exist. */
function withRealParents(path: string): string {
  const parent = dirname(path)
  try {
    return join(realpathSync(parent), basename(path))
  } catch {
    return join(withRealParents(parent), basename(path))
  }
}

/** A process of Node.js that runs one command, or several in sequence. */
export interface CommandTrace {
  readonly command: readonly [program: string, args: readonly string[]]
  /** Returns a message for each existing file that was written since the last call, and was not flushed. */
  takeUnflushed(cwd?: string): string[]
}

/** Prepares the trace of Node.js with these arguments. */
export function traceNode(args: readonly string[]): CommandTrace {
  if (withoutStrace()) return { command: [process.execPath, args], takeUnflushed: () => [] }
  const file = newTraceFile()
  return {
    command: [strace, [...options, `--output=${file}`, process.execPath, ...args]],
    takeUnflushed(cwd = '.') {
      const trace = readFileSync(file, 'latin1')
      truncateSync(file)
      return unflushedFiles(trace, (path) => withRealParents(resolve(cwd, path)))
        .filter(({ path }) => existsSync(path) && !Object.values(exceptions).some((pattern) => pattern.test(path)))
        .map(({ path, missing }) => `${path} was written without a flush of ${missing}`)
    },
  }
}

/** Removes the tracer's own warnings, which share the command's stderr. */
export function withoutTracerOutput(stderr: string): string {
  return stderr.replaceAll(/^\/\S*\/strace: .*\n/gm, '')
}

/** Fails the test run if the command that has just ended has succeeded with unflushed files. */
export function checkFlushed(trace: CommandTrace, args: readonly string[], code: number | null, cwd?: string): void {
  const unflushed = trace.takeUnflushed(cwd)
  if (code === 0 && unflushed.length > 0)
    reportViolation(`"samsa ${args.join(' ')}" succeeded, but ${unflushed.slice(0, 5).join(', and ')}`)
}
