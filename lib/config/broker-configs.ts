/** A single table of all Kafka and Samsa broker configs. */
import type { ConfigDefinition } from './define.ts'
import { groupConfigs } from './group-configs.ts'
import { logConfigs } from './log-configs.ts'
import { networkConfigs } from './network-configs.ts'
import { replicationConfigs } from './replication-configs.ts'
import { samsaConfigs } from './samsa-configs.ts'
import { saslConfigs } from './sasl-configs.ts'
import { securityConfigs } from './security-configs.ts'
import { shareConfigs } from './share-configs.ts'
import { tlsConfigs } from './tls-configs.ts'
import { isTopicConfig } from './topic-configs.ts'
import { transactionConfigs } from './transaction-configs.ts'

/** All broker configs. */
export const brokerConfigs = {
  ...networkConfigs,
  ...logConfigs,
  ...replicationConfigs,
  ...groupConfigs,
  ...shareConfigs,
  ...transactionConfigs,
  ...securityConfigs,
  ...tlsConfigs,
  ...saslConfigs,
  ...samsaConfigs,
} as const satisfies Readonly<Record<string, ConfigDefinition>>

/** The name of a broker config. */
export type BrokerConfigName = keyof typeof brokerConfigs

/** Whether this broker config exists. */
export function isBrokerConfig(name: string): name is BrokerConfigName {
  return Object.hasOwn(brokerConfigs, name)
}

/** A Kafka key that is not in the table. Unless it has a `refusal`, it is accepted and has no effect. */
export type UnlistedKey = { readonly refusal: string | undefined }

/** Patterns for unlisted keys, each with the reason for rejecting it, if any. The first match applies. */
const unlisted: readonly (readonly [RegExp, string | undefined])[] = [
  [/^(share|metrics|kafka\.metrics|remote|config\.providers|alter\.log\.dirs)\./, undefined],
  [
    /^(internal|unstable|controller\.performance|controller\.quorum\.retry|group\.share\.(initialize|persister))\./,
    undefined,
  ],
  // An unclean election starts as soon as it is allowed, so there is no wait to shorten.
  [/^unclean\.leader\.election\.interval\.ms$/, undefined],
  [/^server\.max\.startup\.time\.ms$/, undefined],
  // Keys of share groups and streams groups.
  [/^group\.(\w+\.assignor\.offload\.enable|share\.dlq\.manager\.class\.name)$/, undefined],
  [
    /^group\.streams\.(acceptable\.recovery\.lag|(max|num)\.warmup\.replicas|(min\.)?task\.offset\.interval\.ms)$/,
    undefined,
  ],
  [/^(errors\.deadletterqueue|group\.streams\.(assignors|rack|topology))\b/, undefined],
  [/^zookeeper\./, 'ZooKeeper is not used'],
  [/^(inter\.broker\.protocol|log\.message\.format)\.version$/, 'removed in Kafka 4.0'],
  [/^(ssl\.(provider|keymanager|trustmanager|secure\.random|allow)|sasl\.(kerberos|login|mechanism))\./, undefined],
  [/^(ssl|sasl|delegation|password|principal|security)\b/, 'Samsa does not support it'],
  [/^listener\.name\./, 'this config cannot be set per listener'],
]

/** Looks up a key that is not in the table. Returns undefined if it is not a Kafka broker config either. */
export function unlistedKey(name: string): UnlistedKey | undefined {
  const match = isTopicConfig(name) ? undefined : unlisted.find(([pattern]) => pattern.test(name))
  return match === undefined ? undefined : { refusal: match[1] }
}
