/** The rules for commands that can see only a part of a cluster. */
import { describeDisks } from '../../../client/admin/log-dirs.ts'
import { type Gap, gapInCounts, viewTopics } from '../../../client/admin/views.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import { say } from './output.ts'

const grantAdvice = `An administrator can grant the permission with: samsa acl allow USER to describe '*'`

/** Warns about a gap. */
export function noteGap(gap: Gap | undefined): void {
  if (gap !== undefined) say(`samsa: warning: ${gap.message}`)
}

/** Ends a list: warns if ACLs limit it, and throws Failure if an outage does, because a later list will have more. */
export function finishList(gap: Gap | undefined): void {
  if (gap?.kind === 'unavailable')
    throw new Failure(exit.unreachable, gap.message, { advice: '"samsa status" shows which nodes are down.' })
  noteGap(gap)
}

/** Throws Failure if an operation on all topics is known to miss some, and warns if it may. */
export function requireComplete(gap: Gap | undefined, consequence: string): void {
  if (gap?.kind === 'hidden')
    throw new Failure(exit.denied, `${consequence}: ${gap.message}`, {
      advice: `Name the topics instead.\n${grantAdvice}`,
    })
  finishList(gap)
}

/**
 * Throws Failure if the nodes, or any node by default, have replicas that the user cannot see and therefore cannot
 * move. Returns a gap if that cannot be ruled out.
 */
export async function requireVisibleReplicas(
  cluster: Cluster,
  ids: readonly number[] | undefined,
  timeoutMs: number,
): Promise<Gap | undefined> {
  const { visible, hidden } = await viewTopics(cluster, 'topics', timeoutMs)
  const count =
    hidden.knowledge === 'unsupported'
      ? await countOnDisks(cluster, new Set(visible.map(({ name }) => name)), ids, timeoutMs)
      : hidden.partitions.filter(({ replicas }) => replicas.some((id) => ids?.includes(id) ?? true)).length
  if (count === 0) return gapInCounts(hidden)
  const place = ids === undefined ? '' : ` on ${nodeNames(ids)}`
  throw new Failure(
    exit.denied,
    `cannot move all replicas: ACLs hide ${plural(count, 'partition')}${place} from this user.`,
    { advice: grantAdvice },
  )
}

/** Counts the hidden partitions on running brokers. Apache Kafka does not apply topic ACLs to DescribeLogDirs. */
async function countOnDisks(
  cluster: Cluster,
  visible: ReadonlySet<string>,
  ids: readonly number[] | undefined,
  timeoutMs: number,
): Promise<number> {
  const disks = [...(await describeDisks(cluster, timeoutMs))].filter(([id]) => ids?.includes(id) ?? true)
  const keys = new Set(disks.flatMap(([, { replicaBytes }]) => [...replicaBytes.keys()]))
  const unlisted = Array.from(keys, (key) => key.replace(/-\d+$/, '')).filter((topic) => !visible.has(topic))
  // A topic that has just been created or deleted is not listed either.
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata([...new Set(unlisted)]))
  const denied = new Set(topics.flatMap(({ name, error }) => (error === 'TOPIC_AUTHORIZATION_FAILED' ? name : [])))
  return unlisted.filter((topic) => denied.has(topic)).length
}
