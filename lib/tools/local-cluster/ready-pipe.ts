/** The pipe that a background node closes once it is ready, so that the command that has started it need not poll. */
import type { ChildProcess } from 'node:child_process'
import { closeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { hasProcessTable } from '../../platform/process-table.ts'

const descriptor = 3
const variable = 'SAMSA_READY_PIPE'

/** The pipes that are still open, by the process id of their node. */
const openPipes = new Map<number | undefined, Promise<void>>()

/** Returns the streams to append to a node's three standard streams, and its additional environment. */
export function readyPipeOptions(): { readonly stdio: 'pipe'[]; readonly env: NodeJS.ProcessEnv } {
  // Without a process table, the command must poll the node's control channel in any case.
  return hasProcessTable() ? { stdio: ['pipe'], env: { [variable]: '1' } } : { stdio: [], env: {} }
}

/** Starts to watch the pipe of a node. The pipe does not keep this process alive. */
export function watchReadyPipe({ pid, stdio }: ChildProcess): void {
  const pipe = stdio[descriptor] as Socket | undefined
  if (pipe === undefined) return
  pipe
    .on('error', () => undefined)
    .resume()
    .unref()
  const closed = new Promise((resolve) => pipe.once('close', resolve))
  openPipes.set(
    pid,
    closed.then(() => void openPipes.delete(pid)),
  )
}

/** Resolves when the node is ready or has exited. Returns undefined unless this process has an open pipe to it. */
export function pendingReport(pid: number | null): Promise<void> | undefined {
  return pid === null ? undefined : openPipes.get(pid)
}

/** Reports readiness to the command that has started this node. */
export function reportReady(): void {
  if (process.env[variable] !== '1') return
  delete process.env[variable]
  closeSync(descriptor)
}
