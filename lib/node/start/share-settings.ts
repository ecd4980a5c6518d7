/** Derives the options of share groups from a node's static configs and from the dynamic configs in the metadata. */
import type { NodeId } from '../../common/ids.ts'
import { deadLetterTopicProblem } from '../../config/dead-letter-topics.ts'
import type { ConfigTexts } from '../../config/effective.ts'
import { groupValue, ownGroupValue, parseOffsetReset } from '../../config/group-overrides.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { ShareOptions } from '../broker/share/share-service.ts'
import type { ShareSettings } from '../broker/share/types.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import { effectiveConfig } from './settings.ts'

/** Returns the options. The settings of a group are cached until the configs change. */
export function shareOptions(nodeId: NodeId, node: BrokerConfig): ShareOptions {
  const configOf = effectiveConfig(nodeId, node)
  const cache = new Map<ConfigTexts | undefined, ShareSettings>()
  let madeFor: MetadataImage['configs'] | undefined
  return {
    maxSessions: node['group.share.max.share.sessions'],
    settingsOf: (groupId, image) => {
      if (madeFor !== image.configs) cache.clear()
      madeFor = image.configs
      const own = image.configs.get(configKey('group', groupId))
      let settings = cache.get(own)
      if (settings === undefined) cache.set(own, (settings = settingsOf(own, configOf(image))))
      return settings
    },
    deadLetterProblemOf: (topic, image) => deadLetterTopicProblem(topic, image, configOf(image)),
  }
}

function settingsOf(own: ConfigTexts | undefined, broker: BrokerConfig): ShareSettings {
  return {
    lockDurationMs: groupValue('share.record.lock.duration.ms', own, broker),
    deliveryLimit: groupValue('share.delivery.count.limit', own, broker),
    maxLocks: groupValue('share.partition.max.record.locks', own, broker),
    allowsRenewal: ownGroupValue('share.renew.acknowledge.enable', own),
    initialOffset: parseOffsetReset(ownGroupValue('share.auto.offset.reset', own)) ?? 'latest',
    isolation: ownGroupValue('share.isolation.level', own) === 'read_committed' ? 'readCommitted' : 'readUncommitted',
    deadLetterTopic: ownGroupValue('errors.deadletterqueue.topic.name', own),
    copiesRecords: ownGroupValue('errors.deadletterqueue.copy.record.enable', own),
  }
}
