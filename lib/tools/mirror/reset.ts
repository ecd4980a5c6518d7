/**
 * Ends an attempt by deleting its copy. The positions of moved groups are first committed in the source, from where the
 * next attempt copies them, so an interrupted reset loses nothing. All functions throw Failure and KafkaError.
 */
import type { NewOffset } from '../../client/admin/group-offsets.ts'
import { type GroupOfKind, setGroupPositions } from '../../client/admin/group-positions.ts'
import { type GroupOffsets, offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import { deleteTopics } from '../../client/admin/topics.ts'
import { type Range, wholeRanges } from '../../client/consumer/ranges.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'
import { firstUncopied } from './comparison.ts'
import { markedEnd } from './migration-state.ts'
import { RecordReader } from './read-log.ts'
import { idOf, type Migration, partitionsOf } from './read-migrations.ts'
import { isMirrorOffset, isOwnGroup, partitionName, type Route } from './route.ts'
import { isOfRollback, translateStored } from './stored-position.ts'
import { topicConflict } from './topic-failure.ts'

export interface ResetPlan {
  /** The name in the target. */
  readonly topic: string
  /** The offsets to commit in the source. */
  readonly groups: readonly (GroupOfKind & { readonly offsets: readonly NewOffset[] })[]
  /** The groups whose offsets in the copy are not kept, because they are not selected or their topic is gone. */
  readonly droppedGroups: readonly string[]
  /** The parts of the copy that the source has deleted or replaced. */
  readonly discarded: readonly Range[]
}

/** The relation of a partition of the copy to the source. */
interface Overlap {
  readonly discarded: readonly Range[]
  /** Returns the source offset at which a group skips nothing that it has not read in the copy. */
  readonly translate: (offset: Offset) => Offset | undefined
}

/** Plans the reset of a topic that exists in the target. It fails if records were only ever written there. */
export async function planReset(route: Route, migration: Migration, timeoutMs: Millis): Promise<ResetPlan> {
  const { source, target } = route
  const [name, topic] = [migration.name, route.rename(migration.name)]
  await loadCodecs()
  const moved = await stoppedGroups(route, topic, timeoutMs)
  const copies = await wholeRanges(target, partitionsOf(target, topic), timeoutMs, 'readUncommitted')
  const originals = await wholeRanges(source, partitionsOf(source, name), timeoutMs, 'readCommitted')
  const overlaps: Overlap[] = []
  for (const copy of copies)
    overlaps.push(await overlapOf(route, migration, copy, originals[copy.partition], timeoutMs))
  const ids = new Set(
    moved.flatMap(({ groupId }) => (route.translates(groupId) && migration.state !== 'recreated' ? groupId : [])),
  )
  const inSource = await offsetsByGroup(source, new Set([name]), timeoutMs, (id) => ids.has(id))
  const groups = moved.flatMap(({ groupId, isShare, offsets }) => {
    const original = inSource.find((group) => group.groupId === groupId)
    if (original?.error !== undefined) throw original.error
    // A group that runs in the source has its position there.
    if (!ids.has(groupId) || (original?.hasMembers === true && original.offsets.length > 0)) return []
    const committed = new Map(original?.offsets.map(({ partition, offset }) => [partition, offset]))
    const ahead = offsets.flatMap(({ partition, metadata, ...commit }) => {
      const offset = overlaps[partition]?.translate(commit.offset) ?? -1
      return offset > (committed.get(partition) ?? -1) ? { topic: name, partition, offset, metadata } : []
    })
    return ahead.length === 0 ? [] : { groupId, isShare, offsets: ahead }
  })
  return {
    topic,
    groups,
    droppedGroups: moved.map(({ groupId }) => groupId).filter((id) => !ids.has(id)),
    discarded: overlaps.flatMap(({ discarded }) => discarded).filter(({ from, to }) => from < to),
  }
}

export async function executeReset({ source, target }: Route, plan: ResetPlan, timeoutMs: Millis): Promise<void> {
  for (const group of plan.groups) await setGroupPositions(source, group, group.offsets, timeoutMs)
  const [outcome] = await deleteTopics(target, [plan.topic], timeoutMs)
  if (outcome?.error !== undefined) throw failureOf(outcome.error, plan.topic)
}

/** Returns the groups with offsets in the copy, and fails if those offsets can still change. */
async function stoppedGroups(route: Route, topic: string, timeoutMs: Millis): Promise<readonly GroupOffsets[]> {
  const all = await offsetsByGroup(route.target, new Set([topic]), timeoutMs, (id) => !isOwnGroup(route, id))
  for (const { error } of all) if (error !== undefined) throw error
  const groups = all.filter(({ offsets }) => !offsets.every(isMirrorOffset))
  const active = groups.find(({ hasMembers }) => hasMembers)
  if (active === undefined) return groups
  throw new Failure(exit.conflict, `group "${active.groupId}" has members and offsets of "${topic}" in the target.`, {
    advice: 'Stop those members, so that their position can be kept, and run the command again.',
  })
}

async function overlapOf(
  route: Route,
  { name, state, marks, returnPositions }: Migration,
  copy: Range,
  original: Range | undefined,
  timeoutMs: Millis,
): Promise<Overlap> {
  const { from: start = 0, to: end = 0 } = original ?? {}
  const outside = (equalEnd: Offset, copiedEnd: Offset): readonly Range[] => [
    { ...copy, to: Math.min(start, equalEnd) },
    { ...copy, from: Math.max(copy.from, equalEnd), to: copiedEnd },
  ]
  if (state === 'recreated') return { discarded: [copy], translate: () => undefined }
  if (state === 'reserved') {
    const common = { ...copy, topic: name, from: Math.max(start, copy.from), to: Math.min(end, copy.to) }
    const equalEnd = await firstUncopied(route, common, timeoutMs)
    return { discarded: outside(equalEnd, copy.to), translate: (offset) => original && Math.min(offset, equalEnd) }
  }
  const mark = markedEnd(marks, copy.partition)
  const stored = returnPositions.get(copy.partition)
  const position = stored && isOfRollback(stored, mark, idOf(route.target, copy.topic)) ? stored : undefined
  const offset = await firstWrite(route, { ...copy, from: Math.max(copy.from, position?.offset ?? mark) }, timeoutMs)
  if (offset !== undefined)
    throw topicConflict(
      name,
      state === 'open' ? 'rename' : 'roll-back',
      `${partitionName(copy)} has records in the target from offset ${offset} on that were not copied to the source.`,
    )
  // Version 0.6.0 did not store whether a rollback had shared its target with other producers.
  const translate = (from: Offset): Offset =>
    (position?.appendedFrom === undefined ? undefined : translateStored(position, from)) ?? Math.min(from, mark)
  return {
    discarded: outside(Math.min(mark, end), mark),
    translate: (from) => original && Math.min(translate(from), end),
  }
}

/** Returns the offset of the first committed record or open transaction in a range of the target. */
async function firstWrite({ target }: Route, range: Range, timeoutMs: Millis): Promise<Offset | undefined> {
  const [{ to: stable }] = (await wholeRanges(target, [range], timeoutMs, 'readCommitted')) as [Range]
  const record = await new RecordReader(target, { ...range, to: stable }, timeoutMs).read()
  return record?.offset ?? (stable < range.to ? stable : undefined)
}
