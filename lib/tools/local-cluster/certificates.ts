/** Creates the certificate authority (CA) of a cluster, and issues node certificates. */
// @peculiar/x509 requires this polyfill to be loaded first.
import 'reflect-metadata'
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { randomBytes, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import { nodeSubject } from './security-files.ts'

/** A certificate with its private key, both in PEM. */
export interface KeyPair {
  readonly certificate: string
  /** In PKCS #8 format, which Java can also read. */
  readonly key: string
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

const dayMs = 24 * 60 * 60 * 1000
/** Returns a validity period that starts an hour ago, to allow for clock skew. */
const validity = (days: number): { readonly notBefore: Date; readonly notAfter: Date } => ({
  notBefore: new Date(Date.now() - dayMs / 24),
  notAfter: new Date(Date.now() + days * dayMs),
})

const authorityDays = 3650
/** Some clients reject certificates that are valid for more than 825 days. */
const nodeDays = 800

/** Creates a self-signed CA. */
export async function createAuthority(name: string): Promise<KeyPair> {
  return selfSigned(`CN=${name}`, await newKeys())
}

/** Gives a CA a new validity period. It keeps its name and key, so the certificates that it has issued stay valid. */
export async function renewAuthority(authority: KeyPair): Promise<KeyPair> {
  const { subject, publicKey } = new X509Certificate(authority.certificate)
  return selfSigned(subject, {
    privateKey: await signingKeyOf(authority),
    publicKey: await webcrypto.subtle.importKey('spki', publicKey.rawData, algorithm, true, ['verify']),
  })
}

function signingKeyOf({ key }: KeyPair): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('pkcs8', PemConverter.decodeFirst(key), algorithm, true, ['sign'])
}

async function selfSigned(name: string, keys: webcrypto.CryptoKeyPair): Promise<KeyPair> {
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...validity(authorityDays),
    serialNumber: newSerial(),
    name,
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
    ],
  })
  return pairOf(certificate, keys)
}

/** Issues a node certificate for these host names and addresses, valid for both server and client authentication. */
export async function issueNodeCertificate(authority: KeyPair, hosts: readonly string[]): Promise<KeyPair> {
  const keys = await newKeys()
  const signingKey = await signingKeyOf(authority)
  const certificate = await X509CertificateGenerator.create({
    ...validity(nodeDays),
    serialNumber: newSerial(),
    subject: nodeSubject,
    issuer: new X509Certificate(authority.certificate).subject,
    signingAlgorithm: algorithm,
    signingKey,
    publicKey: keys.publicKey,
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
      new SubjectAlternativeNameExtension(hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }))),
    ],
  })
  return pairOf(certificate, keys)
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
}

/** Generates a random serial number, which must be positive (RFC 5280). */
function newSerial(): string {
  const bytes = randomBytes(16)
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40
  return bytes.toString('hex')
}

async function pairOf(certificate: X509Certificate, keys: webcrypto.CryptoKeyPair): Promise<KeyPair> {
  const key = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)
  return { certificate: `${certificate.toString('pem')}\n`, key: `${PemConverter.encode(key, 'PRIVATE KEY')}\n` }
}
