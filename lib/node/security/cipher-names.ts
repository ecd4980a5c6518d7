/** Translates the IANA names of cipher suites, which Kafka uses. OpenSSL accepts them only for TLS 1.3. */

/** Returns OpenSSL's name for a cipher suite of TLS 1.2, and any other name unchanged. */
export function opensslCipherName(name: string): string {
  const [, exchange, cipher] = /^TLS_(\w+)_WITH_(\w+)$/.exec(name) ?? []
  if (exchange === undefined || cipher === undefined) return name
  const short = cipher.replace(/^AES_/, 'AES').replace('_CBC', '').replace('POLY1305_SHA256', 'POLY1305')
  return (exchange === 'RSA' ? short : `${exchange}_${short}`).replaceAll('_', '-')
}
