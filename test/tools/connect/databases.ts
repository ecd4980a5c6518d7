/**
 * Starts real database servers, if they are installed, with their data in a temporary folder. DATABASE_BIN selects a
 * folder with the binaries of another version of PostgreSQL, MariaDB or MySQL.
 */
import { execFileSync } from 'node:child_process'
import { chown, copyFile, mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { findFreePorts, freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { type Database, openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { type Child, runChild, startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

/** A server that listens on loopback. */
export interface DatabaseServer {
  readonly port: number
  /** The URL of the default database, with the superuser's credentials. */
  readonly url: string
  readonly dataDirectory: string
  /** Opens a connection, by default to the default database. The caller must close it. */
  connect(database?: string): Promise<Database>
  /** Kills the server with SIGKILL and restarts it. */
  crash(): Promise<void>
  stop(): Promise<void>
}

const ports = Number(process.env['DATABASE_PORTS'] ?? 0)
/**
 * If DATABASE_PORTS is set, ports are allocated from there. Each process gets ten ports out of the following thousand.
 */
let firstPort = ports === 0 ? 0 : ports + 10 * (process.pid % 100)

async function nextPort(): Promise<number> {
  const port = firstPort === 0 ? undefined : await findFreePorts(firstPort++, 1)
  return port ?? freePort()
}

/** Returns the user to run a server as, because database servers refuse to run as root. */
async function userFor(name: string): Promise<{ readonly uid?: number; readonly gid?: number }> {
  if (process.getuid?.() !== 0) return {}
  const { stdout } = await runChild('id', ['-u', name])
  return { uid: Number(stdout), gid: Number((await runChild('id', ['-g', name])).stdout) }
}

/** Returns the path of a binary in DATABASE_BIN, if it exists. */
function chosen(program: string): string | undefined {
  const path = join(process.env['DATABASE_BIN'] ?? '/none', program)
  return existsSync(path) ? path : undefined
}

/** Finds the folder of the PostgreSQL binaries, which Debian does not put on the PATH. */
function postgresPrograms(): string | undefined {
  if (chosen('initdb') !== undefined) return process.env['DATABASE_BIN']
  try {
    const [newest] = readdirSync('/usr/lib/postgresql').sort((a, b) => Number(b) - Number(a))
    return newest && join('/usr/lib/postgresql', newest, 'bin')
  } catch {
    return undefined
  }
}

const postgres = postgresPrograms()
/** The major version that `startPostgres` starts, such as 15, or 0 if PostgreSQL is not installed. */
export const postgresVersion =
  postgres === undefined
    ? 0
    : Number(/ (\d+)/.exec(execFileSync(join(postgres, 'postgres'), ['--version'], { encoding: 'utf8' }))?.[1])

/**
 * Starts PostgreSQL, as a replica if `primary` is given. Returns undefined if it is not installed. `keystore` is a PEM
 * file with a key and a self-signed certificate, which enables TLS and is also the CA for client certificates.
 */
export async function startPostgres(primary?: DatabaseServer, keystore?: string): Promise<DatabaseServer | undefined> {
  if (postgres === undefined) return undefined
  return startServer('postgres', keystore, (folder, port) => {
    const data = ['-D', join(folder, 'data')]
    const from = ['-h', '127.0.0.1', '-p', String(primary?.port), '-U', 'postgres', '-R', '-c', 'fast']
    return {
      create:
        primary === undefined
          ? [join(postgres, 'initdb'), ...data, '-U', 'postgres', '-A', 'trust', '-N', '-E', 'UTF8']
          : [join(postgres, 'pg_basebackup'), ...data, ...from],
      start: [
        ...[join(postgres, 'postgres'), ...data, '-p', String(port), '-h', '127.0.0.1', '-k', folder],
        ...['-c', 'wal_level=logical', '-c', 'fsync=off', '-c', 'wal_sender_timeout=4s'],
        ...['-c', 'max_replication_slots=64', '-c', 'max_wal_senders=64'],
        ...(keystore === undefined
          ? []
          : ['--ssl=on', ...['cert', 'key', 'ca'].map((name) => `--ssl_${name}_file=${folder}/tls.pem`)]),
      ],
      url: `jdbc:postgresql://127.0.0.1:${port}/postgres?user=postgres`,
    }
  })
}

/** Copies a replication slot to a PostgreSQL replica, as failover managers do so that the slot survives a promotion. */
export async function copySlot(name: string, primary: DatabaseServer, replica: DatabaseServer): Promise<void> {
  const source = join(primary.dataDirectory, 'pg_replslot', name)
  const target = join(replica.dataDirectory, 'pg_replslot', name)
  const { uid, gid } = await stat(source)
  await mkdir(target)
  await copyFile(join(source, 'state'), join(target, 'state'))
  for (const path of [target, join(target, 'state')]) await chown(path, uid, gid)
  // The server reads its slots only at startup.
  await replica.crash()
}

/** Starts MariaDB, or MySQL if DATABASE_BIN contains it. Returns undefined if neither is installed. */
export async function startMariadb(keystore?: string): Promise<DatabaseServer | undefined> {
  const mysqld = chosen('mariadbd') === undefined ? chosen('mysqld') : undefined
  const program = mysqld ?? chosen('mariadbd') ?? 'mariadbd'
  const isInstalled = await runChild(program, ['--version']).catch(() => undefined)
  if (isInstalled === undefined) return undefined
  return startServer('mysql', keystore, (folder, port) => {
    const data = `--datadir=${join(folder, 'data')}`
    const initialize = [program, '--no-defaults', data, '--initialize-insecure'].join(' ')
    const installer = chosen('mariadb-install-db') ?? 'mariadb-install-db'
    return {
      create:
        mysqld === undefined
          ? [installer, '--no-defaults', data, '--auth-root-authentication-method=normal']
          : [
              'sh',
              '-c',
              `echo "create database test character set utf8mb4;" >init && ${initialize} --init-file="$PWD/init"`,
            ],
      start: [
        ...[program, '--no-defaults', data, `--port=${port}`, '--bind-address=127.0.0.1'],
        `--socket=${join(folder, 'socket')}`,
        ...(mysqld === undefined ? [] : ['--mysqlx=off']),
        ...(keystore === undefined ? [] : ['cert', 'key', 'ca'].map((name) => `--ssl-${name}=${folder}/tls.pem`)),
      ],
      url: `jdbc:mariadb://127.0.0.1:${port}/test?user=root`,
    }
  })
}

async function startServer(
  user: string,
  keystore: string | undefined,
  commands: (
    folder: string,
    port: number,
  ) => { readonly create: readonly string[]; readonly start: readonly string[]; readonly url: string },
): Promise<DatabaseServer> {
  const folder = await temporaryFolder()
  const port = await nextPort()
  const { create, start, url } = commands(folder, port)
  const owner = await userFor(user)
  const keys = join(folder, 'tls.pem')
  await writeFile(keys, keystore === undefined ? '' : await readFile(keystore), { mode: 0o600 })
  for (const path of [folder, keys]) if (owner.uid !== undefined) await chown(path, owner.uid, owner.gid ?? owner.uid)
  // Use a private TMPDIR, because a starting server deletes other servers' temporary tables.
  const options = { ...owner, cwd: folder, env: { ...process.env, TMPDIR: folder } }
  const created = await runChild(create[0] ?? '', create.slice(1), options)
  if (created.code !== 0) throw new Error(`cannot initialize the database: ${created.stdout}${created.stderr}`)
  let child: Child | undefined
  const connect = (database?: string) => openDatabase({ ...parseAddress(url), ...(database && { database }) })
  const begin = (): Promise<void> =>
    until(`${start[0]} accepts connections`, async () => {
      // Retry startup, because after a crash the old child processes may still lock the data directory.
      if (child === undefined || child.ending() !== undefined)
        child = await startChild(start[0] ?? '', start.slice(1), { ...options, stdio: 'ignore' })
      const database = await connect().catch(() => undefined)
      await database?.close()
      return database !== undefined
    }).then(() => undefined)
  await begin()
  return {
    port,
    url,
    dataDirectory: join(folder, 'data'),
    connect,
    async crash() {
      child?.process.kill('SIGKILL')
      await child?.ended
      await begin()
    },
    async stop() {
      child?.process.kill('SIGKILL')
      await child?.ended
      await removeFolder(folder)
    },
  }
}
