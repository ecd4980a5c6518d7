/** Interprets URL parameters as the JDBC drivers of PostgreSQL, MySQL, MariaDB and SQLite do. */
import type { UrlParameters } from './parameters.ts'
import { postgresTls, tlsFactories, type TlsMode, tlsModes, type TlsSettings } from './tls.ts'

/** The connection options that a URL can set. */
export interface DriverOptions {
  readonly tls: TlsSettings
  /** The timeout for connecting. 0 means no timeout. */
  readonly connectTimeoutMs?: number | undefined
  /** How long the server may stay silent during a statement. 0 means no timeout. */
  readonly socketTimeoutMs?: number | undefined
  /** Statements to run on each new connection. */
  readonly setup?: readonly string[]
  /** Additional options for the Node.js driver. */
  readonly library?: Readonly<Record<string, unknown>>
}

const words = (text: string): readonly string[] => text.trim().split(/\s+/)

/** Parameters that only tune the Java driver's caches, batching, logging or reading of results. */
const javaTuning = {
  postgresql: words(`
    adaptiveFetch assumeMinServerVersion autosave binaryTransfer cleanupSavepoints defaultRowFetchSize hostRecheckSeconds
    loadBalanceHosts loggerFile loggerLevel logUnclosedConnections preferQueryMode preparedStatementCacheQueries
    preparedStatementCacheSizeMiB prepareThreshold receiveBufferSize reWriteBatchedInserts sendBufferSize stringtype
    tcpKeepAlive tcpNoDelay`),
  mysql: words(`
    allowMultiQueries alwaysSendSetIsolation autoReconnect cacheCallableStmts cachePrepStmts cacheResultSetMetadata
    cacheServerConfiguration defaultFetchSize elideSetAutoCommits failOverReadOnly maintainTimeStats maxReconnects
    nullCatalogMeansCurrent nullDatabaseMeansCurrent permitMysqlScheme prepStmtCacheSize prepStmtCacheSqlLimit
    rewriteBatchedStatements tcpKeepAlive tcpNoDelay tinyInt1isBit transformedBitIsBoolean useBulkStmts useCursorFetch
    useInformationSchema useJDBCCompliantTimezoneShift useLegacyDatetimeCode useLocalSessionState useServerPrepStmts
    useUnicode yearIsDateType zeroDateTimeBehavior`),
}

const utc = ['UTC', 'GMT', 'Z', 'Etc/UTC', '+00:00']
const utf8 = ['UTF-8', 'utf8', 'utf8mb4']
const toMs = (seconds: number | undefined): number | undefined => seconds && seconds * 1000

