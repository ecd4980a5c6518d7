/**
 * The watchdog's thread, and the process that it starts during a stall. Node.js cannot duplicate a descriptor, and a
 * socket of the thread would close the event loop's descriptor, so the thread lends the sockets to a child process.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer, Socket } from 'node:net'
import { isMainThread, parentPort, workerData } from 'node:worker_threads'
import { callStates } from './blocking-calls.ts'
import { firstFreeDescriptor, ownSockets } from './own-sockets.ts'
import type { WatchdogOptions } from './watchdog.ts'

interface ThreadData extends WatchdogOptions {
  readonly state: Int32Array
  readonly command: readonly [runtime: string, program: string]
}

/** The sockets of the child process, which follow its standard streams. `listeners` has indexes among them. */
interface Loan {
  readonly count: number
  readonly listeners: readonly number[]
  readonly backlog: number
}

/** A stall is counted in checks instead of time, so a pause of the whole process counts as one check. */
const checksPerStall = 8

const ignore = (): void => undefined
const report = (error: unknown): void => parentPort?.postMessage(error)

function watch(data: ThreadData): void {
  const { state, stallMs } = data
  let [seen, checks] = [0, 0]
  setInterval(() => {
    const call = Atomics.load(state, 0)
    checks = call > 0 && call === seen ? checks + Number(isEventLoopBlocked()) : 1
    seen = call
    if (checks < checksPerStall || Atomics.compareExchange(state, 0, call, callStates.lending) !== call) return
    const child = lendSockets(data)
    Atomics.store(state, 0, callStates.lent)
    Atomics.notify(state, 0)
    Atomics.wait(state, 0, callStates.lent)
    child?.kill('SIGKILL')
  }, stallMs / checksPerStall)
}

/** Whether the main thread sleeps in the kernel. A thread that is only short of CPU time has the state R. */
function isEventLoopBlocked(): boolean {
  const stat = readFileSync('/proc/self/stat', 'latin1')
  return /^[DS]/.test(stat.slice(stat.lastIndexOf(')') + 2))
}

function lendSockets({ backlog, command: [runtime, program] }: ThreadData): ChildProcess | undefined {
  try {
    const sockets = ownSockets()
    const listeners = sockets.flatMap(({ isListener }, index) => (isListener ? index : []))
    const loan: Loan = { count: sockets.length, listeners, backlog }
    return spawn(runtime, [program, JSON.stringify(loan)], {
      stdio: ['pipe', 'ignore', 'ignore', ...sockets.map(({ descriptor }) => descriptor)],
      // The working directory may be on the stalled disk.
      cwd: '/',
    }).on('error', report)
  } catch (error) {
    return void report(error)
  }
}

/** Shuts the connections down, and resets new ones, until this process is killed or its parent exits. */
function disconnect({ count, listeners, backlog }: Loan): void {
  process.stdin.on('close', () => process.exit()).resume()
  for (let index = 0; index < count; index++) {
    const fd = firstFreeDescriptor + index
    if (listeners.includes(index))
      createServer((socket) => socket.on('error', ignore).resetAndDestroy())
        .on('error', ignore)
        .listen({ fd }, backlog)
    else new Socket({ fd, readable: false }).on('error', ignore).end()
  }
}

if (isMainThread) disconnect(JSON.parse(process.argv[2] ?? '') as Loan)
else watch(workerData as ThreadData)
