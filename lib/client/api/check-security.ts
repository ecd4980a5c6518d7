/** Checks the `ssl` and `sasl` options. A mistake in them must not silently result in a weaker connection. */
import { isObject, wrongArgument } from './check-arguments.ts'

const mechanisms: readonly unknown[] = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER']

/** Throws TypeError unless `ssl` is a boolean or valid TLS options. */
export function checkSsl(ssl: unknown): void {
  if (ssl === undefined || typeof ssl === 'boolean') return
  if (!isObject(ssl)) throw wrongArgument('ssl', 'true, false or an object', ssl)
  for (const name of ['ca', 'cert', 'key'])
    for (const pem of [ssl[name]].flat())
      if (typeof pem === 'string' && pem !== '' && !pem.includes('-----BEGIN '))
        throw new TypeError(`ssl.${name}: expected the contents of a PEM file. Read a file with readFileSync(path).`)
}

/** Throws TypeError unless `sasl` is undefined or valid SASL options. Messages never show credentials. */
export function checkSasl(sasl: unknown): void {
  if (sasl === undefined) return
  if (!isObject(sasl)) throw new TypeError('sasl: expected an object such as { mechanism, username, password }.')
  const { mechanism, token, extensions = {} } = sasl
  if (!mechanisms.includes(mechanism)) {
    const upperCase = typeof mechanism === 'string' ? mechanism.toUpperCase() : ''
    const fix = mechanisms.includes(upperCase) ? `Write "${upperCase}".` : ''
    throw wrongArgument('sasl.mechanism', mechanisms.join(', '), mechanism, fix)
  }
  if (mechanism !== 'OAUTHBEARER') {
    for (const name of ['username', 'password'])
      if (typeof sasl[name] !== 'string')
        throw new TypeError(`sasl.${name}: expected a string, not ${typeof sasl[name]}.`)
    return
  }
  if (typeof token !== 'function')
    throw new TypeError('sasl.token: expected a function that returns the token as a string, such as () => token.')
  if (!isObject(extensions)) throw new TypeError('sasl.extensions: expected an object with string values.')
  // These are the rules of RFC 7628, section 3.1.
  for (const [key, value] of Object.entries(extensions)) {
    if (!/^[A-Za-z]+$/.test(key) || key === 'auth')
      throw new TypeError(`sasl.extensions: "${key}" is not a valid name. Use only letters, and not the name "auth".`)
    if (typeof value !== 'string' || !/^[\x20-\x7e\t\r\n]+$/.test(value))
      throw new TypeError(`sasl.extensions.${key}: expected a non-empty string of printable ASCII characters.`)
  }
}
