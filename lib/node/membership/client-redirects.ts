/** Sends the clients of a broker elsewhere once it is cut off from its cluster. */
import type { Logger } from '../../common/deps.ts'
import type { Authority } from '../liveness/authority.ts'
import type { Scope } from '../server/network/request-scope.ts'

/** Dependencies of `ClientRedirects`. */
export interface RedirectDeps {
  readonly logger: Logger
  /** Counts the local leaders that cannot have been replaced, and those that may have been. */
  readonly countLeaders: () => { readonly certain: number; readonly doubtful: number }
  /** Limits the requests that start from now on. */
  readonly serve: (scope: Scope) => void
  /** See `Listener.disconnectOutside`. */
  readonly disconnectOutside: (scope: Scope) => void
}

/** Turns a broker's authority into the scope of the requests that it serves. */
export class ClientRedirects {
  readonly #deps: RedirectDeps
  #scope: Scope = 'cluster'
  /** Whether the clients of replaced leaders have been disconnected since this broker was cut off. */
  #hasDisconnected = false

  constructor(deps: RedirectDeps) {
    this.#deps = deps
  }

  update(authority: Authority): void {
    const { logger, countLeaders, serve, disconnectOutside } = this.#deps
    const before = this.#scope
    if (authority !== 'cutOff') {
      if (before === 'cluster') return
      logger.info({ authority }, 'serving all requests again')
      this.#hasDisconnected = false
      return serve((this.#scope = 'cluster'))
    }
    const { certain, doubtful } = countLeaders()
    serve((this.#scope = certain > 0 ? 'partitions' : 'node'))
    if (before === 'cluster')
      logger.warn({}, 'the metadata of this broker is outdated: sending clients to other brokers')
    if (!this.#hasDisconnected && (doubtful > 0 || certain === 0)) {
      this.#hasDisconnected = true
      disconnectOutside('node')
    } else if (before !== this.#scope) disconnectOutside(this.#scope)
  }
}
