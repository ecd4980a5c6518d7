/**
 * Keeps a sink whose offsets have expired or were deleted from writing its topics again. The status topic, which does
 * not expire, records the topics for which the sink has had offsets.
 */
import { shellWord } from '../../common/shell-word.ts'
import { committedOffsets } from '../../client/admin/group-offsets.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import type { Task } from './task.ts'
import { ConfigError } from './types.ts'

const timeoutMs = 30_000

/** Records that the sink's group has an offset in these topics. Throws KafkaError. */
export async function noteOffsets({ setup, cluster }: Task, groupId: string, topics: readonly string[]): Promise<void> {
  for (const topic of new Set(topics)) {
    const topicId = cluster.knownTopic(topic)?.id
    if (topicId !== undefined) await setup.state.putTopic(setup.name, setup.task, topic, offsetsId(groupId, topicId))
  }
}

/** Throws ConfigError if the sink has lost its offsets in one of these topics. Also throws KafkaError. */
export async function requireOffsets(task: Task, groupId: string, topics: readonly string[]): Promise<void> {
  const { cluster, setup } = task
  const { name, state } = setup
  // A note is written after its commit, so reading the notes first cannot mistake a first commit for a loss.
  const notes = new Map(topics.map((topic) => [topic, state.offsetsIdOf(name, topic)]))
  const offsets = await committedOffsets(new GroupCoordinator(cluster, groupId), timeoutMs)
  const committed = new Set(offsets.map(({ topic }) => topic))
  const { topics: infos } = await cluster.retry(timeoutMs, () => cluster.metadata([...notes.keys()]))
  const lost = infos.find((info) => !committed.has(info.name) && notes.get(info.name) === offsetsId(groupId, info.id))
  if (lost !== undefined)
    throw new ConfigError(
      `The sink has written records of topic "${lost.name}", but the offsets of group "${groupId}" have expired or were deleted. ` +
        `Stop the connector, and set them with "samsa group reset ${shellWord(groupId)} --topic ${lost.name}"; --to-earliest writes all records again.`,
    )
  await noteOffsets(
    task,
    groupId,
    topics.filter((topic) => committed.has(topic)),
  )
}

/** Another group, or a recreated topic, rightly starts without offsets. */
function offsetsId(groupId: string, topicId: string): string {
  return `${topicId} ${groupId}`
}
