/** Reads PKCS#12 and JKS stores, and returns their contents as the client properties for inline PEM. */
import { X509Certificate } from 'node:crypto'
import jks from 'jks-js'
import forge from 'node-forge'
import { messageOf } from '../../common/errors.ts'
import type { ClientProperties } from './client-properties.ts'
import { usageFailure } from './failure.ts'

interface Store {
  readonly path: string
  readonly bytes: Buffer
  readonly password: string
  readonly keyPassword: string | undefined
}

/** Certificates, with a function that decrypts their key if they have one. */
interface Entry {
  readonly certificates: readonly string[]
  readonly key: (() => string) | undefined
}

/** Returns all certificates of a store as trusted. Throws Failure. */
export function truststoreProperties(store: Store): ClientProperties {
  return withEntries(store, 'ssl.truststore.password', (entries) => {
    const certificates = entries.flatMap((entry) => entry.certificates)
    if (certificates.length === 0) throw new Error('it has no certificates')
    return { 'ssl.truststore.certificates': certificates.join('\n') }
  })
}

/** Returns the first key of a store with its chain. Throws Failure. */
export function keystoreProperties(store: Store): ClientProperties {
  return withEntries(store, 'ssl.keystore.password and ssl.key.password', (entries) => {
    const entry = entries.find(({ key }) => key !== undefined)
    if (entry?.key === undefined) throw new Error('it has no private key')
    return { 'ssl.keystore.key': entry.key(), 'ssl.keystore.certificate.chain': entry.certificates.join('\n') }
  })
}

function withEntries(
  store: Store,
  passwords: string,
  use: (entries: readonly Entry[]) => ClientProperties,
): ClientProperties {
  const { path, bytes } = store
  try {
    if (bytes.toString('hex', 0, 4) === 'feedfeed') return use(jksEntries(store))
    if (bytes[0] === 0x30) return use([pkcs12Entry(store)])
    throw new Error('it is not in PEM, PKCS#12 or JKS format')
  } catch (error) {
    throw usageFailure(
      `cannot read the store ${path}: ${messageOf(error).replace(/[.?]$/, '')}.`,
      `Check ${passwords}, or convert the store with "keytool -importkeystore -srckeystore ${path} -destkeystore converted.p12 -deststoretype PKCS12".`,
    )
  }
}

function jksEntries({ bytes, password, keyPassword = password }: Store): readonly Entry[] {
  return jks.parseJks(bytes, password).map((entry) => ({
    certificates: ('chain' in entry ? entry.chain : [entry.cert]).map(({ value }) =>
      new X509Certificate(value).toString(),
    ),
    key: 'chain' in entry ? () => jks.decrypt(entry.protectedPrivateKey, keyPassword) : undefined,
  }))
}

function pkcs12Entry({ bytes, password }: Store): Entry {
  const { asn1, pem, pkcs12, pki } = forge
  const { safeContents } = pkcs12.pkcs12FromAsn1(asn1.fromDer(bytes.toString('latin1')), password)
  const bagsOf = (...types: readonly string[]): readonly forge.pkcs12.Bag[] =>
    safeContents.flatMap(({ safeBags }) => safeBags).filter((bag) => types.some((type) => pki.oids[type] === bag.type))
  // The library parses only RSA, and leaves other keys and certificates as ASN.1.
  const unparsed = (type: string, bag: forge.pkcs12.Bag): string =>
    pem.encode({ type, body: asn1.toDer(bag.asn1).getBytes() })
  const [keyBag] = bagsOf('pkcs8ShroudedKeyBag', 'keyBag')
  return {
    certificates: bagsOf('certBag').map((bag) =>
      bag.cert ? pki.certificateToPem(bag.cert) : unparsed('CERTIFICATE', bag),
    ),
    key: keyBag && (() => (keyBag.key ? pki.privateKeyToPem(keyBag.key) : unparsed('PRIVATE KEY', keyBag))),
  }
}
