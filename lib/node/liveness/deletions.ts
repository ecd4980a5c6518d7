/** The deletions of topics that a peer reports to a broker without a lease, whose metadata may lack them. */
import type { Offset, Uuid } from '../../common/ids.ts'

/** A deletion of a topic that had a replica on the broker. */
export interface Deletion {
  /** Undefined for the deletions that no longer fit in the list, which may concern any topic. */
  readonly topicId: Uuid | undefined
  readonly endOffset: Offset
}

/** The limit keeps the response to a ping small. */
const maxDeletions = 100

/** Returns the list with further deletions. Beyond the limit, the oldest ones are merged into one without a topic. */
export function withDeletions(known: readonly Deletion[], added: readonly Deletion[]): readonly Deletion[] {
  const ends = new Map<Uuid | undefined, Offset>()
  for (const { topicId, endOffset } of [...known, ...added])
    ends.set(topicId, Math.max(endOffset, ends.get(topicId) ?? 0))
  const all = [...ends]
    .map(([topicId, endOffset]) => ({ topicId, endOffset }))
    .sort((a, b) => a.endOffset - b.endOffset)
  const merged = all.at(-maxDeletions - 1)
  return merged === undefined ? all : [{ topicId: undefined, endOffset: merged.endOffset }, ...all.slice(-maxDeletions)]
}

/** Whether a topic may be among the deletions that come after the metadata that has been applied. */
export function mayBeDeleted(deletions: readonly Deletion[], topicId: Uuid, applied: Offset): boolean {
  return deletions.some((deletion) => deletion.endOffset > applied && (deletion.topicId ?? topicId) === topicId)
}
