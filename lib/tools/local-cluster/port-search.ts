/** Finds free ports on this machine, and the owners of ports in use. */
import { createServer } from 'node:net'
import { exit, Failure } from '../common/failure.ts'
import { ownerOfPort } from '../../platform/port-owner.ts'
import { deniedPortReason, isServedByWildcard } from '../../platform/ports.ts'
import { dirFlag } from './cluster-files.ts'
import { readState } from './cluster-state.ts'
import { runningNodes } from './processes.ts'
import { highestFree, isPortOfCluster, lowestFree, reserve } from './port-reservations.ts'

/** The address on which all nodes started by `samsa up` listen. */
export const host = '127.0.0.1'
/** Kafka's default port. */
export const defaultPort = 9092
/** Preferred offset from a node's client port to its peer port. */
export const peerPortDistance = 1000
/** Preferred offset from a node's client port to its HTTP port. */
export const httpPortDistance = 500
const highestPort = 65_535

/** Tries to listen on a port, 0 for any free one. Returns the port, or the system's error code. */
export async function tryListen(port: number, address = host): Promise<number | string> {
  const bound = await tryBind(port, address)
  return typeof bound === 'number' && (await isServedByWildcard(address, port)) ? 'EADDRINUSE' : bound
}

function tryBind(port: number, address: string): Promise<number | string> {
  return new Promise((done) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => done(error.code ?? error.message))
    server.listen({ host: address, port, exclusive: true }, () => {
      const bound = server.address()
      server.close(() => done(typeof bound === 'object' && bound !== null ? bound.port : port))
    })
  })
}

/**
 * The search advances through the range with the wall clock, which all processes share. It therefore rarely meets
 * the reservations of earlier searches.
 */
const msPerPort = 20
let nextStep = 0

/** Reserves a port, and returns whether it is free. */
async function claim(port: number): Promise<boolean> {
  return (await reserve(port)) && !(await isPortOfCluster(port)) && typeof (await tryListen(port)) === 'number'
}

/** Returns a free port that no concurrent search returns. Other programs can still take it. */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < 1000; attempt++) {
    const step = Math.max(nextStep, Math.floor(Date.now() / msPerPort))
    nextStep = step + 1
    const port = lowestFree + (step % (highestFree + 1 - lowestFree))
    if (await claim(port)) return port
  }
  const port = await tryListen(0)
  if (typeof port === 'number') return port
  throw new Failure(exit.failed, `cannot listen on ${host}: ${port}.`)
}

/** Finds free ports, and never returns the same port twice. */
export class PortSearch {
  readonly #taken = new Set<number>()

  get taken(): readonly number[] {
    return [...this.#taken]
  }

  /** Takes `port`, or any free port if it is 0. If the port is in use, throws a Failure that identifies its owner. */
  async take(port: number, nodeId: number, what: 'client' | 'peer'): Promise<number> {
    if (port === 0) return this.#any()
    const got = this.#taken.has(port) ? 'EADDRINUSE' : await tryListen(port)
    if (typeof got === 'number') return this.#keep(got)
    throw await this.#portFailure(port, nodeId, what, got)
  }

  /** Takes a node's previous port, or else a port near it. The search that chose the port may still reserve it. */
  async takeAgain(port: number): Promise<number> {
    const isFree = !this.#taken.has(port) && typeof (await tryListen(port)) === 'number'
    return isFree ? this.#keep(port) : this.takeNear(port)
  }

  /** Takes the first free and unreserved port at or after `preferred`, or any free port if it is 0. */
  async takeNear(preferred: number): Promise<number> {
    if (preferred === 0 || preferred > highestPort) return this.#any()
    // A cluster near the end of the range must stay within it, because higher ports cannot be reserved.
    const last = preferred <= highestFree + peerPortDistance ? highestFree : highestPort
    for (let port = preferred; port <= Math.min(preferred + 200, last); port++) {
      if (!this.#taken.has(port) && (await claim(port))) return this.#add(port)
    }
    return this.#any()
  }

  async #any(): Promise<number> {
    let port = await freePort()
    while (this.#taken.has(port)) port = await freePort()
    return this.#add(port)
  }

  /** Takes a port even if it is reserved already, because the caller's own search may have returned it. */
  async #keep(port: number): Promise<number> {
    await reserve(port)
    return this.#add(port)
  }

  #add(port: number): number {
    this.#taken.add(port)
    return port
  }

  async #portFailure(port: number, nodeId: number, what: 'client' | 'peer', code: string): Promise<Failure> {
    const subject = `${what} port ${port} of node ${nodeId}`
    if (code !== 'EADDRINUSE')
      return new Failure(exit.failed, `cannot listen on ${subject}: ${code === 'EACCES' ? deniedPortReason : code}.`, {
        advice: 'Choose another port with --port.',
      })
    const [owner, dir] = await Promise.all([ownerOfPort(port), clusterOnPort(port)])
    if (dir !== undefined)
      return new Failure(exit.conflict, `${subject} is in use by the Samsa cluster in ${dir}.`, {
        advice: `Stop it with "samsa down${dirFlag(dir)}".`,
        detail: code,
      })
    const by = owner === undefined ? 'another program' : `pid ${owner.pid} (${owner.command})`
    const note = port === defaultPort ? " It is Kafka's default port: Kafka may be running." : ''
    return new Failure(exit.conflict, `${subject} is in use by ${by}.${note}`, { detail: code })
  }
}

/** Returns the directory of the local cluster whose running node listens on a port, or undefined if there is none. */
export async function clusterOnPort(port: number): Promise<string | undefined> {
  const owner = await ownerOfPort(port)
  if (owner !== undefined) return (await runningNodes(({ pid }) => pid === owner.pid))[0]?.dir
  for (const { id, dir, folder } of await runningNodes()) {
    const node = (await readState(folder).catch(() => undefined))?.nodes.find((candidate) => candidate.id === id)
    if (node !== undefined && [node.port, node.peerPort, node.httpPort].includes(port)) return dir
  }
  return undefined
}

/** Reserves `count` consecutive free ports, searching in steps of ten. Returns the first port, if it finds any. */
export async function findFreePorts(from: number, count: number): Promise<number | undefined> {
  for (let first = from; first + count - 1 <= highestPort; first += 10) {
    const all = await Promise.all(Array.from({ length: count }, (_, index) => claim(first + index)))
    if (all.every(Boolean)) return first
  }
  return undefined
}
