/** Derives the requirements on OAuth tokens from the configs of a listener. */
import type { Logger } from '../../common/deps.ts'
import type { ListenerConfig } from '../../config/listener-configs.ts'
import type { TokenRules } from '../server/security/sasl/jwt.ts'

/** Returns the requirements. A configured audience or issuer is always checked, even if its opt-out key is set. */
export function tokenRules(config: ListenerConfig): TokenRules {
  const audiences = config['sasl.oauthbearer.expected.audience'] ?? []
  return {
    issuer: config['sasl.oauthbearer.expected.issuer'] ?? undefined,
    audiences: audiences.length === 0 && config['sasl.oauthbearer.allow.unverified.audience'] ? 'any' : audiences,
    userClaim: config['sasl.oauthbearer.sub.claim.name'],
    clockSkewMs: config['sasl.oauthbearer.clock.skew.seconds'] * 1000,
  }
}

/** Warns about a missing audience or issuer. Kafka refuses to start instead, but an upgrade must not stop a node. */
export function reportTokenRules(config: ListenerConfig, listener: string, logger: Logger): void {
  if (!config['sasl.enabled.mechanisms'].includes('OAUTHBEARER')) return
  const { audiences, issuer } = tokenRules(config)
  if (audiences !== 'any' && audiences.length === 0)
    logger.warn(
      { listener },
      'every OAuth token that has an audience will be rejected: set "sasl.oauthbearer.expected.audience" to the audience of this cluster',
    )
  if (issuer === undefined && !config['sasl.oauthbearer.allow.unverified.issuer'])
    logger.warn({ listener }, 'the issuer of OAuth tokens is not checked: set "sasl.oauthbearer.expected.issuer"')
}
