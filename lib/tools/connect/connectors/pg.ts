/** Loads the `pg` library, and declares the parts of its API that connectors use. */
import { loadLibrary } from './library.ts'
import type { DatabaseAddress } from './sql/address.ts'
import { connectWithTls } from './sql/tls.ts'

/** The timeout for connecting to a database. */
export const connectTimeoutMs = 10_000
/**
 * The idle time before TCP keepalive probes start. With the system default, a dead server goes unnoticed for two hours.
 */
export const keepAliveMs = 10_000

/** The socket of a database driver. */
export interface DriverSocket {
  pause(): void
  resume(): void
  setTimeout(ms: number): void
  on(event: 'timeout', listener: () => void): void
  destroy(error?: Error): void
}

/** A connection to PostgreSQL. */
export interface PgClient {
  connect(): Promise<void>
  end(): Promise<void>
  on(event: 'error' | 'end', listener: (error: Error) => void): void
  query(options: {
    readonly text: string
    readonly values?: readonly unknown[]
    readonly rowMode?: 'array'
  }): Promise<{ readonly rows: readonly unknown[]; readonly rowCount: number | null }>
  /** The process id of the server's backend for this connection. */
  readonly processID: number
  readonly connection: {
    on(event: 'copyData', listener: (message: { readonly chunk: Buffer }) => void): void
    sendCopyFromChunk(chunk: Buffer): void
    readonly stream: DriverSocket
  }
}

/** A query that streams its rows instead of buffering them. It is passed to `PgClient.query`. */
export interface RowQuery {
  readonly text: string
  on(event: 'row', listener: (row: readonly (string | null)[]) => void): void
  on(event: 'end', listener: () => void): void
  on(event: 'error', listener: (error: Error) => void): void
}

interface Pg {
  readonly Client: new (options: object) => PgClient
  readonly Query: new (options: object) => RowQuery
  readonly types: { getTypeParser(typeId: number): (text: string) => unknown }
}

/** Imports `pg`. If it is missing, throws an error that says how to install it. */
export async function loadPg(): Promise<Pg> {
  return (await loadLibrary<{ readonly default: Pg }>('pg', 8)).default
}

/** Opens a connection with additional `pg` options. Errors from the library are propagated. */
export async function connectPostgres(address: DatabaseAddress, extraOptions: object): Promise<PgClient> {
  const { host, port, database, user, password } = address
  const { Client } = await loadPg()
  return connectWithTls(address.tls, async (tls) => {
    const client = new Client({
      host,
      port,
      database,
      user,
      password,
      // Without `host`, older versions of `pg` compare the certificate of an IP address with "localhost".
      ssl: tls && { ...tls, host, ...(!tls.verifyIdentity && { checkServerIdentity: () => undefined }) },
      application_name: 'samsa',
      connectionTimeoutMillis: address.connectTimeoutMs ?? connectTimeoutMs,
      keepAlive: true,
      keepAliveInitialDelayMillis: keepAliveMs,
      ...address.library,
      ...extraOptions,
    })
    client.on('error', () => undefined) // Pending queries fail with the same error.
    await client.connect().catch((error: unknown) => {
      client.connection.stream.destroy()
      throw error
    })
    return client
  })
}
