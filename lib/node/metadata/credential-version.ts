/** Compares the passwords that two nodes accept, without sending their hashes. */
import { createHash } from 'node:crypto'
import { credentialKey, type SecurityImage } from './security-image.ts'
import type { ScramMechanism } from './security-records.ts'

/** Returns a digest of a principal's credentials, which is equal on brokers that accept the same passwords. */
export function credentialVersion({ credentials }: SecurityImage, principal: string): string {
  const keyOf = (mechanism: ScramMechanism): string =>
    credentials.get(credentialKey(principal.slice('User:'.length), mechanism))?.storedKey ?? ''
  return createHash('sha256')
    .update(`${keyOf('SCRAM-SHA-256')} ${keyOf('SCRAM-SHA-512')}`)
    .digest('base64')
}
