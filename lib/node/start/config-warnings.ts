/** Logs warnings about configs that are ineffective or unsafe, as found by lib/config/audit.ts. */
import type { NodeId } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import { auditConfig, auditStoredConfigs, type ConfigAudit, misplacedConfigs } from '../../config/audit.ts'
import { listenerConfig, plainUsers, protocolOf } from '../../config/listener-configs.ts'
import { isLoopback } from '../../config/listeners.ts'
import {
  type BrokerConfig,
  ConfigError,
  explicit,
  httpListener,
  type HttpListenerSetting,
  httpListenerSettings,
  listenersOf,
} from '../../config/resolve.ts'
import { httpSecurity } from '../../config/http-security.ts'
import { securityWarnings } from '../security/setting-warnings.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'

/**
 * Throws ConfigError for rejected configs. Only new nodes are checked, so that an upgrade never stops an existing node.
 */
export function checkNewNode(config: BrokerConfig): void {
  const { refused } = auditConfig(config)
  if (refused.length > 0) throw new ConfigError(refused)
}

/** Warns about configs that are rejected or have no effect. */
export function reportConfig(config: BrokerConfig, logger: Logger): void {
  warn(auditConfig(config), 'some configs do not take effect as configured', logger)
  for (const warning of securityWarnings(config)) logger.warn({}, warning)
  const misplaced = misplacedConfigs(config)
  if (misplaced.length > 0)
    logger.warn(
      { configs: misplaced },
      'some configs have no effect on a dedicated broker: set them on the controllers',
    )
}

/** Warns if the cluster-wide `min.insync.replicas` overrides a different value in this node's config. */
export function reportOverriddenMinIsr(config: BrokerConfig, { configs }: MetadataImage, logger: Logger): void {
  const name = 'min.insync.replicas'
  const inForce = configs.get(configKey('broker', ''))?.get(name)
  if (!config[explicit].has(name) || inForce === undefined || Number(inForce) === config[name]) return
  logger.warn(
    { configured: config[name], cluster: Number(inForce) },
    `"${name}" in this node's config has no effect, because the cluster-wide value overrides it: change that value with "samsa config set cluster ${name}=${config[name]}"`,
  )
}

/**
 * Warns about unauthenticated listeners through which anyone on the network can bypass the authorizer, and about
 * listeners that expose passwords.
 */
export function reportOpenListeners(config: BrokerConfig, logger: Logger): void {
  if ((config['authorizer.class.name'] ?? '') === '') return
  const open = listenersOf(config).peer.filter(
    (candidate) =>
      !isLoopback(candidate) &&
      (!protocolOf(config, candidate.name).tls || config['samsa.peer.plaintext'] === 'allowed'),
  )
  if (open.length > 0)
    logger.warn(
      { listeners: open.map(({ name }) => name) },
      `anyone on the network can act as a node: set listener.security.protocol.map=${open[0]?.name}:SSL with a keystore and a truststore on all nodes, and samsa.peer.plaintext=allowed during the migration`,
    )
  for (const setting of httpListenerSettings) warnOfOpenHttp(config, setting, logger)
}

function warnOfOpenHttp(config: BrokerConfig, setting: HttpListenerSetting, logger: Logger): void {
  const http = httpListener(config, setting)
  if (typeof http !== 'object' || isLoopback(http)) return
  const { allowsAnonymous, saslOf } = httpSecurity(config, setting)
  const requiresAuthentication = !allowsAnonymous
  if (requiresAuthentication && (http.name === 'HTTPS' || saslOf === undefined)) return
  logger.warn(
    { listener: http.name, setting },
    requiresAuthentication
      ? `anyone on the network can read passwords that are sent over HTTP: set ${setting}=https://…`
      : `anyone on the network can use the ${http.name} listener without authentication: bind it to loopback, or require clients to authenticate with SASL`,
  )
}

/** Warns if clients must authenticate as users of the cluster, but no user exists yet. */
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
      'no client can authenticate, because the cluster has no users: see docs/operate/security.md for how to create the first one',
    )
}

/** Warns about rejected or ineffective configs that are stored for topics, for this broker or for all brokers. */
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
  warn(all, 'some configs stored in the cluster do not take effect as configured', logger)
}

function warn({ refused, ignored }: ConfigAudit, message: string, logger: Logger): void {
  if (refused.length + ignored.length === 0) return
  logger.warn({ ...(refused.length === 0 ? {} : { refused }), ...(ignored.length === 0 ? {} : { ignored }) }, message)
}
