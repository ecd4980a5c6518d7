/**
 * Looks up SCRAM credentials. An unknown user gets a fake credential that looks like a real one and takes as long to
 * check, so that clients cannot tell which users exist.
 */
import { createHmac } from 'node:crypto'
import { credentialKey, type SecurityImage } from '../../../metadata/security-image.ts'
import type { ScramCredential, ScramMechanism } from '../../../metadata/security-records.ts'

/** A credential to compare with. */
export interface FoundCredential {
  readonly credential: ScramCredential
  /** False for a fake credential, which no password matches. */
  readonly exists: boolean
}

/** Finds the credential of a user for one of the mechanisms. */
export type FindCredential = (
  user: string,
  ...mechanisms: readonly [ScramMechanism, ...ScramMechanism[]]
) => FoundCredential

/** Finds credentials in the metadata. */
export function credentialsIn(image: () => SecurityImage): FindCredential {
  return (user, ...mechanisms) => {
    const { credentials } = image()
    for (const mechanism of mechanisms) {
      const credential = credentials.get(credentialKey(user, mechanism))
      if (credential !== undefined) return { credential, exists: true }
    }
    return { credential: fakeCredential(user, mechanisms[0], credentials.values()), exists: false }
  }
}

/**
 * Creates a fake credential, modelled on the first real one. The real server key is the secret from which the salt is
 * derived, so the salt is the same for every attempt and on every node.
 */
function fakeCredential(user: string, mechanism: ScramMechanism, others: Iterable<ScramCredential>): ScramCredential {
  let model = { salt: 'AAAAAAAAAAAAAAAAAAAAAA==', iterations: 8192, serverKey: '' }
  for (const other of others) {
    if (other.mechanism !== mechanism) continue
    model = other
    break
  }
  const derive = (purpose: string, bytes: number): string =>
    createHmac('sha512', model.serverKey)
      .update(`${purpose}/${mechanism}/${user}`)
      .digest()
      .toString('base64', 0, bytes)
  const key = derive('key', mechanism === 'SCRAM-SHA-256' ? 32 : 64)
  const salt = derive('salt', Buffer.from(model.salt, 'base64').length)
  return { user, mechanism, salt, storedKey: key, serverKey: key, iterations: model.iterations }
}
