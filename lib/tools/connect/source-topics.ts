/** Gives a source access to the topics that it has written. */
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import { staleKeys } from './stale-keys.ts'
import type { Task } from './task.ts'
import type { SourceTopics } from './types.ts'

const timeoutMs = 60_000

export function sourceTopics(task: Task): SourceTopics {
  const { cluster, setup } = task
  const { name, state } = setup
  const partitionCounts: SourceTopics['partitionCounts'] = async (names) => {
    if (names.length === 0) return new Map()
    const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
    return new Map(
      topics.flatMap((topic) => (topic.partitions.length === 0 ? [] : [[topic.name, topic.partitions.length]])),
    )
  }
  // The high watermark includes the last transaction, whose markers may not have been written yet.
  const rangesOf = async (topic: string): Promise<readonly Range[]> => {
    const length = (await partitionCounts([topic])).get(topic) ?? 0
    const partitions = Array.from({ length }, (_, partition) => ({ topic, partition }))
    return wholeRanges(cluster, partitions, timeoutMs, 'readUncommitted')
  }
  return {
    topicOf: task.topicOf,
    otherWriters: (topic) => state.otherWriters(name, topic),
    partitionCounts,
    ends: async (topic) => (await rangesOf(topic)).map(({ to }) => to),
    async *deletionsBefore(topic, ends) {
      yield* staleKeys(task, await rangesOf(topic), ends)
    },
    publishWarnings: warningPublisher(task),
  }
}

function warningPublisher({ setup: { name, state, logger } }: Task): SourceTopics['publishWarnings'] {
  /** The state shows a write only after it has been read back. */
  const published = new Map<string, string>()
  return (warnings) => {
    const known = [...state.topics(name), ...published.keys(), ...warnings.flatMap(({ topic }) => topic ?? [])]
    for (const topic of new Set(known)) {
      const own = warnings.flatMap((warning) => ((warning.topic ?? topic) === topic ? warning.text : []))
      if (JSON.stringify(own) === (published.get(topic) ?? JSON.stringify(state.warningsOf(name, topic)))) continue
      published.set(topic, JSON.stringify(own))
      state.putWarnings(name, topic, own).catch((error: unknown) => {
        published.delete(topic)
        logger.warn({ topic, reason: String(error) }, 'failed to publish the warnings about a topic')
      })
    }
  }
}
