/**
 * Parses database URLs in JDBC or native form, such as `jdbc:postgresql://host:5432/shop?user=me` or `postgres://…`.
 */
import { readFileSync } from 'node:fs'

/** The kinds of databases that the SQL sink writes to. */
export type DatabaseKind = 'postgresql' | 'mysql' | 'sqlite'

/** The location of a database and the credentials for it. */
export interface DatabaseAddress {
  readonly kind: DatabaseKind
  readonly host: string
  readonly port: number | undefined
  /** The database name, or the file path for SQLite. */
  readonly database: string
  readonly user: string | undefined
  readonly password: string | undefined
  /** Whether to fetch a MySQL server's public key without TLS. A man in the middle could then read the password. */
  readonly allowPublicKeyRetrieval?: boolean
  /** The TLS options, or undefined for a plaintext connection. */
  readonly ssl: { readonly rejectUnauthorized: boolean; readonly ca?: string } | undefined
}

const kinds: Readonly<Record<string, DatabaseKind>> = {
  postgresql: 'postgresql',
  postgres: 'postgresql',
  mysql: 'mysql',
  mariadb: 'mysql',
  sqlite: 'sqlite',
}

/** Parses a URL. `user` and `password` override the credentials in the URL. Throws for an unsupported database. */
export function parseAddress(url: string, user?: string, password?: string): DatabaseAddress {
  const [, scheme = '', rest = ''] = /^(?:jdbc:)?(\w+):(.*)$/.exec(url) ?? []
  const kind = kinds[scheme]
  const location = rest.startsWith('//') && URL.canParse(`http:${rest}`) ? new URL(`http:${rest}`) : undefined
  if (kind === 'sqlite')
    return { kind, host: '', port: undefined, database: rest, user: undefined, password: undefined, ssl: undefined }
  if (kind === undefined || location === undefined)
    throw new Error(
      `Expected a database URL such as jdbc:postgresql://localhost:5432/shop, jdbc:mysql://localhost:3306/shop or jdbc:sqlite:shop.db, not "${/^[\w:]*/.exec(url)?.[0]}…".`,
    )
  const option = (name: string): string | undefined => location.searchParams.get(name) ?? undefined
  const part = (text: string): string | undefined => (text === '' ? undefined : decodeURIComponent(text))
  return {
    kind,
    host: location.hostname.replace(/^\[|\]$/g, ''),
    port: location.port === '' ? undefined : Number(location.port),
    database: part(location.pathname.slice(1)) ?? '',
    user: user ?? option('user') ?? part(location.username),
    password: password ?? option('password') ?? part(location.password),
    ...(kind === 'mysql' && {
      allowPublicKeyRetrieval:
        option('allowPublicKeyRetrieval') === 'true' || /^(localhost|127\..*|\[::1\])$/.test(location.hostname),
    }),
    ssl: parseTlsOptions((option('sslmode') ?? option('sslMode') ?? '').toLowerCase().replace('-', '_'), option),
  }
}

/** Reads the TLS options, for which the PostgreSQL and MySQL drivers use different names. */
function parseTlsOptions(mode: string, option: (name: string) => string | undefined): DatabaseAddress['ssl'] {
  const isOn = option('ssl') === 'true' || option('useSSL') === 'true' || option('requireSSL') === 'true'
  if (!isOn && !/^(require|verify)/.test(mode)) return undefined
  const isVerified = mode.startsWith('verify') || option('verifyServerCertificate') === 'true'
  const ca = option('sslrootcert') ?? option('serverSslCert')
  return { rejectUnauthorized: isVerified, ...(ca === undefined ? {} : { ca: readFileSync(ca, 'utf8') }) }
}
