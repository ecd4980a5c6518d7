/**
 * Some configs would reject, change or delete copied records before they are verified. The copy *holds* them at
 * harmless values while it writes and verifies, and restores them afterwards.
 */
import { awaitAgreement } from '../../client/admin/broker-agreement.ts'
import { alterConfigs, type ConfigEntry, topicsConfigsOn } from '../../client/admin/configs.ts'
import { ClientError, isTransient } from '../../client/errors.ts'
import { type Configs, restoringConfig } from '../../common/backup.ts'
import { maxLongText } from '../../config/define.ts'
import type { CopyJob } from './job.ts'

/** A topic's own values of the held configs. A value is null if the topic inherits the config. */
export type SavedConfigs = Readonly<Record<string, string | null>>

const heldValues: Configs = {
  // The policy "compact" would also reject the records without a key that the source got before it had that policy.
  'cleanup.policy': 'delete',
  'retention.ms': '-1',
  'retention.bytes': '-1',
  'message.timestamp.type': 'CreateTime',
  'message.timestamp.before.max.ms': maxLongText,
  'message.timestamp.after.max.ms': maxLongText,
  'message.timestamp.difference.max.ms': maxLongText,
  // The source may have had a higher limit. This unusual value also shows that a copy holds the configs.
  'max.message.bytes': '104857599',
  'max.decompressed.message.bytes': '2147483639',
}

/** These configs describe an operation on the source, such as a reassignment, and not its records. */
const transientConfigs: readonly string[] = [
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
  'samsa.raise.replicas',
  restoringConfig,
]

export function configValue(configs: readonly ConfigEntry[], name: string): string | undefined {
  return configs.find((entry) => entry.name === name)?.value ?? undefined
}

/** Returns the configs that the target gets from the source. Both topics inherit the others from the same cluster. */
export function ownConfigs(configs: readonly ConfigEntry[]): Configs {
  return Object.fromEntries(
    configs.flatMap(({ name, value, source }) =>
      source === 'topic' && value !== null && !transientConfigs.includes(name) ? [[name, value]] : [],
    ),
  )
}

/** Returns the held values of the configs that this cluster knows. */
export function heldConfigs(configs: readonly ConfigEntry[]): Configs {
  return Object.fromEntries(Object.entries(heldValues).filter(([name]) => configValue(configs, name) !== undefined))
}

/** Whether a copy holds the configs of this topic. */
export function isHeld(configs: readonly ConfigEntry[]): boolean {
  return configValue(configs, 'max.message.bytes') === heldValues['max.message.bytes']
}

/** Returns the values to restore. `earlier` applies to the configs that still have their held values. */
export function savedConfigs(configs: readonly ConfigEntry[], earlier: SavedConfigs = {}): SavedConfigs {
  const own = ownConfigs(configs)
  return Object.fromEntries(
    Object.entries(heldConfigs(configs)).map(([name, held]) => [
      name,
      (own[name] === held && Object.hasOwn(earlier, name) ? earlier[name] : own[name]) ?? null,
    ]),
  )
}

/** Sets configs of the target. Throws KafkaError. */
export function setConfigs({ cluster, target, timeoutMs }: CopyJob, values: SavedConfigs): Promise<void> {
  const changes = Object.entries(values).map(([name, value]) => ({ name, value }))
  return alterConfigs(cluster, { type: 'topic', name: target }, changes, timeoutMs)
}

/**
 * Waits until the target's configs are in force, because Kafka's brokers apply a change after the response. The leaders
 * must have it, and the other brokers get a limited time. Throws KafkaError.
 */
export async function untilApplied(job: CopyJob, state: 'held' | 'restored'): Promise<void> {
  const { cluster, target, timeoutMs } = job
  const check = async (): Promise<void> => {
    cluster.markStale(target)
    const topic = await cluster.topic(target)
    for (const id of new Set(topic.partitions.map(({ partition }) => cluster.ledPartition(topic, partition).leader))) {
      const configs = (await topicsConfigsOn(await cluster.broker(id), [target], null)).get(target)
      if (configs === undefined || isHeld(configs) !== (state === 'held'))
        throw new ClientError('timeout', `Broker ${id} has not applied the configs of topic "${target}".`)
    }
  }
  await cluster.retry(timeoutMs, check, isTransient)
  await awaitAgreement(cluster, [target], '', timeoutMs)
}
