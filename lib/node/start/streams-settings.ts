/** Derives the settings of a streams group from its own configs and the broker's. */
import { groupValue, ownGroupValue } from '../../config/group-overrides.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { StreamsSettings } from '../coordinator/groups/shard-types.ts'

const delay = 'streams.initial.rebalance.delay.ms'
const standbys = 'streams.num.standby.replicas'
const tags = 'streams.rack.aware.assignment.tags'

export function streamsSettings(broker: BrokerConfig, own: ReadonlyMap<string, string> = new Map()): StreamsSettings {
  return {
    sessionTimeoutMs: groupValue('streams.session.timeout.ms', own, broker),
    heartbeatIntervalMs: groupValue('streams.heartbeat.interval.ms', own, broker),
    assignmentIntervalMs: groupValue('streams.assignment.interval.ms', own, broker),
    initialRebalanceDelayMs: own.has(delay) ? ownGroupValue(delay, own) : broker[`group.${delay}`],
    maxSize: broker['group.streams.max.size'],
    standbyReplicas: own.has(standbys)
      ? Math.min(ownGroupValue(standbys, own), broker['group.streams.max.standby.replicas'])
      : broker[`group.${standbys}`],
    rackAwareTags: own.has(tags) ? ownGroupValue(tags, own) : broker[`group.${tags}`],
  }
}
