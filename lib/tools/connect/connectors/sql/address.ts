/**
 * Parses database URLs in JDBC or native form, such as `jdbc:postgresql://host:5432/shop?user=me` or `postgres://…`.
 */
import { type DriverOptions, mysqlOptions, postgresOptions, sqliteOptions } from './driver-options.ts'
import { UrlParameters } from './parameters.ts'

/** The kinds of databases that the SQL sink writes to. */
export type DatabaseKind = 'postgresql' | 'mysql' | 'sqlite'

/** The location of a database, the credentials for it, and the options of the connection. */
export interface DatabaseAddress extends DriverOptions {
  readonly kind: DatabaseKind
  readonly host: string
  readonly port: number | undefined
  /** The database name, or the file path for SQLite. */
  readonly database: string
  readonly user: string | undefined
  readonly password: string | undefined
}

/** Connection settings from outside the URL. */
export interface SeparateSettings {
  /** `user` and `password` override the credentials in the URL. */
  readonly user?: string | undefined
  readonly password?: string | undefined
  /** Parameters that apply unless the URL has them too. */
  readonly parameters?: readonly (readonly [name: string, value: string])[]
}

/** Parses a URL. Throws for an unsupported database, and for a parameter that cannot be honoured. */
export function parseAddress(url: string, separate: SeparateSettings = {}): DatabaseAddress {
  const [, jdbc, scheme = '', rest = '', query = ''] = /^(jdbc:)?(\w+):([^?]*)(?:\?(.*))?$/s.exec(url) ?? []
  const parameters = new UrlParameters([...(separate.parameters ?? []), ...new URLSearchParams(query)])
  const [user, password] = [parameters.text('user'), parameters.text('password')]
  let address: DatabaseAddress
  if (scheme === 'sqlite')
    address = {
      kind: 'sqlite',
      host: '',
      port: undefined,
      database: rest,
      user,
      password,
      ...sqliteOptions(parameters),
    }
  else if (scheme === 'postgresql' || scheme === 'postgres') {
    const options = postgresOptions(parameters, jdbc === undefined ? 'native' : 'jdbc')
    address = { kind: 'postgresql', ...parseLocation(url, rest), ...options }
  } else if (scheme === 'mysql' || scheme === 'mariadb') {
    const location = parseLocation(url, rest)
    address = { kind: 'mysql', ...location, ...mysqlOptions(parameters, scheme, location.host) }
  } else throw invalidUrl(url)
  parameters.rejectOthers()
  return {
    ...address,
    user: separate.user ?? user ?? address.user,
    password: separate.password ?? password ?? address.password,
  }
}

/** Parses the part of a URL between its scheme and its parameters. */
function parseLocation(url: string, rest: string): Omit<DatabaseAddress, 'kind' | keyof DriverOptions> {
  if (/^(\w+:)?\/\/([^/]*@)?[^/@]*,[^/@]*(\/|$)/.test(rest))
    throw new Error('A database URL with several hosts is not supported. Use an address that leads to the primary.')
  // A scheme such as "http" would drop its default port, and "#" does not start a fragment in a database URL.
  const text = `database:${rest.replaceAll('#', '%23')}`
  if (!rest.startsWith('//') || !URL.canParse(text)) throw invalidUrl(url)
  const { hostname, port, pathname, username, password } = new URL(text)
  const part = (encoded: string): string | undefined => (encoded === '' ? undefined : decodeURIComponent(encoded))
  return {
    host: hostname.replace(/^\[|\]$/g, '') || 'localhost',
    port: port === '' ? undefined : Number(port),
    database: part(pathname.slice(1)) ?? '',
    user: part(username),
    password: part(password),
  }
}

function invalidUrl(url: string): Error {
  return new Error(
    `Expected a database URL such as jdbc:postgresql://localhost:5432/shop, jdbc:mysql://localhost:3306/shop or jdbc:sqlite:shop.db, not "${/^[\w:]*/.exec(url)?.[0]}…".`,
  )
}
