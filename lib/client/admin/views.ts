/**
 * Lists that state whether they are complete. Only a view without a gap can prove "none", "all" or a total. All
 * functions throw ResponseError and ClientError.
 */
import type { Millis } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { type ListedGroup, listGroups } from './groups.ts'
import { describeHidden, type HiddenTopics } from './hidden-topics.ts'

/** The reason why a view is not known to be complete. */
export interface Gap {
  /** Entries are `hidden` by ACLs, or `unavailable` during an outage. An `unverified` view may still be complete. */
  readonly kind: 'hidden' | 'unavailable' | 'unverified'
  readonly message: string
}

/** The entries that a user can see now. */
export interface View<Entry> {
  readonly visible: readonly Entry[]
  /** Undefined if there are no other entries. */
  readonly gap: Gap | undefined
}

/** The topics of a cluster, with a summary of the hidden ones. */
export interface TopicsView extends View<TopicInfo> {
  readonly hidden: HiddenTopics
}

/** The topics that a list must have to be complete: all, or only those that are not internal. */
export type TopicScope = 'topics' | 'userTopics'

/** Lists the topics, including the internal ones. */
export async function viewTopics(cluster: Cluster, scope: TopicScope, timeoutMs: Millis): Promise<TopicsView> {
  const [{ topics }, hidden] = await Promise.all([
    cluster.retry(timeoutMs, () => cluster.metadata(null)),
    describeHidden(cluster, timeoutMs),
  ])
  return { visible: topics, gap: gapOf(hidden, scope), hidden }
}

/** Returns the gap in a list of all topics that the caller has from another source. */
export async function topicsGap(cluster: Cluster, scope: TopicScope, timeoutMs: Millis): Promise<Gap | undefined> {
  return gapOf(await describeHidden(cluster, timeoutMs), scope)
}

function gapOf(hidden: HiddenTopics, scope: TopicScope): Gap | undefined {
  if (hidden[scope] === 0) return gapInCounts(hidden)
  return { kind: 'hidden', message: `ACLs hide ${plural(hidden[scope], 'topic')} from this user.` }
}

/** Returns the gap that remains after the hidden partitions have been added to the visible ones. */
export function gapInCounts({ knowledge }: HiddenTopics): Gap | undefined {
  if (knowledge === 'counted') return undefined
  const reason =
    knowledge === 'denied'
      ? 'counting others needs the DESCRIBE permission on the cluster'
      : 'this cluster does not report whether there are others'
  return { kind: 'unverified', message: `This covers only the topics that this user may describe; ${reason}.` }
}

const offsetsTopic = '__consumer_offsets'

/** Lists the groups. No broker lists a group whose partition of the offsets topic has no leader. */
export async function viewGroups(cluster: Cluster, timeoutMs: Millis): Promise<View<ListedGroup>> {
  const hidden = await describeHidden(cluster, timeoutMs)
  if (hidden.knowledge === 'denied') {
    const message = 'This covers only the groups that this user may describe, and whose coordinator is running.'
    return { visible: await listGroups(cluster, timeoutMs), gap: { kind: 'unverified', message } }
  }
  const unnamed = hidden.partitions.filter(({ topic }) => topic === offsetsTopic)
  const visible = await listGroups(cluster, timeoutMs)
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(unnamed.length > 0 ? [] : [offsetsTopic]))
  return { visible, gap: offlineGap('groups', topics, unnamed) }
}

/** Lists the visible groups, and waits for missing coordinators. Throws COORDINATOR_NOT_AVAILABLE. */
export function listAllGroups(cluster: Cluster, timeoutMs: Millis): Promise<readonly ListedGroup[]> {
  return cluster.retry(timeoutMs, async () => {
    const { visible, gap } = await viewGroups(cluster, 0)
    if (gap?.kind === 'unavailable') throw new ResponseError('COORDINATOR_NOT_AVAILABLE', '', gap.message)
    return visible
  })
}

/** Returns the gap in a list of transactions, which needs a response from the leader of every partition. */
export async function transactionsGap(cluster: Cluster, timeoutMs: Millis): Promise<Gap | undefined> {
  const { visible, hidden, gap } = await viewTopics(cluster, 'topics', timeoutMs)
  return offlineGap('transactions', visible, hidden.partitions) ?? gap
}

function offlineGap(
  entries: string,
  topics: readonly TopicInfo[],
  hidden: HiddenTopics['partitions'],
): Gap | undefined {
  const names = topics.flatMap(({ name, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map(({ partition }) => `${name}/${partition}`),
  )
  const count = names.length + hidden.filter(({ leader }) => leader < 0).length
  if (count === 0) return undefined
  const example = names.length === 0 ? '' : `, such as ${names[0]}`
  const message = `Some ${entries} may be missing, because ${plural(count, 'partition has', 'partitions have')} no leader${example}.`
  return { kind: 'unavailable', message }
}
