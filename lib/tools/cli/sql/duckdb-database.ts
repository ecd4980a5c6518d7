/** Opens a DuckDB database that cannot access files or the network, and converts its values. */
import { mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRequire } from 'node:module'
import type * as DuckDb from '@duckdb/node-api'
import { ExactNumber } from '../../../values/numbers.ts'
import { dateOf, timeAt } from '../../../values/times.ts'
import type { Value } from '../../../values/value.ts'
import { exit, Failure, systemCode } from '../../common/failure.ts'

/** The module `@duckdb/node-api`. */
export type DuckDbLibrary = typeof DuckDb

const packageName = '@duckdb/node-api'
const packageVersion = '2.0.0-r.1'

/** The environment variable that overrides DuckDB's memory limit. */
export const memoryVariable = 'SAMSA_DUCKDB_MEMORY'

/** Loads DuckDB from Samsa's installation, or else from the current project. Throws Failure. */
export function loadDuckDb(): DuckDbLibrary {
  for (const parent of [import.meta.url, join(process.cwd(), 'package.json')])
    try {
      return createRequire(parent)(packageName) as DuckDbLibrary
    } catch (error) {
      if (systemCode(error) !== 'MODULE_NOT_FOUND') throw error
    }
  throw new Failure(exit.failed, `--duckdb needs the package ${packageName}, which is not installed.`, {
    advice: `Run "npm install ${packageName}@${packageVersion}" in this folder, or with --global if Samsa is installed globally.`,
  })
}

/** Runs `work` on a new database, and then deletes the data that has spilled to disk. */
export async function withDatabase(
  library: DuckDbLibrary,
  signal: AbortSignal,
  work: (connection: DuckDb.DuckDBConnection) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-sql-'))
  const remove = (): void => rmSync(folder, { recursive: true, force: true })
  // The command exits immediately when its output is closed, as with `| head`.
  process.once('exit', remove)
  const instance = await library.DuckDBInstance.create(':memory:', {
    autoinstall_known_extensions: 'false',
    autoload_known_extensions: 'false',
    allow_community_extensions: 'false',
    // Each thread needs its own share of the memory.
    threads: String(Math.min(2, availableParallelism())),
    temp_directory: folder,
    preserve_insertion_order: 'false',
  })
  const connection = await instance.connect()
  const interrupt = (): void => connection.interrupt()
  signal.addEventListener('abort', interrupt)
  try {
    await connection.run(`set memory_limit = ${library.quotedString(process.env[memoryVariable] || '350MB')}`)
    await connection.run(`set TimeZone = 'UTC'; set enable_external_access = false; set lock_configuration = true`)
    await work(connection)
  } finally {
    signal.removeEventListener('abort', interrupt)
    connection.closeSync()
    instance.closeSync()
    process.off('exit', remove)
    remove()
  }
}

/** Converts a value of DuckDB, so that both engines print it in the same way. */
export function fromDuckDb(library: DuckDbLibrary, value: DuckDb.DuckDBValue): Value {
  if (typeof value === 'bigint') return new ExactNumber({ unscaled: value, scale: 0 })
  if (typeof value !== 'object' || value === null) return value
  const inner = (member: DuckDb.DuckDBValue): Value => fromDuckDb(library, member)
  if (value instanceof library.DuckDBDecimalValue) return new ExactNumber({ unscaled: value.value, scale: value.scale })
  if (value instanceof library.DuckDBDateValue) return dateOf(value.days * 86_400_000) ?? String(value)
  if (value instanceof library.DuckDBTimestampValue || value instanceof library.DuckDBTimestampTZValue) {
    const micros = ((value.micros % 1000n) + 1000n) % 1000n
    return timeAt(Number((value.micros - micros) / 1000n), Number(micros) * 1000) ?? String(value)
  }
  if (value instanceof library.DuckDBListValue || value instanceof library.DuckDBArrayValue)
    return value.items.map(inner)
  if (value instanceof library.DuckDBStructValue)
    return Object.fromEntries(Object.entries(value.entries).map(([name, member]) => [name, inner(member)]))
  if (value instanceof library.DuckDBMapValue)
    return Object.fromEntries(value.entries.map((entry) => [String(entry.key), inner(entry.value)]))
  return String(value)
}
