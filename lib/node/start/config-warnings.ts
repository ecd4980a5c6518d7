/** Reports settings that do not do what they say, as found by lib/config/audit.ts. */
import type { NodeId } from '../../common/ids.ts'
import type { Logger } from '../../common/ports.ts'
import { auditConfig, auditStoredConfigs, type ConfigAudit } from '../../config/audit.ts'
import { listenerConfig, plainUsers, protocolOf } from '../../config/listener-configs.ts'
import { isLoopback } from '../../config/listeners.ts'
import {
  type BrokerConfig,
  ConfigError,
  explicit,
  httpRequiresAuthentication,
  httpListener,
  listenersOf,
} from '../../config/resolve.ts'
import type { MetadataImage } from '../metadata/image.ts'

/** Throws ConfigError for refused settings. Only for new nodes, so that no upgrade stops one. */
export function checkNewNode(config: BrokerConfig): void {
  const { refused } = auditConfig(config)
  if (refused.length > 0) throw new ConfigError(refused)
}

/** Warns about refused settings, and those without effect. */
export function reportConfig(config: BrokerConfig, logger: Logger): void {
  warn(auditConfig(config), 'some configs do not work as set', logger)
}

/**
 * Warns about listeners by which others in the network get around the authorizer, since nobody proves there who they
 * are, and about passwords that they can read.
 */
export function reportOpenListeners(config: BrokerConfig, logger: Logger): void {
  if ((config['authorizer.class.name'] ?? '') === '') return
  const open = listenersOf(config).peer.filter(
    (each) => !isLoopback(each) && (!protocolOf(config, each.name).tls || config['samsa.peer.plaintext'] === 'allowed'),
  )
  if (open.length > 0)
    logger.warn(
      { listeners: open.map(({ name }) => name) },
      `everyone in the network can act as a node: set listener.security.protocol.map=${open[0]?.name}:SSL with a keystore and a truststore on all nodes, and samsa.peer.plaintext=allowed while they move`,
    )
  const http = httpListener(config)
  if (typeof http !== 'object' || http.name === 'HTTPS' || isLoopback(http)) return
  logger.warn(
    { listener: 'HTTP' },
    httpRequiresAuthentication(config)
      ? 'others in the network can read passwords that are sent over HTTP: set samsa.http.listener=https://…'
      : 'everyone in the network may use HTTP without a login: bind it to loopback, or let clients log in',
  )
}

/** Warns if clients have to log in as users of the cluster, and there are none yet. */
export function reportMissingUsers(config: BrokerConfig, { security }: MetadataImage, logger: Logger): void {
  if (security.credentials.size > 0) return
  const texts = config[explicit]
  const closed = listenersOf(config).client.filter(({ name }) => {
    const mechanisms = listenerConfig(config, texts, name)['sasl.enabled.mechanisms']
    const hasOthers = mechanisms.includes('PLAIN') && plainUsers(texts, name) !== undefined
    return protocolOf(config, name).sasl && !hasOthers && !mechanisms.includes('OAUTHBEARER')
  })
  if (closed.length > 0)
    logger.warn(
      { listeners: closed.map(({ name }) => name) },
      'no client can log in, since the cluster has no users: docs/security.md says how to create the first one',
    )
}

/** Warns about such settings among those that are stored for topics, this broker or all brokers. */
export function reportStoredConfigs({ configs }: MetadataImage, nodeId: NodeId, logger: Logger): void {
  const audits = [...configs].flatMap(([key, texts]) => {
    const resourceType = key.startsWith('topic/') ? 'topic' : 'broker'
    const isOwn = resourceType === 'topic' || key === 'broker/' || key === `broker/${nodeId}`
    if (!isOwn) return []
    const { refused, ignored } = auditStoredConfigs(resourceType, texts)
    const resource = key === 'broker/' ? 'cluster' : key.replace('/', ' ')
    return [{ refused: refused.map((reason) => `${resource}: ${reason}`), ignored }]
  })
  const all = { refused: audits.flatMap(({ refused }) => refused), ignored: audits.flatMap(({ ignored }) => ignored) }
  warn(all, 'some configs stored in the cluster do not work as set', logger)
}

function warn({ refused, ignored }: ConfigAudit, message: string, logger: Logger): void {
  if (refused.length + ignored.length === 0) return
  logger.warn({ ...(refused.length === 0 ? {} : { refused }), ...(ignored.length === 0 ? {} : { ignored }) }, message)
}
