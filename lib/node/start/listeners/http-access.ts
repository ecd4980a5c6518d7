/**
 * Authentication and authorization for the HTTP listener of a node. If Kafka clients must authenticate, HTTP clients
 * must too. The node reaches the brokers with the client's principal and address, so the same ACLs and quotas apply.
 */
import { createHash } from 'node:crypto'
import { checkServerIdentity } from 'node:tls'
import { ClientError } from '../../../client/errors.ts'
import { loginOf } from '../../../client/sasl.ts'
import type { Connect } from '../../../client/deps.ts'
import { connectorWithTls, connectTcp } from '../../../client/tcp.ts'
import { type AclOperation, anyName, anyUser } from '../../../common/acls.ts'
import { messageOf } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import { type HttpSecurity, httpSecurity, schemeOf } from '../../../config/http-security.ts'
import { listenerConfig, protocolOf } from '../../../config/listener-configs.ts'
import { type BrokerConfig, explicit, type HttpListenerSetting } from '../../../config/resolve.ts'
import type { SocketBudget } from '../../../io/socket-budget.ts'
import type { AuthenticatedUser, Credentials, LocalNode, LogIn } from '../../../web/http/types.ts'
import { coversHost } from '../../authorizer/acl-index.ts'
import type { Authorizer } from '../../authorizer/authorizer.ts'
import { canonicalHost } from '../../authorizer/host.ts'
import { spellingsOf } from '../../authorizer/principal-spellings.ts'
import { emptySecurity, type SecurityImage } from '../../metadata/security-image.ts'
import { clusterResource } from '../../server/security/authorization.ts'
import { credentialsIn } from '../../server/security/sasl/credentials.ts'
import type { LocalNodeView } from '../local-node.ts'
import { configuredAuthorizer } from '../../security/authorizer.ts'
import { type Caller, delegatedConnect, type DelegationDeps, failedChannel } from './delegated-connect.ts'
import { secretVerifier, type Verified, type VerifySecret } from './http-credentials.ts'
import { PasswordLogin } from './password-login.ts'
import { type ListenerSecurityDeps, tlsOptions } from '../../security/listener-security.ts'

const ownHost = '127.0.0.1'
const anonymous = 'User:ANONYMOUS'
/** Credentials are verified again after this time, because the key that signed a token may have been withdrawn. */
const trustMs: Millis = 60_000

type AccessDeps = DelegationDeps & ListenerSecurityDeps & { readonly sockets: SocketBudget }

/** The access rules of one HTTP listener. */
export class HttpAccess {
  /** Undefined if all clients have the same permissions, and therefore share `connect`. */
  readonly logIn: LogIn | undefined
  readonly connect: Connect
  readonly #setting: HttpListenerSetting
  readonly #deps: AccessDeps
  readonly #authorizer: Authorizer | undefined
  readonly #verifiers = new Map<string, VerifySecret>()

  constructor(setting: HttpListenerSetting, deps: AccessDeps) {
    const { config, view, sockets } = deps
    this.#setting = setting
    this.#deps = deps
    this.#authorizer = configuredAuthorizer(config, () => this.#security.acls)
    const { saslOf, certificatesOf, hasOwnRules } = this.#rules
    const isShared = (this.#authorizer ?? saslOf ?? certificatesOf) === undefined
    this.logIn = isShared ? undefined : (credentials) => this.#authenticate(credentials)
    const proof = { mechanism: undefined, hasCertificate: false, hasOwnRules, provenVersion: undefined }
    const delegated = this.#connectAs({ principal: anonymous, host: ownHost, ...proof })
    const plain = within(sockets, connectTcp)
    this.connect = (address, events) =>
      (protocolOf(config, view.clientListener).tls ? delegated : plain)(address, events)
  }

  get #security(): SecurityImage {
    return this.#deps.view.parts.quorum?.image.security ?? emptySecurity
  }

  get #rules(): HttpSecurity {
    return httpSecurity(this.#deps.config, this.#setting, this.#deps.view.clientListener)
  }