/** Throws if session settings select a time zone, because the sink writes all times in UTC. */
function requireUtc(name: string, settings: string | undefined): void {
  const [, zone = 'UTC'] = /time_?zone\s*=\s*['"]?([^\s'",;]+)/i.exec(settings ?? '') ?? []
  if (!utc.some((allowed) => allowed.toLowerCase() === zone.toLowerCase()))
    throw new Error(`The connection parameter "${name}" sets the time zone ${zone}, but only UTC is supported.`)
}

/** Reads the parameters of a PostgreSQL URL. A native URL follows libpq where that differs from the JDBC driver. */
export function postgresOptions(parameters: UrlParameters, form: 'jdbc' | 'native'): DriverOptions {
  parameters.accept(javaTuning.postgresql)
  parameters.oneOf(utf8, 'client_encoding', 'charSet', 'characterEncoding')
  parameters.oneOf(['false'], 'readOnly')
  parameters.oneOf(['disable', 'allow'], 'gssEncMode')
  // Accept these values, because with a single host they only reject a read-only server, as the sink does anyway.
  parameters.oneOf(['any', 'primary', 'master', 'preferPrimary'], 'targetServerType')
  parameters.oneOf(['any', 'primary', 'read-write'], 'target_session_attrs')
  const ca = parameters.text('sslrootcert')
  const implied = parameters.flag('ssl') === true ? 'verify-full' : 'prefer'
  const mode = parameters.oneOf(tlsModes, 'sslmode') ?? implied
  const tls: TlsSettings = {
    mode: form === 'native' && mode === 'require' && ca !== undefined ? 'verify-ca' : mode,
    ca,
    certificate: parameters.text('sslcert'),
    key: parameters.text('sslkey'),
    keyPassword: parameters.text('sslpassword'),
  }
  const [given, schema] = [parameters.text('options'), parameters.text('currentSchema')]
  requireUtc('options', given)
  // The search path is a startup option, because a connection pooler could silently lose the effect of a SET statement.
  const options = [given, schema && `-c search_path=${schema.replace(/[\s\\]/g, '\\$&')}`].filter(Boolean).join(' ')
  const name = parameters.text('ApplicationName', 'application_name')
  const binding = parameters.oneOf(['disable', 'prefer'], 'channelBinding', 'channel_binding')
  return {
    tls: postgresTls(tls, parameters.oneOf(tlsFactories, 'sslfactory')),
    connectTimeoutMs: toMs(parameters.count('loginTimeout', 'connectTimeout', 'connect_timeout')),
    socketTimeoutMs: toMs(parameters.count('socketTimeout')),
    library: {
      ...(options !== '' && { options }),
      ...(name !== undefined && { application_name: name }),
      ...(binding === 'prefer' && { enableChannelBinding: true }),
    },
  }
}

/** The values of `sslMode` in MySQL Connector/J and in MariaDB Connector/J. */
const mysqlModes: Readonly<Record<string, TlsMode>> = {
  DISABLED: 'disable',
  PREFERRED: 'prefer',
  REQUIRED: 'require',
  VERIFY_CA: 'verify-ca',
  VERIFY_IDENTITY: 'verify-full',
  disable: 'disable',
  trust: 'require',
  'verify-ca': 'verify-ca',
  'verify-full': 'verify-full',
}

/** Returns the mode that the deprecated parameters select. The two drivers interpret `useSSL` differently. */
function legacyMode(parameters: UrlParameters, driver: 'mysql' | 'mariadb'): TlsMode {
  const [uses, requires, verifies, trusts, ignoresName] = [
    parameters.flag('useSSL', 'ssl'),
    parameters.flag('requireSSL'),
    parameters.flag('verifyServerCertificate'),
    parameters.flag('trustServerCertificate'),
    parameters.flag('disableSslHostnameVerification'),
  ]
  if (uses === false) return 'disable'
  if (driver === 'mariadb' && uses === true)
    return trusts === true ? 'require' : ignoresName === true ? 'verify-ca' : 'verify-full'
  if (verifies === true) return 'verify-ca'
  if (uses === true || requires === true) return 'require'
  return driver === 'mysql' ? 'prefer' : 'disable'
}

/** Reads the parameters of a MySQL or MariaDB URL. */
export function mysqlOptions(parameters: UrlParameters, driver: 'mysql' | 'mariadb', host: string): DriverOptions {
  parameters.accept(javaTuning.mysql)
  parameters.oneOf(utf8, 'characterEncoding', 'characterSetResults', 'charset')
  parameters.oneOf(utc, 'connectionTimeZone', 'serverTimezone', 'timezone')
  parameters.oneOf(['false'], 'createDatabaseIfNotExist')
  for (const name of ['trustCertificateKeyStoreUrl', 'trustStore'])
    if (parameters.text(name) !== undefined)
      throw new Error(
        `The connection parameter "${name}" is not supported. Export the CA certificate as a PEM file, and set "serverSslCert" to its path.`,
      )
  const legacy = legacyMode(parameters, driver)
  const variables = parameters.text('sessionVariables')
  requireUtc('sessionVariables', variables)
  // Assignments may also be separated by semicolons.
  const assignments = variables
    ?.replace(/('[^']*'|"[^"]*")|;/g, (_, quoted?: string) => quoted ?? ',')
    .replace(/,$/, '')
  const initial = parameters.text('initSql')
  const isLocal = /^(localhost|127(\.\d+){3}|::1)$/.test(host)
  return {
    tls: {
      mode: parameters.choice(mysqlModes, 'sslMode', 'ssl-mode') ?? legacy,
      ca: parameters.text('serverSslCert', 'sslrootcert', 'ssl-ca'),
      certificate: parameters.text('sslcert', 'ssl-cert'),
      key: parameters.text('sslkey', 'ssl-key'),
      keyPassword: parameters.text('sslpassword'),
    },
    connectTimeoutMs: parameters.count('connectTimeout'),
    socketTimeoutMs: parameters.count('socketTimeout'),
    setup: [assignments ? `set ${assignments}` : '', initial ?? ''].filter(Boolean),
    library: {
      // Without TLS, a man in the middle could send its own public key, and then read the password.
      allowPublicKeyRetrieval: parameters.flag('allowPublicKeyRetrieval') ?? isLocal,
      compress: parameters.flag('useCompression') ?? false,
    },
  }
}

/** Reads the parameters of a SQLite URL, which are pragmas. */
export function sqliteOptions(parameters: UrlParameters): DriverOptions {
  const pragmas = {
    journal_mode: parameters.oneOf(['delete', 'truncate', 'persist', 'memory', 'wal'], 'journal_mode') ?? 'wal',
    busy_timeout: parameters.count('busy_timeout') ?? 5000,
    synchronous: parameters.oneOf(['off', 'normal', 'full', 'extra'], 'synchronous'),
    foreign_keys: parameters.oneOf(['true', 'false', 'on', 'off', '1', '0'], 'foreign_keys'),
  }
  const setup = Object.entries(pragmas).flatMap(([name, value]) =>
    value === undefined ? [] : `pragma ${name} = ${value}`,
  )
  return { tls: { mode: 'disable' }, setup }
}
