/** Reads the facts from which the state of a migration follows. All functions throw Failure and KafkaError. */
import { describeTopicsConfigs } from '../../client/admin/configs.ts'
import { partitionBounds } from '../../client/admin/group-offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { groupByTopic, type NamedPartition } from '../../client/topic-partition.ts'
import { restoringConfig } from '../../common/backup.ts'
import { type Millis, type TopicId, zeroUuid } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import { type MigrationFacts, type MigrationState, migrationState } from './migration-state.ts'
import { readParkingNotes } from './parking-notes.ts'
import { type CutoverMark, ownOffsets, readCutoverMarks, reservationFor, type Route } from './route.ts'
import { parsePosition } from './stored-position.ts'
import type { TopicFailure } from './topic-failure.ts'

/** The current attempt to migrate one topic of the source. */
export interface Migration extends Pick<MigrationFacts, 'returnPositions'> {
  readonly name: string
  readonly state: MigrationState
  /** The reservation of a copy that keeps the offsets of this topic. */
  readonly reservation: string
  /** The ends at which the topic was cut over. */
  readonly marks: readonly CutoverMark[]
  /** The ends at which the topic was cut over in the opposite direction. */
  readonly returnMarks: readonly CutoverMark[]
  /** The failure for which a mirror has parked the topic. */
  readonly parked: TopicFailure | undefined
}

/** The result of listing the topics, which has also put their metadata into the caches of both clients. */
interface Listing {
  readonly sourceId: string | null
  readonly targetId: string | null
  readonly names: readonly string[]
  /** The source names of the topics that exist in the target. */
  readonly copied: ReadonlySet<string>
}

export async function readMigrations(route: Route, listing: Listing, timeoutMs: Millis): Promise<readonly Migration[]> {
  const { source, target, rename, groupId } = route
  const copied = [...listing.copied]
  const identities = new Map(listing.names.map((name) => [name, reservationFor(listing.sourceId, idOf(source, name))]))
  const inTarget = await readReservations(target, copied.map(rename), timeoutMs)
  const opened = copied.filter((name) => inTarget.get(rename(name)) === '')
  const inSource = await readReservations(source, opened, timeoutMs)
  // Marks are written before a topic is released, so they are read after its configs.
  const marksIn = async (cluster: Cluster) =>
    groupByTopic(opened.length === 0 ? [] : await readCutoverMarks(cluster, groupId, timeoutMs))
  const [forward, backward] = await Promise.all([marksIn(target), marksIn(source)])
  const marked = opened.filter((name) => forward.has(rename(name))).flatMap((name) => partitionsOf(source, name))
  // A rollback stores a position before its first record, so the positions are read after the ends.
  const ends = groupByTopic(await partitionBounds(source, marked, timeoutMs))
  const positions = groupByTopic(marked.length === 0 ? [] : await ownOffsets(source, groupId, timeoutMs))
  const hasOthers = copied.some((name) => !['', identities.get(name)].includes(inTarget.get(rename(name))))
  const all = hasOthers ? (await source.retry(timeoutMs, () => source.metadata(null))).topics : []
  const sourceTopicIds = new Set(all.map(({ id }) => id))
  const noteOf = copied.length === 0 ? undefined : await readParkingNotes(route, timeoutMs)
  return Array.from(identities, ([name, reservation]) => {
    const identity = reservationFor(listing.targetId, idOf(target, rename(name)))
    const reservedFor = inTarget.get(rename(name))
    const marks =
      forward.get(rename(name))?.filter((mark) => reservedFor === '' && mark.reservation === reservation) ?? []
    const returnMarks = backward.get(name)?.filter((mark) => mark.reservation === identity) ?? []
    const returnPositions = new Map(positions.get(name)?.map((commit) => [commit.partition, parsePosition(commit)]))
    const state = migrationState({
      source: { identity: reservation, reservedFor: inSource.get(name) ?? '', marks: returnMarks },
      target: reservedFor === undefined ? undefined : { identity, reservedFor, marks },
      sourceEnds: ends.get(name)?.map(({ end }) => end) ?? [null],
      returnPositions,
      sourceTopicIds,
    })
    const parked = state === 'missing' || marks.length > 0 ? undefined : noteOf?.({ name, reservation })
    return { name, state, reservation, marks, returnMarks, returnPositions, parked }
  })
}

/** Returns `samsa.restoring` of each topic. This config is hidden unless a request names it. */
export async function readReservations(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: Millis,
): Promise<ReadonlyMap<string, string>> {
  if (names.length === 0) return new Map()
  const configs = await describeTopicsConfigs(cluster, names, [restoringConfig], timeoutMs)
  const unknown = names.find((name) => !configs.has(name))
  if (unknown !== undefined) throw new Failure(exit.unreachable, `the configs of topic "${unknown}" cannot be read.`)
  return new Map(
    names.map((topic) => [topic, configs.get(topic)?.find(({ name }) => name === restoringConfig)?.value ?? '']),
  )
}

/** Returns the id of a topic whose metadata the client has read. */
export function idOf(cluster: Cluster, topic: string): TopicId {
  return cluster.knownTopic(topic)?.id ?? zeroUuid
}

/** Returns the partitions of a topic whose metadata the client has read. */
export function partitionsOf(cluster: Cluster, topic: string): readonly NamedPartition[] {
  return cluster.knownTopic(topic)?.partitions.map((_, partition) => ({ topic, partition })) ?? []
}
