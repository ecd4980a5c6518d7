/**
 * Authentication and authorization for the HTTP listener of a node. If Kafka clients must authenticate, HTTP clients
 * must too, with the same users and passwords. The node then connects to the cluster as that user, so the same ACLs and
 * quotas apply.
 */
import { delay } from '../../../io/delay.ts'
import { checkServerIdentity } from 'node:tls'
import { loginOf } from '../../../client/sasl.ts'
import type { Connect } from '../../../client/deps.ts'
import { connectorWithTls, connectTcp } from '../../../client/tcp.ts'
import type { AclOperation } from '../../../common/acls.ts'
import { listenerConfig, plainUsers } from '../../../config/listener-configs.ts'
import { type BrokerConfig, explicit, httpRequiresAuthentication } from '../../../config/resolve.ts'
import type { HttpOptions, LocalNode, LogIn } from '../../../web/http/types.ts'
import { emptySecurity, type SecurityImage } from '../../metadata/security-image.ts'
import { clusterResource } from '../../server/security/authorization.ts'
import { credentialsIn } from '../../server/security/sasl/credentials.ts'
import { clusterPasswords, listedPasswords } from '../../server/security/sasl/plain.ts'
import { configuredAuthorizer } from './authorizer.ts'
import { type ListenerSecurityDeps, refusalLog, tlsOptions } from './listener-security.ts'
import type { LocalNodeView } from '../local-node.ts'
import type { SocketBudget } from '../../../io/socket-budget.ts'

/** The host that ACLs see for requests that a node sends to itself. */
const ownHost = '127.0.0.1'

/** The access settings of the HTTP server. */
export interface HttpAccess extends Pick<HttpOptions, 'logIn'> {
  /** The view of the node that unauthenticated clients get. */
  readonly node: LocalNode
  readonly connect: Connect
}

/** Derives the access settings from the config. */
export function httpAccess(
  config: BrokerConfig,
  view: LocalNodeView,
  deps: ListenerSecurityDeps,
  sockets: SocketBudget,
): HttpAccess {
  const security = (): SecurityImage => view.parts.quorum?.image.security ?? emptySecurity
  const authorizer = configuredAuthorizer(config, () => security().acls)
  const audit = deps.logger.child({ name: 'audit' })
  const nodeFor = (principal: string): LocalNode =>
    authorizer === undefined
      ? view
      : restricted(
          view,
          (operation) => authorizer.allows({ principal, host: ownHost }, operation, clusterResource),
          (action) => audit.info({ principal, api: 'HTTP', result: 'allowed', what: action }, action),
        )
  let connector: Connect | undefined
  const connect: Connect = (address, events) => {
    connector ??= within(sockets, connectorFor(config, view.clientListener, deps))
    return connector(address, events)
  }
  const access = { node: nodeFor('User:ANONYMOUS'), connect }
  return httpRequiresAuthentication(config)
    ? { ...access, logIn: logInAt(config, view, security, { connect, nodeFor }, deps) }
    : access
}

/** Returns a connector that counts its sockets. Without a descriptor, a connection fails and the client retries. */
function within(sockets: SocketBudget, connect: Connect): Connect {
  return (address, listener) => {
    if (!sockets.take('http_outgoing')) {
      queueMicrotask(() => listener.onClose(new Error('the node has too few file descriptors')))
      return { write: () => undefined, close: () => undefined }
    }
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
 * Returns a connector that uses no client certificate, because the node's certificate would give HTTP clients its
 * permissions.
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

function logInAt(
  config: BrokerConfig,
  view: LocalNodeView,
  security: () => SecurityImage,
  { connect, nodeFor }: { readonly connect: Connect; readonly nodeFor: (principal: string) => LocalNode },
  { clock, random, logger }: ListenerSecurityDeps,
): LogIn {
  const find = credentialsIn(security)
  const ofCluster = clusterPasswords(find)
  const logFailure = refusalLog('HTTP', clock, logger)
  return async (user, password, remote) => {
    const listener = view.clientListener
    const mechanisms = listenerConfig(config, config[explicit], listener)['sasl.enabled.mechanisms']
    const scram = (['SCRAM-SHA-512', 'SCRAM-SHA-256'] as const).filter((candidate) => mechanisms.includes(candidate))
    const own = scram.find((candidate) => find(user, candidate).exists)
    const mechanism = own ?? (mechanisms.includes('PLAIN') ? 'PLAIN' : scram[0])
    const listed = own === undefined ? plainUsers(config[explicit], listener) : undefined
    const check = listed === undefined ? ofCluster : listedPasswords(listed)
    if (mechanism !== undefined && (await check(user, password)))
      return {
        client: { connect, login: loginOf({ mechanism, username: user, password }, random) },
        node: nodeFor(`User:${user}`),
      }
    logFailure(remote, mechanism ?? '', user, 'unknown user or wrong password')
    await delay(clock, config['connection.failed.authentication.delay.ms'])
    return undefined
  }
}
