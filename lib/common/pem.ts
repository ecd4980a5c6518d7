/** Normalizes keys and certificate chains in PEM format. */
import { createPrivateKey, X509Certificate } from 'node:crypto'

/** Restores the line breaks of PEM text, whose lines may be joined by spaces in a config file. */
export function normalizePem(text: string): string {
  return text.replace(
    /\s*(-----BEGIN [A-Z\d ]+-----)([^-]*)(-----END [A-Z\d ]+-----)\s*/g,
    (_, begin: string, body: string, end: string) => `\n${begin}\n${body.trim().replace(/\s+/g, '\n')}\n${end}\n`,
  )
}

/**
 * Returns the certificates of `chain` in the order that TLS requires: the certificate of `key`, then each issuer, and
 * finally all others. Throws if the key or a certificate cannot be read, or if no certificate belongs to the key.
 */
export function orderChain(chain: string, key: string, passphrase: string | undefined): string {
  const remaining = new Set(certificatesIn(chain))
  if (remaining.size === 0) throw new Error('the certificate chain contains no certificate')
  if (!key.includes('PRIVATE KEY-----')) throw new Error('the private key is missing')
  // Without a passphrase, OpenSSL would prompt for one on the terminal.
  const privateKey = createPrivateKey({ key, passphrase: passphrase ?? '' })
  let next = [...remaining].find((certificate) => certificate.checkPrivateKey(privateKey))
  if (next === undefined) {
    // Node.js returns no subject for a certificate that has only alternative names.
    const names = [...remaining].map(({ subject, subjectAltName }) => subject || subjectAltName || '')
    throw new Error(`the private key belongs to none of the certificates (${names.join('; ').replaceAll('\n', ',')})`)
  }
  const ordered: X509Certificate[] = []
  while (next !== undefined) {
    const current: X509Certificate = next
    ordered.push(current)
    remaining.delete(current)
    next = [...remaining].find((issuer) => current.checkIssued(issuer))
  }
  return [...ordered, ...remaining].join('')
}

/** Parses the certificates in PEM text. Throws if one of them cannot be read. */
export function certificatesIn(text: string): X509Certificate[] {
  const blocks = text.match(/-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]*-----END \1-----/g) ?? []
  return blocks.map((block) => new X509Certificate(block))
}

/** Returns the subject of a certificate. Node.js returns undefined for one that has only alternative names. */
export function subjectOf({ subject = '' }: Partial<X509Certificate>): string {
  return subject
}
