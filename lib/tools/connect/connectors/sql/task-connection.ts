/**
 * A task's connection to a database. A server allows only about a hundred connections for all of its clients, so the
 * tasks of a worker connect on demand, disconnect when they are idle, and wait for a free slot if there are many of
 * them.
 */
import type { Clock, Timer } from '../../../../common/deps.ts'
import type { DatabaseAddress } from './address.ts'
import { type Database, openDatabase } from './database.ts'

/** The maximum number of connections from this process to one server. */
export const maxConnections = 20
/** An idle connection is closed after this time, or as soon as another task is waiting for a connection slot. */
const idleMs = 5000

/** The connections of this process to one server. */
interface Server {
  open: number
  /** Callbacks of the tasks that are waiting to connect, oldest first. */
  readonly waiting: (() => void)[]
  readonly idle: Set<TaskConnection>
}

/** The servers that have open connections, keyed by host and port. */
const servers = new Map<string, Server>()

/** A connection that is opened whenever it is needed. */
export class TaskConnection {
  readonly #address: DatabaseAddress
  readonly #clock: Clock
  readonly #key: string
  #database: Promise<Database> | undefined
  /** The number of operations that are using the connection. */
  #users = 0
  #idleTimer: Timer | undefined

  constructor(address: DatabaseAddress, clock: Clock) {
    this.#address = address
    this.#clock = clock
    this.#key = `${address.kind} ${address.host} ${address.port}`
  }

  /** Runs `work`. Consecutive calls may get different connections. */
  async use<T>(work: (database: Database) => Promise<T>): Promise<T> {
    this.#leaveIdle()
    this.#users++
    const connecting = (this.#database ??= this.#connect())
    try {
      const database = await connecting.catch((error: unknown) => {
        if (this.#database === connecting) this.#database = undefined
        throw error
      })
      return await work(database)
    } finally {
      if (--this.#users === 0 && this.#database !== undefined) this.#becomeIdle()
    }
  }

  /** Closes the current connection, if there is one. Never throws. */
  async close(): Promise<void> {
    const connecting = this.#database
    this.#database = undefined
    this.#leaveIdle()
    const database = await connecting?.catch(() => undefined)
    if (database === undefined) return
    // Release the connection slot first, because closing can take a long time if the server does not respond.
    this.#endTurn()
    await database.close().catch(() => undefined)
  }

  /** SQLite is exempt from all limits, because it has no server, and an in-memory database would be lost. */
  get #hasServer(): boolean {
    return this.#address.kind !== 'sqlite'
  }

  async #connect(): Promise<Database> {
    if (this.#hasServer) await this.#beginTurn()
    return openDatabase(this.#address).catch((error: unknown) => {
      this.#endTurn()
      throw error
    })
  }

  async #beginTurn(): Promise<void> {
    const server = servers.get(this.#key) ?? { open: 0, waiting: [], idle: new Set<TaskConnection>() }
    servers.set(this.#key, server)
    if (server.open < maxConnections) return void server.open++
    const turn = new Promise<void>((resolve) => server.waiting.push(resolve))
    const [longestIdle] = server.idle
    void longestIdle?.close()
    await turn
  }

  #endTurn(): void {
    const server = servers.get(this.#key)
    const next = server?.waiting.shift()
    if (next !== undefined) next()
    else if (server !== undefined && --server.open === 0) servers.delete(this.#key)
  }

  #becomeIdle(): void {
    const server = servers.get(this.#key)
    if (server === undefined) return
    if (server.waiting.length > 0) return void this.close()
    server.idle.add(this)
    this.#idleTimer = this.#clock.after(idleMs, () => void this.close())
  }

  #leaveIdle(): void {
    this.#idleTimer?.cancel()
    servers.get(this.#key)?.idle.delete(this)
  }
}
