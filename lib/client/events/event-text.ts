/** Describes each event of the metadata log in one sentence. */
import { type Acl, anyName } from '../../common/acls.ts'
import { enumeration, nodeNames } from '../../common/enumeration.ts'
import type { Timestamp } from '../../common/ids.ts'
import type {
  ConfigEvent,
  ElectionEvent,
  MetadataEvent,
  NodeEvent,
  QuotaEvent,
  TopicEvent,
} from '../../common/metadata-events.ts'
import { plural } from '../../common/quantities.ts'
import { type EventText, fencingReason, idList } from '../admin/history-text.ts'
import { countOf, partitionsText } from './partitions-text.ts'

/** Users choose names and values, which must neither end a line nor be mistaken for a part of the sentence. */
const quoted = (text: string): string => JSON.stringify(text)

/** Describes an event, including one of a kind that a later release has added. */
export function eventText(event: MetadataEvent): EventText {
  if (event.kind === 'leader' || event.kind === 'isr' || event.kind === 'reassignment') return partitionsText(event)
  return { text: sentenceOf(event), style: styleOf(event) }
}

/** A live view shows at most this many events. */
export const maxRecentEvents = 100

/** An event in a timeline. */
export interface TimelineEntry {
  readonly at: Timestamp
  readonly text: string
  readonly tone: 'bad' | 'good' | 'plain'
}

/** Describes an event for a timeline that ends at `now`. An unknown or later time is replaced by that time. */
export function timelineEntry(event: MetadataEvent, now: Timestamp): TimelineEntry {
  const { text, style } = eventText(event)
  const isRecovery = event.kind === 'node' && (event.change === 'unfenced' || event.change === 'diskRecovered')
  const at = event.timestamp < 0 ? now : Math.min(event.timestamp, now)
  return { at, text, tone: style === 'red' ? 'bad' : isRecovery ? 'good' : 'plain' }
}

function styleOf(event: MetadataEvent): EventText['style'] {
  if (event.kind === 'node') return event.change === 'fenced' || event.change === 'diskFailed' ? 'red' : undefined
  const isDeletion = event.kind === 'topic' && event.change === 'deleted'
  return isDeletion || event.kind === 'election' || event.kind === 'gap' ? 'yellow' : undefined
}

function sentenceOf(event: MetadataEvent): string {
  switch (event.kind) {
    case 'election':
      return electionText(event)
    case 'voters': {
      const changes = { added: event.added, removed: event.removed, 'given a new address': event.moved }
      const parts = Object.entries(changes).flatMap(([verb, ids]) =>
        ids.length === 0 ? [] : `${nodeNames(ids)} ${ids.length === 1 ? 'was' : 'were'} ${verb}`,
      )
      return `The voters are ${idList(event.voters)}: ${enumeration(parts)}.`
    }
    case 'node':
      return nodeText(event)
    case 'topic':
      return topicText(event)
    case 'config':
      return configText(event)
    case 'acl':
      return `An ACL was ${event.change}: ${aclText(event.acl)}.`
    case 'quota':
      return quotaText(event)
    case 'user':
      return `The ${event.mechanism} password of user ${quoted(event.user)} was ${event.change}.`
    case 'feature':
      return `Feature ${event.name} changed from level ${event.oldLevel} to ${event.level}.`
    case 'records':
      return `The entry has ${plural(event.records.length, 'record')} of epoch ${event.epoch}.`
    case 'gap':
      return event.offset === 0
        ? `The history begins at offset ${event.endOffset} of the metadata log.`
        : `The history lacks the offsets ${event.offset} to ${event.endOffset - 1} of the metadata log.`
    default:
      return `An event of kind ${quoted(event.kind)} occurred, which a later release can describe.`
  }
}

function electionText({ epoch, nodeId, previousNodeId, reason }: ElectionEvent): string {
  if (nodeId === null) return `A controller was elected for epoch ${epoch}.`
  const previous = `node ${previousNodeId}, the previous controller`
  const reasons: Readonly<Record<string, string>> = {
    startup: 'it had found no controller since its start',
    resigned: `${previous}, resigned`,
    connectionLost: `it lost its connection to ${previous}`,
    contactLost: `it stopped receiving responses from ${previous}`,
    reelected: 'its previous epoch had ended without a successor',
  }
  const why = reason === null ? '' : `: ${reasons[reason] ?? reason}`
  return `Node ${nodeId} was elected controller for epoch ${epoch}${why}.`
}

function nodeText({ nodeId, change, reason }: NodeEvent): string {
  const texts: Readonly<Record<NodeEvent['change'], string>> = {
    registered: 'registered as a broker',
    restarted: 'registered again after a restart',
    fenced: `was fenced${reason === null ? '' : `: ${fencingReason(reason)}`}`,
    unfenced: 'was unfenced, and can lead partitions',
    unregistered: 'was unregistered',
    shuttingDown: 'began a graceful shutdown',
    diskFailed: 'reported that its disk is full or stalled',
    diskRecovered: 'reported that its disk accepts writes again',
  }
  return `Node ${nodeId} ${Object.hasOwn(texts, change) ? texts[change] : `changed (${change})`}.`
}

function topicText({ topic, change, changes }: TopicEvent): string {
  const partitions = countOf(changes.flatMap(({ topics }) => topics))
  if (change === 'deleted') return `Topic ${topic} was deleted.`
  if (change === 'expanded') return `Topic ${topic} got ${plural(partitions, 'more partition')}.`
  const factor = changes[0]?.after.replicas.length ?? 0
  return `Topic ${topic} was created with ${plural(partitions, 'partition')} and replication factor ${factor}.`
}

function configText({ resourceType, resourceName, name, oldValue, value, isSecret }: ConfigEvent): string {
  const owners = {
    topic: `topic ${resourceName}`,
    broker: resourceName === '' ? 'all brokers' : `node ${resourceName}`,
    group: `group ${quoted(resourceName)}`,
  }
  const subject = `Config ${/^[\w.-]+$/.test(name) ? name : quoted(name)} of ${owners[resourceType]}`
  if (isSecret) return `${subject} changed; its value is secret.`
  const shown = (text: string | null): string =>
    text === null ? 'its default' : /^[\w.,-]+$/.test(text) ? text : quoted(text)
  return `${subject} changed from ${shown(oldValue)} to ${shown(value)}.`
}

function aclText({ permission, principal, operation, resourceType, patternType, resourceName, host }: Acl): string {
  const resources =
    patternType === 'prefixed'
      ? `every ${resourceType} with the prefix ${quoted(resourceName)}`
      : resourceType === 'cluster'
        ? 'the cluster'
        : resourceName === anyName
          ? `every ${resourceType}`
          : `${resourceType} ${quoted(resourceName)}`
  const from = host === anyName ? '' : ` from host ${quoted(host)}`
  return `${permission} ${quoted(principal)} the operation ${operation} on ${resources}${from}`
}

function quotaText({ entity, name, oldValue, value }: QuotaEvent): string {
  const kinds = { user: entity.user, 'client id': entity.clientId, address: entity.ip }
  const owners = Object.entries(kinds).flatMap(([kind, owner]) =>
    owner === undefined ? [] : owner === null ? `the default ${kind}` : `${kind} ${quoted(owner)}`,
  )
  return `Quota ${name} of ${owners.join(' with ')} changed from ${oldValue ?? 'none'} to ${value ?? 'none'}.`
}
