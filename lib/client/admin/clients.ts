/** Lists the clients of a Samsa cluster, and the last users of its topics. All functions throw KafkaError. */
import { operationCodes } from '../../common/acls.ts'
import type { ClientRejection, Rejection } from '../../common/client-rejections.ts'
import { cliClientId, isToolClient, toolClientIds } from '../../common/client-faults.ts'
import { nodeNames } from '../../common/enumeration.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { describeClients } from '../../protocol/schemas/10053-describe-clients.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError, KafkaError, ResponseError } from '../errors.ts'
import { withTimeLimit } from '../time-limit.ts'
import { allowedClusterOperations } from './acls.ts'
import { describeCluster } from './topics.ts'

/** A client id with its address and its user, and the time since its last request. */
export interface SeenClient {
  readonly clientId: string
  readonly host: string
  readonly principal: string
  readonly agoMs: Millis
}

/** A client, as all brokers together know it. */
export interface Client extends SeenClient {
  /** The name and the version of its library, or null if it has not sent them. */
  readonly software: string | null
  /** The `acks` of its last Produce request, or null if there was none. */
  readonly acks: number | null
  readonly connections: number
  readonly brokers: readonly NodeId[]
  readonly written: readonly string[]
  readonly read: readonly string[]
  /** Most recent first. */
  readonly rejections: readonly Rejection[]
}

/** The limits of what the brokers have observed. */
export interface Coverage {
  /** The time for which all responding brokers have observed their clients. */
  readonly observedMs: Millis
  /** Names the brokers that have not reported, whose clients are missing. */
  readonly incomplete: string | undefined
}

/** The last users of a topic, most recent first. */
export interface TopicUsers extends Coverage {
  readonly writers: readonly SeenClient[]
  readonly readers: readonly SeenClient[]
}

type Report = ResponseOf<typeof describeClients> & { readonly broker: NodeId }

const maxWaitMs: Millis = 3000

/** Returns the clients, with those that were rejected first, and then by their last request. */
export async function listClients(
  cluster: Cluster,
  timeoutMs: Millis,
): Promise<Coverage & { readonly clients: readonly Client[]; readonly evicted: number }> {
  const { reports, ...coverage } = await askBrokers(cluster, { includeClients: true, topics: [] }, timeoutMs)
  const entries = reports.flatMap(({ broker, clients }) => clients.map((client) => ({ ...client, broker })))
  const clients = groupedBy(entries, keyOf)
    .filter(([{ clientId }]) => clientId !== toolClientIds.control)
    .map((all): Client => {
      const [{ clientId, host, principal, agoMs }] = all
      const union = (key: 'written' | 'read'): readonly string[] =>
        [...new Set(all.flatMap((entry) => entry[key]))].sort()
      return {
        clientId,
        host,
        principal,
        agoMs,
        software: all.find(({ software }) => software !== '')?.software ?? null,
        acks: all.find(({ acks }) => acks !== -2)?.acks ?? null,
        connections: all.reduce((sum, { connections }) => sum + connections, 0),
        brokers: all.map(({ broker }) => broker).sort((a, b) => a - b),
        written: union('written'),
        read: union('read'),
        rejections: mergeRejections(all.flatMap(({ rejections }) => rejections)).map(
          ({ clientId: _id, host: _host, principal: _principal, ...rejection }) => rejection,
        ),
      }
    })
    .sort((a, b) => Number(b.rejections.length > 0) - Number(a.rejections.length > 0))
  return { ...coverage, clients, evicted: reports.reduce((sum, { evicted }) => sum + evicted, 0) }
}

/** Adds up the rejections that several brokers have reported for the same client and reason. */
export function mergeRejections(rejections: readonly ClientRejection[]): readonly ClientRejection[] {
  return groupedBy(rejections, (one) =>
    JSON.stringify([keyOf(one), one.reason, one.api, one.resourceName, one.detail]),
  ).map((all) => ({
    ...all[0],
    count: all.reduce((sum, { count }) => sum + count, 0),
    firstAgoMs: Math.max(...all.map(({ firstAgoMs }) => firstAgoMs)),
  }))
}

/** Returns whether the cluster has these reports, and the user may read them. Asking first avoids a logged denial. */
export async function mayListClients(cluster: Cluster): Promise<boolean> {
  if (!(await cluster.anyBroker()).isSamsa) return false
  return ((await allowedClusterOperations(cluster, 0)) & (1 << operationCodes.describe)) !== 0
}

/**
 * Returns the denied topics of the applications that have looked for a group's coordinator, most recent first. A
 * consumer may not get to join its group until it may describe its topics, so nothing else links it to the group.
 */
