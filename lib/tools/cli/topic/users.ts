/** The last writers and readers of topics, and the selection of the topics that have none. */
import { userOf } from '../../../client/admin/client-text.ts'
import { describeTopicUsers, mayListClients, type SeenClient, type TopicUsers } from '../../../client/admin/clients.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import { listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { printable } from '../../../common/printable.ts'
import { duration } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'

const maxNamed = 3

/** Returns the users of the topics, or undefined if this cluster or this user cannot tell. */
export async function usersIfKnown(
  cluster: Cluster,
  names: readonly string[],
): Promise<ReadonlyMap<string, TopicUsers> | undefined> {
  try {
    if (names.length === 0 || !(await mayListClients(cluster))) return undefined
    return (await describeTopicUsers(cluster, names, 0)).byTopic
  } catch (error) {
    if (error instanceof KafkaError) return undefined
    throw error
  }
}

/** Returns a line for the writers and one for the readers. */
export function usersText({ writers, readers, observedMs, incomplete }: TopicUsers): readonly string[] {
  const none =
    incomplete === undefined
      ? `none in the last ${duration(observedMs)}`
      : 'unknown, because not all brokers have reported'
  const list = (users: readonly SeenClient[]): string =>
    users
      .slice(0, maxNamed)
      .map(({ clientId, host, principal, agoMs }) => {
        const user = principal === 'User:ANONYMOUS' ? '' : `${userOf(principal)} at `
        return `${printable(clientId) || 'a client'} (${user}${host}) ${duration(agoMs)} ago`
      })
      .join(', ') || none
  return [`last writers: ${list(writers)}`, `last readers: ${list(readers)}`]
}

/** Selects the topics that are unused for `periodMs`. Throws Failure unless all brokers have observed it. */
export async function unusedTopics(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  periodMs: number,
  timeoutMs: number,
): Promise<{ readonly unused: readonly TopicInfo[]; readonly observedMs: number }> {
  const { byTopic, observedMs, incomplete } = await describeTopicUsers(
    cluster,
    topics.map(({ name }) => name),
    timeoutMs,
  )
  if (incomplete !== undefined)
    throw new Failure(exit.unreachable, `cannot tell which topics are unused. ${incomplete}`, {
      advice: '"samsa status" shows which nodes are down.',
    })
  if (observedMs < periodMs)
    throw new Failure(
      exit.conflict,
      `cannot tell which topics were unused for ${duration(periodMs)}: the brokers have observed only the last ${duration(observedMs)}.`,
      {
        advice:
          'The restart or removal of a broker starts the observation again. Use a shorter time, or ask again later.',
      },
    )
  // A program reads its internal topics only when it restores its state, but needs them for as long as it exists.
  const groups = (await listGroups(cluster, timeoutMs)).map(({ groupId }) => `${groupId}-`)
  const isOfProgram = (name: string): boolean =>
    /-(changelog|repartition)$/.test(name) && groups.some((prefix) => name.startsWith(prefix))
  const idle = topics.filter(({ name }) => {
    const users = byTopic.get(name)
    return (
      users !== undefined &&
      !isOfProgram(name) &&
      users.observedMs >= periodMs &&
      [...users.writers, ...users.readers].every(({ agoMs }) => agoMs >= periodMs)
    )
  })
  // Brokers also write records themselves, such as dead letters.
  const timestamp = Math.floor(cluster.deps.clock.now() - periodMs)
  const queries = idle.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition }) => ({ topic, partition, timestamp })),
  )
  const written = new Set(
    (await listOffsets(cluster, queries, timeoutMs)).flatMap(({ topic, offset }) => (offset < 0 ? [] : topic)),
  )
  return { unused: idle.filter(({ name }) => !written.has(name)), observedMs }
}
