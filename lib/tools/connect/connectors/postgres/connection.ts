/** Opens the connections of the PostgreSQL source, all with the same value formats. */
import { connectPostgres, loadPg, type PgClient } from '../pg.ts'
import { postgresTls, type TlsMode } from '../sql/tls.ts'
import { readJson } from './catalog.ts'
import type { Context } from './recorder.ts'
import { TypeCatalog } from './types.ts'
import type { ValueOptions } from './values.ts'

/**
 * Session options that make value formats independent of server settings, and turn row-level filtering into an error.
 * JIT compilation would add seconds to each catalog query.
 */
const session =
  '-c standard_conforming_strings=on -c timezone=UTC -c datestyle=ISO -c intervalstyle=iso_8601 -c extra_float_digits=3 -c bytea_output=hex -c row_security=off -c jit=off -c statement_timeout=0'
const arrayOfText = 1009

/** Opens a connection. The caller must close it. */
export async function connect(config: Context['config'], extraOptions: object = {}): Promise<PgClient> {
  const tls = {
    mode: config['database.sslmode'] as TlsMode,
    ca: config['database.sslrootcert'] || undefined,
    certificate: config['database.sslcert'] || undefined,
    key: config['database.sslkey'] || undefined,
    keyPassword: config['database.sslpassword'] ?? undefined,
  }
  const client = await connectPostgres(
    {
      kind: 'postgresql',
      host: config['database.hostname'],
      port: config['database.port'],
      database: config['database.dbname'],
      user: config['database.user'] ?? undefined,
      password: config['database.password'] ?? undefined,
      tls: postgresTls(tls, config['database.sslfactory'] ?? undefined),
    },
    { options: session, types: { getTypeParser: () => String }, ...extraOptions },
  )
  // Disable timeouts that are meant for applications, since they would abort every attempt at a long snapshot.
  const text =
    "set lc_monetary = 'C'; select set_config(name, '0', false) from pg_settings where name ~ '^(statement|lock|transaction|idle_.*session)_timeout$'"
  await client.query({ text }).catch((error: unknown) => {
    client.connection.stream.destroy()
    throw error
  })
  return client
}

/** Reads the database's types and the scale of `money`. */
export async function readValueOptions(client: PgClient, config: Context['config']): Promise<ValueOptions> {
  const types = new TypeCatalog()
  await types.read(client)
  // `money` is stored without a decimal point. Only the database's own locale determines its scale.
  await client.query({ text: 'reset lc_monetary' })
  const [money] = await readJson<{ readonly digits: number }>(client, 'select scale(0::money::numeric) as digits')
  await client.query({ text: "set lc_monetary = 'C'" })
  return {
    decimals: config['decimal.handling.mode'],
    times: config['time.precision.mode'],
    binaries: config['binary.handling.mode'],
    intervals: config['interval.handling.mode'],
    moneyDigits: config['money.fraction.digits'] ?? money?.digits ?? 2,
    types,
    parseArray: (await loadPg()).types.getTypeParser(arrayOfText),
  }
}
