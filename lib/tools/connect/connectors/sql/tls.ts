/** TLS for database connections, with the modes that PostgreSQL defines. MySQL's and MariaDB's modes map onto them. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { SecureContextOptions } from 'node:tls'
import { messageOf } from '../../../../common/errors.ts'
import { normalizePem, orderChain } from '../../../../common/pem.ts'
import { ConfigError } from '../../types.ts'

/** The modes, from the weakest to the strongest. */
export const tlsModes = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const

/** A value of PostgreSQL's `sslmode`. */
export type TlsMode = (typeof tlsModes)[number]

/** The TLS settings of a connection. Files are read for each connection, so that renewed certificates take effect. */
export interface TlsSettings {
  readonly mode: TlsMode
  /** The path or the PEM text of the trusted CA certificates. By default, the CAs that Node.js trusts are used. */
  readonly ca?: string | undefined
  /** The path of the client certificate. */
  readonly certificate?: string | undefined
  /** The path of the client's private key, as PEM or PKCS#8, or of a PKCS#12 file with the key and the certificate. */
  readonly key?: string | undefined
  readonly keyPassword?: string | undefined
}

/** The TLS options for one connection attempt. */
export interface TlsOptions extends SecureContextOptions {
  readonly rejectUnauthorized: boolean
  /** Whether the certificate must match the host name. */
  readonly verifyIdentity: boolean
}

/** The values of `sslfactory` that are supported. Any other class would be the user's own Java code. */
export const tlsFactories = [
  'org.postgresql.ssl.LibPQFactory',
  'org.postgresql.ssl.DefaultJavaSSLFactory',
  'org.postgresql.ssl.NonValidatingFactory',
] as const

/** Applies the rules of PostgreSQL's JDBC driver for `sslfactory`, and for a missing `sslrootcert`. */
export function postgresTls(settings: TlsSettings, factory: string | undefined): TlsSettings {
  const { mode } = settings
  if (mode === 'disable') return settings
  if (factory?.endsWith('.NonValidatingFactory') === true)
    return { ...settings, mode: mode.startsWith('verify') ? 'require' : mode }
  if (factory?.endsWith('.DefaultJavaSSLFactory') === true || settings.ca === 'system')
    return { ...settings, mode: 'verify-full', ca: undefined }
  if (!mode.startsWith('verify') || settings.ca !== undefined) return settings
  const standardCa = join(homedir(), '.postgresql', 'root.crt')
  // Anyone can get a certificate from a public CA, so such a certificate proves nothing unless its name is checked.
  return existsSync(standardCa) ? { ...settings, ca: standardCa } : { ...settings, mode: 'verify-full' }
}

/**
 * Connects as the mode requires. `connect` makes one attempt, without TLS if its argument is false. With `prefer` and
 * `allow`, the other kind of connection is tried if the server does not offer the first kind or does not admit it.
 */
export async function connectWithTls<T>(
  settings: TlsSettings,
  connect: (tls: TlsOptions | false) => Promise<T>,
): Promise<T> {
  const { mode } = settings
  if (mode === 'disable') return connect(false)
  const options = tlsOptions(settings)
  const [first, second] = mode === 'allow' ? ([false, options] as const) : ([options, false] as const)
  try {
    return await connect(first)
  } catch (error) {
    if ((mode !== 'allow' && mode !== 'prefer') || !(lacksTls(error) || isNotAdmitted(error))) throw error
    return connect(second).catch((next: unknown) => {
      throw lacksTls(next) || (isNotAdmitted(next) && !lacksTls(error)) ? error : next
    })
  }
}

const lacksTls = (error: unknown): boolean => /server does not support (SSL|secure) connection/i.test(messageOf(error))

/** Whether PostgreSQL's `pg_hba.conf` rejects the connection. A wrong password has another code. */
const isNotAdmitted = (error: unknown): boolean => (error as { readonly code?: unknown }).code === '28000'

function tlsOptions({ mode, ca, ...client }: TlsSettings): TlsOptions {
  const rejectUnauthorized = mode.startsWith('verify')
  try {
    return {
      rejectUnauthorized,
      verifyIdentity: mode === 'verify-full',
      ...(rejectUnauthorized && ca !== undefined && { ca: isPem(ca) ? normalizePem(ca) : readCertificates(ca) }),
      ...clientKeys(client),
    }
  } catch (error) {
    throw new ConfigError(`A certificate or key for the database connection cannot be used: ${messageOf(error)}`)
  }
}

function clientKeys({ certificate, key: path, keyPassword }: Omit<TlsSettings, 'mode'>): SecureContextOptions {
  if (path === undefined && certificate === undefined) return {}
  if (path === undefined) throw new Error('the client certificate has no key; set "sslkey"')
  const bytes = readFileSync(path)
  const passphrase = keyPassword ?? ''
  if (/\.(p12|pfx)$/i.test(path)) return { pfx: bytes, passphrase }
  const format = isPem(bytes) ? 'pem' : 'der'
  const parsed = createPrivateKey({ key: bytes, format, type: 'pkcs8', passphrase })
  const key = parsed.export({ type: 'pkcs8', format: 'pem' }).toString()
  if (certificate === undefined && !bytes.includes('CERTIFICATE-----'))
    throw new Error('the client key has no certificate; set "sslcert"')
  return { key, cert: orderChain(readCertificates(certificate ?? path), key, undefined) }
}

/** Reads certificates in PEM or DER format, and returns them as PEM. */
function readCertificates(path: string): string {
  const bytes = readFileSync(path)
  return isPem(bytes) ? bytes.toString() : new X509Certificate(bytes).toString()
}

const isPem = (content: string | Buffer): boolean => content.includes('-----BEGIN ')
