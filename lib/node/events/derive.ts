/** Derives the events of an entry of the metadata log from the images before and after that entry. */
import { unreachable } from '../../common/assert.ts'
import type { Epoch, NodeId } from '../../common/ids.ts'
import { type EventBody, type LogPosition, type NodeEvent, without } from '../../common/metadata-events.ts'
import { forEachStep, type Steps } from '../../common/steps.ts'
import { electionIn } from '../metadata/election-note.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { ConfigRecord, MetadataRecord, MetadataVoter, RecordOf } from '../metadata/records.ts'
import { credentialKey, quotaKey } from '../metadata/security-image.ts'
import { PartitionEvents } from './partition-events.ts'
import { isSecretConfig } from './secrets.ts'

/** A committed entry of the metadata log. */
export interface LogEntry extends LogPosition {
  readonly epoch: Epoch
  readonly records: readonly MetadataRecord[]
}

/** Returns the events of an entry. A cause, such as a fencing, precedes the partition changes that result from it. */
export function* eventsOf(entry: LogEntry, before: MetadataImage, after: MetadataImage): Steps<EventBody[]> {
  const { epoch, records } = entry
  const events: EventBody[] = []
  if (epoch > before.epoch)
    events.push({ kind: 'election', epoch, nodeId: null, previousNodeId: null, reason: null, ...electionIn(records) })
  const partitions = new PartitionEvents(before, after)
  yield* forEachStep(records, (record) => {
    events.push(...partitions.add(record), ...eventsOfRecord(record, before))
  })
  return events.concat(partitions.finish())
}

function eventsOfRecord(record: MetadataRecord, before: MetadataImage): readonly EventBody[] {
  switch (record.type) {
    case 'registerBroker': {
      const { brokerId, fenced } = record
      const registration = nodeEvent(brokerId, before.brokers.has(brokerId) ? 'restarted' : 'registered')
      return fenced ? [registration] : [registration, nodeEvent(brokerId, 'unfenced')]
    }
    case 'fenceBroker':
      return [nodeEvent(record.brokerId, record.fenced ? 'fenced' : 'unfenced', record.reason)]
    case 'unregisterBroker':
      return [nodeEvent(record.brokerId, 'unregistered')]
    case 'brokerState':
      return stateEvents(record, before)
    case 'config':
      return configEvents(record, before)
    case 'voters':
      return voterEvents(before.voters.voters, record.voters)
    case 'featureLevel': {
      const [{ name, level }, oldLevel] = [record, before.features.get(record.name) ?? 0]
      return level === oldLevel ? [] : [{ kind: 'feature', name, oldLevel, level }]
    }
    case 'acl':
    case 'removeAcl': {
      const { type, ...acl } = record
      return [{ kind: 'acl', change: type === 'acl' ? 'created' : 'deleted', acl }]
    }
    case 'scramCredential':
    case 'removeScramCredential': {
      const { type, user, mechanism } = record
      const stored = before.security.credentials.has(credentialKey(user, mechanism)) ? 'replaced' : 'created'
      return [{ kind: 'user', user, mechanism, change: type === 'scramCredential' ? stored : 'deleted' }]
    }
    case 'clientQuota': {
      const { entity, key: name, value = null } = record
      const oldValue = before.security.quotas.get(quotaKey(entity))?.values.get(name) ?? null
      return value === oldValue ? [] : [{ kind: 'quota', entity, name, oldValue, value }]
    }
    case 'topic':
    case 'removeTopic':
    case 'partition':
    case 'partitionChange':
    case 'producerIds':
    case 'extension':
    case 'noOp':
      return []
    default:
      return unreachable(record)
  }
}

function nodeEvent(nodeId: NodeId, change: NodeEvent['change'], reason: string | null = null): NodeEvent {
  return { kind: 'node', nodeId, change, reason }
}

function stateEvents(record: RecordOf<'brokerState'>, { brokers }: MetadataImage): readonly EventBody[] {
  const { brokerId, isDiskFull, isShuttingDown } = record
  const { isDiskFull: wasFull = false, isShuttingDown: wasShuttingDown = false } = brokers.get(brokerId) ?? {}
  return [
    ...(isDiskFull === wasFull ? [] : [nodeEvent(brokerId, isDiskFull ? 'diskFailed' : 'diskRecovered')]),
    ...(isShuttingDown && !wasShuttingDown ? [nodeEvent(brokerId, 'shuttingDown')] : []),
  ]
}

function configEvents(record: ConfigRecord, { configs }: MetadataImage): readonly EventBody[] {
  const { resourceType, resourceName, name, value = null } = record
  const oldValue = configs.get(configKey(resourceType, resourceName))?.get(name) ?? null
  if (value === oldValue) return []
  const isSecret = isSecretConfig(record)
  const values = isSecret ? { oldValue: null, value: null } : { oldValue, value }
  return [{ kind: 'config', resourceType, resourceName, name, ...values, isSecret }]
}

function voterEvents(before: readonly MetadataVoter[], after: readonly MetadataVoter[]): readonly EventBody[] {
  const idsOf = (voters: readonly MetadataVoter[]): readonly NodeId[] => voters.map(({ id }) => id)
  const [added, removed] = [without(idsOf(after), idsOf(before)), without(idsOf(before), idsOf(after))]
  const moved = idsOf(after.filter(({ id, address }) => before.some((old) => old.id === id && old.address !== address)))
  return added.length + removed.length + moved.length === 0
    ? []
    : [{ kind: 'voters', added, removed, moved, voters: idsOf(after) }]
}
