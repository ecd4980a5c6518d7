/**
 * Ties a session that has authenticated with a stored password to one incarnation of its user. The name is not enough,
 * because a node that was paused or isolated can see the deletion and the recreation of a user as one change.
 */
import type { Offset } from '../../common/ids.ts'
import { credentialVersion } from './credential-version.ts'
import type { MetadataImage } from './image.ts'
import { existsSince } from './security-image.ts'

type UserImage = Pick<MetadataImage, 'endOffset' | 'security'>

/** A successful authentication with a stored password. Call `isValid` after each change of the credentials. */
export class StoredLogin {
  readonly principal: string
  readonly #image: () => UserImage
  /** The end of the latest metadata in which this login was valid, and the user's credentials at that point. */
  #confirmedAt: Offset
  #version: string
  #isRevoked = false

  /** The password must have just matched the credentials in `image`. */
  constructor(principal: string, image: () => UserImage) {
    this.principal = principal
    this.#image = image
    this.#confirmedAt = image().endOffset
    this.#version = credentialVersion(image().security, principal)
  }

  /** Returns whether the user has existed continuously since it authenticated, even if its password has changed. */
  isValid(): boolean {
    const { endOffset, security } = this.#image()
    if (this.#isRevoked || endOffset === this.#confirmedAt) return !this.#isRevoked
    const version = credentialVersion(security, this.principal)
    // A snapshot of an earlier release makes every user look new, but equal hashes show that the password is valid.
    this.#isRevoked = version !== this.#version && !existsSince(security, this.principal, this.#confirmedAt)
    if (this.#isRevoked) return false
    this.#confirmedAt = endOffset
    this.#version = version
    return true
  }

  /** Returns the offset from which a node with newer metadata must continue the check, with `existsSince`. */
  confirmedAt(): Offset {
    this.isValid()
    return this.#confirmedAt
  }
}
