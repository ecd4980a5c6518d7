/**
 * Keeps searches away from the ports of clusters whose nodes are not listening, because they are starting or down.
 *
 * A process reserves a port by binding the UDP port with the same number, which leaves the TCP port free for the node.
 * A cluster in a directory outlives that process, so each of its ports also has a file that names the directory.
 */
import { createSocket, type Socket } from 'node:dgram'
import { lstat, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { statePath } from './cluster-files.ts'
import { portFolder } from '../../platform/ports.ts'

/**
 * The range in which ports are searched and reserved. It is below the ephemeral range, where the kernel could assign a
 * port to an outgoing connection before the node listens on it.
 */
export const [lowestFree, highestFree] = [10_000, 32_767]

interface NodePorts {
  readonly port: number | null
  readonly peerPort: number
  readonly httpPort?: number | null
  readonly advertisedPorts?: Readonly<Record<string, number>> | undefined
}

const isInRange = (port: number): boolean => port >= lowestFree && port <= highestFree

export function portsOf(nodes: readonly NodePorts[]): number[] {
  return nodes.flatMap(({ port, peerPort, httpPort, advertisedPorts = {} }) =>
    [port ?? [], peerPort, httpPort ?? [], Object.values(advertisedPorts)].flat(),
  )
}

const maxRecent = 64
/** The reservations that no cluster holds, oldest first. */
const recent = new Map<number, Socket>()

/** Reserves a port against concurrent searches. Returns false if it is reserved already. */
export function reserve(port: number): Promise<boolean> {
  if (!isInRange(port)) return Promise.resolve(true)
  return new Promise((done) => {
    const socket = createSocket('udp4').unref()
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.close()
      // The search also works, without reservations, where UDP is forbidden.
      done(error.code !== 'EADDRINUSE')
    })
    socket.bind({ address: '127.0.0.1', port, exclusive: true }, () => {
      recent.set(port, socket)
      for (const oldest of takeRecent([...recent.keys()].slice(0, -maxRecent))) oldest.close()
      done(true)
    })
  })
}

function takeRecent(ports: readonly number[]): Socket[] {
  const sockets = ports.flatMap((port) => recent.get(port) ?? [])
  for (const port of ports) recent.delete(port)
  return sockets
}

/** Keeps ports reserved for a cluster of this process, until the returned function is called. */
export async function holdPorts(ports: readonly number[]): Promise<() => void> {
  const sockets = takeRecent(ports)
  // Concurrent searches may have displaced some of the reservations already.
  for (const port of ports) if (await reserve(port)) sockets.push(...takeRecent([port]))
  return () => sockets.splice(0).forEach((socket) => socket.close())
}

/** Whether the folder of port files exists and belongs to this user. */
async function hasOwnFolder(): Promise<boolean> {
  const stats = await lstat(portFolder).catch(() => undefined)
  return stats?.isDirectory() === true && stats.uid === (process.getuid?.() ?? stats.uid)
}

/**
 * Reserves the ports of the cluster in `dir` for as long as its state file lists them. A cluster on the usual ports,
 * such as 9092, reserves nothing, so that the clusters of several projects can take turns on the same ports.
 */
export async function recordPorts(dir: string, nodes: readonly NodePorts[]): Promise<void> {
  if (!nodes.some(({ port }) => isInRange(port ?? 0))) return
  try {
    await mkdir(portFolder, { recursive: true, mode: 0o700 })
    if (!(await hasOwnFolder())) return
    // Checking a file removes it if its cluster is gone.
    await Promise.all((await readdir(portFolder)).map(Number).map(isPortOfCluster))
    // Existing files stay, because a saved copy lists the ports of its original.
    const record = (port: number): Promise<void> => writeFile(join(portFolder, String(port)), dir, { flag: 'wx' })
    await Promise.allSettled(portsOf(nodes).filter(isInRange).map(record))
  } catch {
    // A cluster also works without reservations, for example where the temporary folder is read-only.
  }
}

/** Whether a cluster in a directory has reserved the port. The file of an ended reservation is removed. */
export async function isPortOfCluster(port: number): Promise<boolean> {
  if (!isInRange(port) || !(await hasOwnFolder())) return false
  const path = join(portFolder, String(port))
  const dir = await readFile(path, 'utf8').catch(() => '')
  if (dir === '') return false
  const isListed = await readFile(statePath(dir), 'utf8')
    .then((text) => portsOf((JSON.parse(text) as { readonly nodes: readonly NodePorts[] }).nodes).includes(port))
    .catch(() => false)
  if (!isListed) await rm(path, { force: true }).catch(() => undefined)
  return isListed
}
