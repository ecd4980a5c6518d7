/**
 * SCRAM (RFC 5802), with which a client and a server prove to each other that they know a password without sending it.
 * This module implements both sides; the caller supplies the nonces. As in Kafka, names and passwords are not
 * normalized, and there is no channel binding.
 */
import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto'

/** The hash function of each mechanism. */
const hashes = { 'SCRAM-SHA-256': 'sha256', 'SCRAM-SHA-512': 'sha512' } as const

/** A supported SCRAM mechanism. */
export type ScramMechanism = keyof typeof hashes

/** The keys that a server stores instead of the password. */
export interface ScramKeys {
  readonly storedKey: Buffer
  readonly serverKey: Buffer
}

const hmac = (mechanism: ScramMechanism, key: Uint8Array, text: string): Buffer =>
  createHmac(hashes[mechanism], key).update(text).digest()

const hash = (mechanism: ScramMechanism, data: Uint8Array): Buffer =>
  createHash(hashes[mechanism]).update(data).digest()

const xor = (a: Uint8Array, b: Uint8Array): Buffer => Buffer.from(a.map((byte, index) => byte ^ (b[index] ?? 0)))

const isEqual = (a: Uint8Array, b: Uint8Array): boolean => a.length === b.length && timingSafeEqual(a, b)

/** Derives the salted password with PBKDF2, which deliberately takes several milliseconds. */
export function saltPassword(
  mechanism: ScramMechanism,
  password: string,
  salt: Uint8Array,
  iterations: number,
): Buffer {
  const keyBytes = mechanism === 'SCRAM-SHA-256' ? 32 : 64
  return pbkdf2Sync(password, salt, iterations, keyBytes, hashes[mechanism])
}

/** The keys that a server stores for a salted password. */
export function scramKeys(mechanism: ScramMechanism, saltedPassword: Uint8Array): ScramKeys {
  return {
    storedKey: hash(mechanism, hmac(mechanism, saltedPassword, 'Client Key')),
    serverKey: hmac(mechanism, saltedPassword, 'Server Key'),
  }
}

/** The client's first message. */
export function clientFirstMessage(user: string, nonce: string): string {
  return `n,,n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`
}

/** The server's first message. */
export interface ServerFirst {
  /** The client's nonce followed by the server's nonce. */
  readonly nonce: string
  readonly salt: Buffer
  readonly iterations: number
}

/** Parses the server's first message. Returns undefined if it is invalid or does not extend the client's nonce. */
export function parseServerFirst(message: string, clientNonce: string): ServerFirst | undefined {
  const [, nonce = '', salt = '', iterations] = /^r=([^,]+),s=([A-Za-z0-9+/=]+),i=(\d{1,9})(?:,|$)/.exec(message) ?? []
  return nonce.length > clientNonce.length && nonce.startsWith(clientNonce) && Number(iterations) > 0
    ? { nonce, salt: Buffer.from(salt, 'base64'), iterations: Number(iterations) }
    : undefined
}

/** Returns the client's final message, and the reply that a server that knows the password must send. */
export function clientFinalMessage(
  mechanism: ScramMechanism,
  saltedPassword: Uint8Array,
  clientFirst: string,
  serverFirst: string,
): { readonly message: string; readonly expected: string } {
  const withoutProof = `c=${base64(gs2Header(clientFirst))},r=${/^r=([^,]*)/.exec(serverFirst)?.[1] ?? ''}`
  const signed = signedText(clientFirst, serverFirst, withoutProof)
  const { storedKey, serverKey } = scramKeys(mechanism, saltedPassword)
  const proof = xor(hmac(mechanism, saltedPassword, 'Client Key'), hmac(mechanism, storedKey, signed))
  return {
    message: `${withoutProof},p=${proof.toString('base64')}`,
    expected: `v=${hmac(mechanism, serverKey, signed).toString('base64')}`,
  }
}

/** The parsed form of the client's first message. */
export interface ClientFirst {
  readonly user: string
  readonly nonce: string
  /** The user to act as, if the client specifies one. */
  readonly authorizationId: string | undefined
  /** SCRAM extensions, such as `tokenauth=true`, with which Kafka's clients authenticate using a delegation token. */
  readonly extensions: readonly string[]
}

/** Parses the client's first message, or returns undefined if it is invalid. */
export function parseClientFirst(message: string): ClientFirst | undefined {
  const match = /^[ny],(?:a=([^,]+))?,n=([^,]+),r=([\x21-\x2b\x2d-\x7e]+)(?:,(.*))?$/s.exec(message)
  const [user, authorizationId] = [match?.[2], match?.[1]].map((name) =>
    name === undefined ? undefined : unescapeName(name),
  )
  if (match?.[3] === undefined || user === undefined || (match[1] !== undefined && authorizationId === undefined))
    return undefined
  return { user, nonce: match[3], authorizationId, extensions: match[4]?.split(',') ?? [] }
}

/** Builds the server's challenge. `nonce` is the client's nonce followed by random characters. */
export function serverFirstMessage({ nonce, salt, iterations }: ServerFirst): string {
  return `r=${nonce},s=${salt.toString('base64')},i=${iterations}`
}

/** Verifies the client's proof. Returns the server's final message, or undefined if the proof is invalid. */
export function serverFinalMessage(
  mechanism: ScramMechanism,
  { storedKey, serverKey }: ScramKeys,
  clientFirst: string,
  serverFirst: string,
  clientFinal: string,
): string | undefined {
  const [, withoutProof = '', proof = ''] = /^(c=[^,]+,r=[^,]+(?:,.*)?),p=([A-Za-z0-9+/=]+)$/s.exec(clientFinal) ?? []
  const [binding, nonce = ''] = withoutProof.split(',', 2)
  // librdkafka before 2.6.1 prepends its own nonce a second time. Kafka accepts that, so only check the suffix.
  const hasNonce = nonce.endsWith(serverFirst.slice('r='.length, serverFirst.indexOf(',')))
  if (binding !== `c=${base64(gs2Header(clientFirst))}` || !hasNonce) return undefined
  const signed = signedText(clientFirst, serverFirst, withoutProof)
  const clientKey = xor(Buffer.from(proof, 'base64'), hmac(mechanism, storedKey, signed))
  return isEqual(hash(mechanism, clientKey), storedKey)
    ? `v=${hmac(mechanism, serverKey, signed).toString('base64')}`
    : undefined
}

/** Whether two messages are equal, in constant time. */
export function isSameMessage(a: string, b: string): boolean {
  return isEqual(Buffer.from(a), Buffer.from(b))
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Returns the GS2 header of the client's first message, which holds the channel binding flags. */
const gs2Header = (clientFirst: string): string => /^[^,]*,[^,]*,/.exec(clientFirst)?.[0] ?? ''

const signedText = (clientFirst: string, serverFirst: string, withoutProof: string): string =>
  `${clientFirst.slice(gs2Header(clientFirst).length)},${serverFirst},${withoutProof}`

/** Unescapes a user name. Returns undefined if it contains an invalid escape sequence. */
function unescapeName(name: string): string | undefined {
  return /=(?!2C|3D)/.test(name) ? undefined : name.replaceAll('=2C', ',').replaceAll('=3D', '=')
}
