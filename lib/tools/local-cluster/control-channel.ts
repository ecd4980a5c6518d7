/**
 * The control channel of a background node: a private socket that takes one request per connection, and responds with
 * the node's status as JSON. The socket's name identifies the node, so a connection alone proves that the node runs.
 */
import { statSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import {
  registerSocket,
  socketAddress,
  socketNames,
  unregisterIfAbandoned,
  unregisterSocket,
} from '../../platform/private-sockets.ts'
import { processExists } from '../../platform/process-table.ts'
import { folderKeyOf } from './folder-identity.ts'

/** The process of a node. `folderKey` identifies the directory of its cluster, however that path is spelled. */
export interface ChannelName {
  readonly pid: number
  readonly id: number
  readonly folderKey: string
}

/** A request to a node. A paused node handles only `identify` and `resume`. */
export type ControlRequest = 'identify' | 'stop' | 'pause' | 'resume'

/** The response to every request. It is empty if the node runs, but was too busy to respond. */
export interface NodeStatus {
  /** The current path of the cluster's directory. */
  readonly dir?: string
  readonly paused?: boolean
  readonly residentBytes?: number
}

const responseTimeoutMs = 2000
const maxRequestLength = 16

const nameOf = ({ pid, id, folderKey }: ChannelName): string => `${pid}-${id}-${folderKey}`

/** While the main thread of a node is paused, a worker thread listens on this second socket. */
const pausedNameOf = (channel: ChannelName): string => `${nameOf(channel)}.paused`

/** Removes the sockets of a node that was killed. */
export function removeChannel(channel: ChannelName): void {
  for (const name of [nameOf(channel), pausedNameOf(channel)]) unregisterSocket(name)
}

/** Lists the channels of this user's nodes, and removes the sockets that killed nodes have left behind. */
export function listChannels(): readonly ChannelName[] {
  return socketNames().flatMap((name) => {
    const [, pid, id, folderKey = '', paused] = /^(\d+)-(\d+)-(\w+)(\.paused)?$/.exec(name) ?? []
    if (pid === undefined) return []
    // A container that shares the folder of the sockets does not see the processes of its host.
    if (!processExists(Number(pid))) unregisterIfAbandoned(name)
    else if (paused === undefined) return [{ pid: Number(pid), id: Number(id), folderKey }]
    return []
  })
}

/** Sends a request to a node. Returns undefined if no node listens on the channel. */
export async function askNode(channel: ChannelName, request: ControlRequest): Promise<NodeStatus | undefined> {
  const done = new AbortController()
  let running: Promise<NodeStatus | undefined> | undefined
  try {
    // A node that is about to pause accepts the connection but never responds, so the second socket is polled too.
    for (;;) {
      const paused = await exchange(pausedNameOf(channel), request)
      if (paused?.dir !== undefined) return paused
      running ??= exchange(nameOf(channel), request, done.signal)
      const status = await Promise.race([running, delay(100, 'waiting' as const, { ref: false })])
      if (status !== 'waiting') return status
    }
  } finally {
    done.abort()
  }
}

function exchange(name: string, request: ControlRequest, signal?: AbortSignal): Promise<NodeStatus | undefined> {
  const address = socketAddress(name)
  if (address === undefined) return Promise.resolve(undefined)
  return new Promise((resolve) => {
    const socket = connect({ path: address, ...(signal && { signal }) }).setEncoding('utf8')
    const end = (status: NodeStatus | undefined): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(status)
    }
    const timer = setTimeout(() => end({}), responseTimeoutMs)
    let response = ''
    socket.write(`${request}\n`)
    socket.on('data', (chunk: string) => {
      response += chunk
      if (response.endsWith('\n')) end(JSON.parse(response) as NodeStatus)
    })
    // Only these two errors prove that nothing is listening. Other errors may be caused by a full listen backlog, or by
    // a node that belongs to another user.
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'ENOENT' || code === 'ECONNREFUSED' ? undefined : {}),
    )
    socket.on('close', () => end({}))
  })
}

/** Opens the channel of the node that this process runs in its cluster's directory. It stays open until the exit. */
export async function openControlChannel(id: number, stop: () => void): Promise<void> {
  const channel = { pid: process.pid, id, folderKey: folderKeyOf(statSync('.', { bigint: true })) }
  const server = createServer((socket) => {
    let request = ''
    socket.unref().setEncoding('latin1')
    socket.on('error', () => undefined)
    socket.on('data', (chunk: string) => {
      request += chunk
      if (request.length > maxRequestLength) socket.destroy()
      if (socket.destroyed || !request.endsWith('\n')) return
      if (request === 'stop\n') stop()
      if (request === 'pause\n') socket.once('close', () => void pauseUntilResumed(channel).catch(() => undefined))
      socket.end(statusLine(false))
    })
  })
  const address = registerSocket(nameOf(channel))
  await new Promise<void>((resolve, reject) => server.on('error', reject).listen(address, resolve).unref())
  process.once('exit', () => unregisterSocket(nameOf(channel)))
  // Listing also removes the sockets of killed nodes, which would otherwise accumulate.
  setTimeout(listChannels, 5000).unref()
}

function statusLine(paused: boolean): string {
  let dir = ''
  try {
    // Node.js caches the working directory until it is changed, and the directory may have been renamed.
    process.chdir('.')
    dir = process.cwd()
  } catch {
    // The directory has been deleted, and the node exits soon.
  }
  return `${JSON.stringify({ dir, paused, residentBytes: process.memoryUsage.rss() } satisfies NodeStatus)}\n`
}

/** The states of a pause, which both threads share. */
const [starting, listening, resumed] = [0, 1, 2]

/** The worker thread that responds for a paused node. It is source text, because a worker needs its own entry point. */
const pausedServer = String.raw`
const { address, status, state } = require('node:worker_threads').workerData
const enter = (next) => { Atomics.store(state, 0, next); Atomics.notify(state, 0) }
process.on('exit', () => enter(${resumed}))
const server = require('node:net').createServer((socket) => {
  socket.on('error', () => {}).once('data', (request) => {
    if (String(request) === 'resume\n') socket.once('close', () => { server.close(); enter(${resumed}) })
    socket.end(status)
  })
}).listen(address, () => enter(${listening}))
`

/** Blocks the main thread until `resume` is requested. Disk operations that are already in flight still complete. */
async function pauseUntilResumed(channel: ChannelName): Promise<void> {
  const { Worker } = await import('node:worker_threads')
  const state = new Int32Array(new SharedArrayBuffer(4))
  const workerData = { address: registerSocket(pausedNameOf(channel)), status: statusLine(true), state }
  // The worker must not load the modules that NODE_OPTIONS names, because they may wait for the blocked main thread.
  const worker = new Worker(pausedServer, { eval: true, workerData, env: {}, execArgv: [] })
  worker.on('error', () => undefined)
  // If the worker never starts listening, nothing could resume the node. The node then keeps running after this
  // timeout, and the command reports that the pause failed.
  Atomics.wait(state, 0, starting, 30_000)
  while (Atomics.load(state, 0) === listening) Atomics.wait(state, 0, listening)
  unregisterSocket(pausedNameOf(channel))
  await worker.terminate()
}