  async #authenticate({ secret, certificate, remote }: Credentials): Promise<AuthenticatedUser | undefined> {
    const { saslOf, certificatesOf, hasOwnRules, allowsAnonymous } = this.#rules
    const hasSecret = saslOf !== undefined && secret !== undefined
    const isStarting = this.#deps.view.parts.quorum === undefined
    const verify = async () => (hasSecret ? this.#verifierOf(saslOf)(secret, remote) : undefined)
    const verified = await verify()
    if (hasSecret && verified === undefined && isStarting)
      throw new ClientError('connect', 'The node is starting, and does not know its users yet.')
    if (saslOf !== undefined && verified === undefined && (hasSecret || !allowsAnonymous)) return undefined
    const hasCertificate = certificate !== undefined && certificate !== anonymous
    // As on a client listener, a certificate identifies the user only where SASL does not.
    const principal = verified
      ? `User:${verified.user}`
      : ((saslOf === undefined ? certificate : undefined) ?? anonymous)
    const proof = { mechanism: verified?.sasl.mechanism, hasCertificate, hasOwnRules }
    const { quorum } = this.#deps.view.parts
    const matches = async (): Promise<boolean> => (await verify())?.isStored === true
    const login = verified?.isStored === true && quorum ? new PasswordLogin(principal, quorum, matches) : undefined
    const provenVersion = login && (() => login.provenVersion())
    const user = this.#userOf({ principal, host: canonicalHost(remote), ...proof, provenVersion }, verified, login)
    if (certificatesOf === undefined || hasCertificate || (allowsAnonymous && verified === undefined)) return user
    const isSecure = schemeOf(this.#deps.config, this.#setting) === 'HTTPS'
    const advice = isSecure ? '' : ` Set ${this.#setting}=https://… to accept certificates.`
    return { ...user, missing: `A client certificate is required, as on the listener ${certificatesOf}.${advice}` }
  }

  #verifierOf(listener: string): VerifySecret {
    const find = credentialsIn(() => this.#security)
    const verifier = this.#verifiers.get(listener) ?? secretVerifier(this.#deps.config, listener, find, this.#deps)
    this.#verifiers.set(listener, verifier)
    return verifier
  }

  #userOf(caller: Caller, verified: Verified | undefined, login: PasswordLogin | undefined): AuthenticatedUser {
    const { config, clock, random } = this.#deps
    const { principal, host } = caller
    const limitMs = listenerConfig(config, config[explicit], this.#rules.saslOf ?? '')['connections.max.reauth.ms']
    const lifetimeMs = verified !== undefined && limitMs > 0 ? limitMs : Infinity
    const provenAt = clock.monotonic()
    const trustedUntil = provenAt + Math.min(trustMs, lifetimeMs, (verified?.expiresAt ?? Infinity) - clock.now())
    return {
      identity: `${secretIdOf(verified)} ${principal}`,
      host,
      client: { connect: this.#connectAs(caller), login: verified && loginOf(verified.sasl, random) },
      node: this.#nodeFor(caller),
      expiresAt: verified?.expiresAt,
      reauthenticateAt: provenAt + lifetimeMs,
      isCurrent: () => clock.monotonic() < trustedUntil && login?.isCurrent !== false,
      hasSameAclsAt: (other) =>
        [...this.#security.acls.values()].every(
          (acl) =>
            acl.host === anyName ||
            coversHost(acl.host, host) === coversHost(acl.host, other) ||
            !(acl.principal === anyUser || spellingsOf(acl.principal).includes(principal)),
        ),
      watch: (watcher) => login?.watch(watcher),
    }
  }

  #connectAs(caller: Caller): Connect {
    const { config, view, sockets } = this.#deps
    const direct: Connect = (address, events) => {
      try {
        return connectorFor(config, view.clientListener, this.#deps)(address, events)
      } catch (error) {
        return failedChannel(events, messageOf(error))
      }
    }
    return within(sockets, delegatedConnect(this.#deps, caller, direct))
  }

  #nodeFor({ principal, host }: Caller): LocalNode {
    const { view, logger } = this.#deps
    const authorizer = this.#authorizer
    if (authorizer === undefined) return view
    return restricted(
      view,
      (operation) => authorizer.allows({ principal, host }, operation, clusterResource),
      (what) =>
        logger.child({ name: 'audit' }).info({ principal, remote: host, api: 'HTTP', result: 'allowed', what }, what),
    )
  }
}

/**
 * Returns the part of an identity that separates the sessions of one user. A request with a replaced password must not
 * use the connections that the new password opens, whereas a renewed token continues its session.
 */
function secretIdOf(verified: Verified | undefined): string {
  if (verified === undefined) return 'none'
  const { sasl, isStored } = verified
  return 'password' in sasl ? createHash('sha256').update(`${isStored} ${sasl.password}`).digest('base64') : 'token'
}

/** Returns a connector that counts its sockets. Without a descriptor, a connection fails and the client retries. */
function within(sockets: SocketBudget, connect: Connect): Connect {
  return (address, listener) => {
    if (!sockets.take('http_outgoing')) return failedChannel(listener, 'the node has too few file descriptors')
    const onClose = (error: Error | undefined): void => {
      sockets.release('http_outgoing')
      listener.onClose(error)
    }
    return connect(address, { ...listener, onClose })
  }
}

/** Returns a view of the node that hides metrics and chaos commands unless ACLs allow them. */
function restricted(
  view: LocalNodeView,
  may: (operation: AclOperation) => boolean,
  log: (what: string) => void,
): LocalNode {
  const { chaos } = view
  const loggedChaos: LocalNode['chaos'] =
    chaos &&
    ((words) => {
      log(`chaos ${words.join(' ')}`)
      return chaos(words)
    })
  return {
    nodeId: view.nodeId,
    fork: () => view.fork(),
    unreadyReason: () => view.unreadyReason(),
    outOfSyncReason: () => view.outOfSyncReason(),
    stopVerdict: () => view.stopVerdict(),
    pages: () => view.pages(),
    chaosNews: () => view.chaosNews(),
    metrics: () => (may('describe') ? view.metrics() : Promise.resolve([])),
    topics: undefined,
    get chaos() {
      return may('alter') ? loggedChaos : undefined
    },
  }
}

/**
 * Returns a connector for brokers of earlier releases. It uses no client certificate, because the node's certificate
 * would give HTTP clients its permissions.
 */
function connectorFor(config: BrokerConfig, listener: string, { clock, logger }: ListenerSecurityDeps): Connect {
  const tls = tlsOptions(config, listener, clock, logger)
  if (tls === undefined) return connectTcp
  const { ca, cert } = tls.keys()
  const trusted = (ca ?? cert) as string | Buffer | undefined
  return connectorWithTls({
    ...(trusted === undefined ? {} : { ca: trusted }),
    // The node connects to itself on loopback, which its certificate does not need to list.
    checkServerIdentity: (host, certificate) => (host === ownHost ? undefined : checkServerIdentity(host, certificate)),
  })
}