export async function denialsBeforeJoin(cluster: Cluster, groupId: string): Promise<readonly ClientRejection[]> {
  if (!(await mayListClients(cluster))) return []
  const { reports } = await askBrokers(cluster, { includeClients: true, topics: [] }, 0)
  const entries = reports
    .flatMap(({ clients }) => clients)
    .filter(({ clientId }) => clientId !== cliClientId && !isToolClient(clientId))
  // The two requests may have reached different brokers.
  const seekers = new Set(entries.filter(({ soughtGroups }) => soughtGroups.includes(groupId)).map(keyOf))
  return mergeRejections(entries.flatMap((entry) => (seekers.has(keyOf(entry)) ? entry.rejections : []))).filter(
    ({ reason, api, resourceName }) =>
      reason === 'TOPIC_AUTHORIZATION_FAILED' && /^Metadata$|GroupHeartbeat$/.test(api) && resourceName !== '',
  )
}

/** Returns the last users of each topic. */
export async function describeTopicUsers(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: Millis,
): Promise<Coverage & { readonly byTopic: ReadonlyMap<string, TopicUsers> }> {
  const { reports, observedMs, incomplete } = await askBrokers(
    cluster,
    { includeClients: false, topics: names },
    timeoutMs,
  )
  const byName = new Map<string, Report['topics'][number][]>()
  for (const topic of reports.flatMap(({ topics }) => topics)) addTo(byName, topic.name, topic)
  const byTopic = new Map(
    names.map((name) => {
      const all = byName.get(name) ?? []
      const latest = (key: 'writers' | 'readers'): readonly SeenClient[] =>
        groupedBy(
          all.flatMap((topic) => topic[key]),
          keyOf,
        ).map(([first]) => first)
      // A broker that does not know the topic yet has not observed it.
      const times = all.length < reports.length ? [0] : all.map((topic) => topic.observedMs)
      return [
        name,
        {
          observedMs: Math.min(observedMs, ...times),
          incomplete,
          writers: latest('writers'),
          readers: latest('readers'),
        },
      ]
    }),
  )
  return { observedMs, incomplete, byTopic }
}

/** Asks every registered broker, including the fenced ones. Throws ClientError if none reports. */
async function askBrokers(
  cluster: Cluster,
  request: { readonly includeClients: boolean; readonly topics: readonly string[] },
  timeoutMs: Millis,
): Promise<Coverage & { readonly reports: readonly Report[] }> {
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const unsupported = new ClientError(
    'unsupported',
    'No broker has reported its clients, which only Samsa 0.9.0 and later do.',
  )
  if (!(await cluster.anyBroker()).isSamsa) throw unsupported
  const ask = async (broker: NodeId): Promise<Report> => {
    // Use a spare connection, because an earlier release closes the connection on an unknown API key.
    const connection = await cluster.broker(broker, 'spare')
    const response = await connection.request(describeClients, request, { unadvertised: true })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    return { ...response, broker }
  }
  const asked = brokers.map(async ({ id, fenced }) =>
    fenced
      ? []
      : withTimeLimit(cluster.deps.clock, maxWaitMs, 'no response', ask(id)).catch((error: unknown) => {
          if (error instanceof ResponseError && error.error === 'CLUSTER_AUTHORIZATION_FAILED') throw error
          if (error instanceof KafkaError) return []
          throw error
        }),
  )
  const reports = (await Promise.all(asked)).flat()
  if (reports.length === 0) throw unsupported
  const silent = brokers.flatMap(({ id }) => (reports.some(({ broker }) => broker === id) ? [] : id))
  return {
    reports,
    observedMs: Math.min(...reports.map(({ observedMs }) => observedMs)),
    incomplete:
      silent.length === 0
        ? undefined
        : `The clients of ${nodeNames(silent)} are unknown: a broker that is down or runs an earlier release reports none.`,
  }
}

function keyOf({ clientId, host, principal }: Omit<SeenClient, 'agoMs'>): string {
  return JSON.stringify([clientId, host, principal])
}

/** Groups entries by a key. Both the groups and their entries are ordered with the most recent first. */
function groupedBy<T extends { readonly agoMs: Millis }>(
  entries: readonly T[],
  key: (entry: T) => string,
): (readonly [T, ...T[]])[] {
  const groups = new Map<string, T[]>()
  for (const entry of entries.toSorted((a, b) => a.agoMs - b.agoMs)) addTo(groups, key(entry), entry)
  return [...groups.values()] as [T, ...T[]][]
}
