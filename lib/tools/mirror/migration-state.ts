/**
 * The state machine of one topic's migration. The state is never stored: every subcommand derives it from both
 * clusters. Performs no I/O.
 *
 *     missing --run--> reserved --cutover--> cut-over --run in the opposite direction--> rolled-back
 *                         |                     |
 *                     recreated              diverged
 *
 * `reset` leads from each of these states to `missing`, which begins a new attempt. An attempt is a pair of topic ids.
 * Marks and positions name the topic in the other cluster, and are deleted with the topic in their own cluster.
 */
import type { Offset, TopicId } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import { type CutoverMark, reservedTopicId } from './route.ts'
import type { StoredPosition } from './stored-position.ts'
import { type Remedy, topicConflict, TopicFailure } from './topic-failure.ts'

export type MigrationState =
  /** The target has no such topic. */
  | 'missing'
  /** The target has a copy with the same offsets, which rejects producers. */
  | 'reserved'
  /** The target has the reserved copy of a topic that the source has deleted. */
  | 'recreated'
  /** The target is reserved for a restore, or for another source. */
  | 'foreign'
  /** The copy accepts producers, and the source still ends at the marks. */
  | 'cut-over'
  /** The copy accepts producers, and the source does not report its ends. */
  | 'unverified'
  /** The source has changed since the cutover, without a rollback. */
  | 'diverged'
  /** A mirror in the opposite direction has run since the cutover. */
  | 'rolled-back'
  /** The opposite view of `reserved`: the source is a copy of the target. */
  | 'original'
  /** The opposite view of a cutover: mirroring in this direction is a rollback. */
  | 'returning'
  /** The target is an ordinary topic, such as a renumbered copy. */
  | 'open'

/** One topic in one cluster. */
export interface TopicFacts {
  /** The reservation that a copy of this topic has. It contains the ids of the cluster and the topic. */
  readonly identity: string
  /** The topic's value of `samsa.restoring`. */
  readonly reservedFor: string
  /** The marks of the cutover that opened this topic, if that cutover came from the topic in the other cluster. */
  readonly marks: readonly CutoverMark[]
}

export interface MigrationFacts {
  readonly source: TopicFacts
  readonly target: TopicFacts | undefined
  /** The end of each source partition, or null if it is unknown. Only read if the target has marks. */
  readonly sourceEnds: readonly (Offset | null)[]
  /** The positions that rollbacks of any attempt have stored in the source, by partition. */
  readonly returnPositions: ReadonlyMap<number, StoredPosition>
  readonly sourceTopicIds: ReadonlySet<TopicId>
}

export function migrationState(facts: MigrationFacts): MigrationState {
  const { source, target, sourceEnds, returnPositions, sourceTopicIds } = facts
  if (target === undefined) return 'missing'
  if (target.reservedFor === source.identity) return 'reserved'
  if (target.reservedFor !== '') {
    const isSameCluster = target.reservedFor.startsWith(source.identity.replace(/[^:]*$/, ''))
    return isSameCluster && !sourceTopicIds.has(reservedTopicId(target.reservedFor)) ? 'recreated' : 'foreign'
  }
  if (source.reservedFor === target.identity) return 'original'
  if (target.marks.length === 0) return source.marks.length > 0 ? 'returning' : 'open'
  const copyId = reservedTopicId(target.identity)
  if ([...returnPositions.values()].some(({ topicId }) => topicId === copyId)) return 'rolled-back'
  if (sourceEnds.some((end, partition) => end !== null && end !== markedEnd(target.marks, partition))) return 'diverged'
  return sourceEnds.includes(null) ? 'unverified' : 'cut-over'
}

/** Returns the offset below which both logs were equal at the cutover. A partition that was added later has none. */
export function markedEnd(marks: readonly CutoverMark[], partition: number): Offset {
  return marks.find((mark) => mark.partition === partition)?.offset ?? 0
}

/** The intent of a subcommand. The cutover also keeps offsets. */
export type Action = 'keep-offsets' | 'renumber' | 'append' | 'status' | 'reset'

interface Obstacle {
  readonly blocks: readonly Action[]
  readonly problem: string
  readonly remedy: Remedy
}

const obstacles: Readonly<Partial<Record<MigrationState, Obstacle>>> = {
  reserved: { blocks: ['renumber', 'append'], problem: 'is being copied with its offsets', remedy: 'keep-offsets' },
  recreated: {
    blocks: ['keep-offsets', 'renumber', 'append', 'status'],
    problem: 'was recreated in the source, and the target has a copy of the deleted topic',
    remedy: 'reset',
  },
  foreign: {
    blocks: ['keep-offsets', 'renumber', 'append', 'status', 'reset'],
    problem: 'is reserved in the target for a restore or another source',
    remedy: 'rename',
  },
  diverged: {
    blocks: ['keep-offsets', 'status'],
    problem: 'has grown in the source after its cutover, or was truncated there',
    remedy: 'reset-or-resend',
  },
  'rolled-back': {
    blocks: ['keep-offsets', 'renumber', 'status'],
    problem: 'was rolled back after its cutover, so its copy no longer follows the source',
    remedy: 'reset',
  },
  original: {
    blocks: ['keep-offsets', 'renumber', 'reset'],
    problem: 'is a copy of the topic in the target, and has not been cut over',
    remedy: 'use-original',
  },
  returning: {
    blocks: ['keep-offsets', 'reset'],
    problem: 'was cut over in the opposite direction, so the target has the original',
    remedy: 'renumber',
  },
  open: {
    blocks: ['keep-offsets'],
    problem: 'already exists in the target, but offsets can only be kept in a topic that the mirror creates',
    remedy: 'rename-or-reset',
  },
}

/** Returns the reason why a topic in this state does not allow an action, if there is one. */
export function obstacleTo(
  action: Action,
  { name, state }: { readonly name: string; readonly state: MigrationState },
): TopicFailure | undefined {
  if (state === 'unverified') {
    const message = `the source does not report the ends of topic "${name}", so its cutover cannot be verified.`
    return new TopicFailure(name, 'retry', new Failure(exit.unreachable, message))
  }
  const obstacle = obstacles[state]
  if (obstacle?.blocks.includes(action) !== true) return undefined
  return topicConflict(name, obstacle.remedy, `topic "${name}" ${obstacle.problem}.`)
}
