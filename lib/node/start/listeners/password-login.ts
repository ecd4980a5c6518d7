/** The stored password of an HTTP client, for which the node opens connections long after the authentication. */
import { credentialVersion } from '../../metadata/credential-version.ts'
import { StoredLogin } from '../../metadata/stored-login.ts'
import type { Quorum } from '../../quorum/types.ts'
import type { LoginWatcher } from '../../../web/http/types.ts'

type UserSource = Pick<Quorum, 'image' | 'subscribe'>

/** A password that has just been verified. It is verified again when the stored credentials change. */
export class PasswordLogin {
  readonly #quorum: UserSource
  readonly #login: StoredLogin
  readonly #verify: () => Promise<boolean>
  #proven: string
  /** The version that the latest verification was started for, and its result. */
  #attempt: { readonly version: string; readonly matches: Promise<boolean> }

  constructor(principal: string, quorum: UserSource, verify: () => Promise<boolean>) {
    this.#quorum = quorum
    this.#login = new StoredLogin(principal, () => quorum.image)
    this.#verify = verify
    this.#proven = this.#version
    this.#attempt = { version: this.#proven, matches: Promise.resolve(true) }
  }

  /** Whether the password is known to match the current credentials of the same user. */
  get isCurrent(): boolean {
    return this.#login.isValid() && this.#proven === this.#version
  }

  /** Returns the newest version of the credentials that the password has matched. Brokers accept only their own. */
  provenVersion(): string {
    void this.#stillMatches()
    return this.#proven
  }

  /** Reports the deletion of the user and the replacement of the password, until the returned function is called. */
  watch({ revoked, replaced }: LoginWatcher): () => void {
    let { credentials } = this.#quorum.image.security
    return this.#quorum.subscribe((_, { security }) => {
      if (security.credentials === credentials) return
      credentials = security.credentials
      if (!this.#login.isValid()) return revoked()
      const version = this.#version
      void this.#stillMatches().then((matches) => (matches || version !== this.#version ? undefined : replaced()))
    })
  }

  get #version(): string {
    return credentialVersion(this.#quorum.image.security, this.#login.principal)
  }

  #stillMatches(): Promise<boolean> {
    if (!this.#login.isValid()) return Promise.resolve(false)
    const version = this.#version
    if (version !== this.#attempt.version) {
      const matches = this.#verify().then(
        (isRight) => {
          if (isRight && this.#login.isValid()) this.#proven = this.#version
          return isRight
        },
        () => false,
      )
      this.#attempt = { version, matches }
    }
    return this.#attempt.matches
  }
}
