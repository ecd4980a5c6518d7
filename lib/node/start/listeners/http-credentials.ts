/** Verifies the password or token of an HTTP client, with the SASL settings of a listener. */
import type { SaslOptions } from '../../../client/api/client-options.ts'
import { ClientError } from '../../../client/errors.ts'
import type { Timestamp } from '../../../common/ids.ts'
import { listenerConfig, plainUsers } from '../../../config/listener-configs.ts'
import { type BrokerConfig, explicit } from '../../../config/resolve.ts'
import { delay } from '../../../io/delay.ts'
import type { Secret } from '../../../web/http/types.ts'
import type { FindCredential } from '../../server/security/sasl/credentials.ts'
import { clusterPasswords, listedPasswords } from '../../server/security/sasl/plain.ts'
import { type ListenerSecurityDeps, refusalLog } from '../../security/listener-security.ts'
import { listenerTokenKeys } from '../../security/token-keys.ts'
import { tokenRules } from '../../security/token-rules.ts'

/** A user whose secret is valid. */
export interface Verified {
  readonly user: string
  /** The secret, as a Kafka client would present it. */
  readonly sasl: SaslOptions
  /** Whether the cluster stores the user's password. */
  readonly isStored: boolean
  readonly expiresAt?: Timestamp | undefined
}

/** Verifies a secret. An invalid one is logged, and results in undefined after a delay. Throws ClientError. */
export type VerifySecret = (secret: Secret, remote: string) => Promise<Verified | undefined>

/** Creates the verifier for the settings of a listener. */
export function secretVerifier(
  config: BrokerConfig,
  listener: string,
  find: FindCredential,
  { clock, logger }: ListenerSecurityDeps,
): VerifySecret {
  const own = listenerConfig(config, config[explicit], listener)
  const mechanisms = own['sasl.enabled.mechanisms']
  const scram = (['SCRAM-SHA-512', 'SCRAM-SHA-256'] as const).filter((candidate) => mechanisms.includes(candidate))
  const listed = mechanisms.includes('PLAIN') ? plainUsers(config[explicit], listener) : undefined
  const isStoredPassword = clusterPasswords(find)
  const findKey = listenerTokenKeys(config, listener, { clock, logger })
  const logFailure = refusalLog('HTTP', clock, logger)

  const checkPassword = async ({ user = '', password }: Secret): Promise<Verified | string> => {
    const ofUser = scram.find((candidate) => find(user, candidate).exists)
    const mechanism = ofUser ?? (mechanisms.includes('PLAIN') ? 'PLAIN' : undefined)
    const isStored = ofUser !== undefined || listed === undefined
    // The check also runs without a mechanism, so that its duration does not show which users exist.
    const isValid = isStored
      ? await isStoredPassword(user, password, undefined, ofUser)
      : await listedPasswords(listed)(user, password)
    if (!isValid || mechanism === undefined) return 'unknown user or wrong password'
    return { user, isStored, sasl: { mechanism, username: user, password } }
  }
  const checkToken = async ({ user, password: token }: Secret): Promise<Verified | string> => {
    const { verifyToken } = await import('../../server/security/sasl/jwt.ts')
    const step = await verifyToken(token, findKey, tokenRules(own), clock.now())
    if (step.kind === 'refused' && step.isRetriable)
      throw new ClientError('connect', `The token cannot be verified now, because ${step.why}.`)
    if (step.kind !== 'done') return step.kind === 'refused' ? step.why : 'invalid token'
    if (user !== undefined && user !== step.user) return 'token of another user'
    const sasl = { mechanism: 'OAUTHBEARER', token: () => token } as const
    return { user: step.user, isStored: false, sasl, expiresAt: step.expiresAt }
  }
  return async (secret, remote) => {
    const isToken = mechanisms.includes('OAUTHBEARER') && /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/.test(secret.password)
    const result = await (isToken ? checkToken(secret) : checkPassword(secret))
    if (typeof result !== 'string') return result
    logFailure(remote, isToken ? 'OAUTHBEARER' : (scram[0] ?? 'PLAIN'), secret.user, result)
    await delay(clock, config['connection.failed.authentication.delay.ms'])
    return undefined
  }
}
