/** The metadata that a program commits with its offsets. `samsa stream status` displays it. */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { StartedWith } from './state-shapes.ts'
import { retainMarker } from '../../../common/retained-offsets.ts'

/** Record counts since the program first ran. */
export interface TaskCounts {
  /** Records that arrived too late for a window. */
  readonly late: number
  /** Records for which a join found no match. */
  readonly unmatched: number
  /** Records that were sent to the dead-letter topic, or skipped on request. */
  readonly failed: number
}

/** The contents of a committed offset's metadata. */
export interface TaskNotes extends TaskCounts {
  /** The topic's partition count at the time of the commit, or 0 if unknown. */
  readonly partitions: number
  /** The core task's own metadata, which holds its stream time. */
  readonly metadata: string
  /** The time marker for the programs that read this task's output. */
  readonly outputTime?: string | undefined
  /** See `SchemaReader.pin`. */
  readonly pinnedSchema?: string | undefined
  /** The wall-clock time at which the partition last delivered a record, so that idleness continues after a restart. */
  readonly receivedAt?: Timestamp | undefined
  /** The offsets that `samsa stream skip` has named, and that the program has not passed yet. */
  readonly skipOffsets?: readonly Offset[]
  /**
   * The state shapes of the whole program. They are stored with one input of each task, and are otherwise undefined.
   */
  readonly state: StartedWith | undefined
}

/** A committed offset with its parsed metadata. */
export interface CommittedNotes extends TaskNotes {
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  /** Whether a stream program or its reset has committed the offset. */
  readonly isOwn: boolean
}

/** Brokers accept at most 4096 bytes of offset metadata. */
const maxLength = 4000

/** Returns whether the state shapes leave enough room for the counts of a task and this many stream times. */
export function hasRoomFor(state: StartedWith, times: number): boolean {
  const [countsBytes, timeBytes] = [160, 9]
  return Buffer.byteLength(JSON.stringify(state)) + countsBytes + times * timeBytes <= maxLength
}

/** Serializes the metadata of an offset. `state` is a `StartedWith` as JSON. */
export function formatNotes(notes: Omit<TaskNotes, 'state'>, state: string | undefined): string {
  const {
    late,
    unmatched,
    failed,
    partitions,
    metadata,
    outputTime,
    pinnedSchema,
    receivedAt,
    skipOffsets = [],
  } = notes
  const text = [
    `${late} ${failed} ${partitions} ${metadata} ${retainMarker}`,
    ...(outputTime === undefined ? [] : [`outputTime=${outputTime.replaceAll(' ', ',')}`]),
    ...(pinnedSchema === undefined ? [] : [`pinnedSchema=${pinnedSchema}`]),
    ...(receivedAt === undefined ? [] : [`receivedAt=${Math.floor(receivedAt)}`]),
    ...(skipOffsets.length === 0 ? [] : [`skipOffsets=${skipOffsets.join()}`]),
    ...(unmatched === 0 ? [] : [`unmatched=${unmatched}`]),
  ].join(' ')
  // Earlier versions parse the marker and the named fields as times in the far future, and ignore them.
  const all = state === undefined ? text : `${text} operators=${state}`
  return Buffer.byteLength(all) > maxLength ? text : all
}

/** Parses offset metadata. Metadata from another source, such as an offset reset, yields zero counts. */
export function parseNotes(text: string): TaskNotes {
  const [
    ,
    late = 0,
    failed = 0,
    partitions = 0,
    metadata = '',
    outputTime,
    pinnedSchema,
    receivedAt,
    skipOffsets,
    unmatched = 0,
    state,
  ] =
    /^(\d+) (\d+) (\d+) (.*?)(?: outputTime=(\S+))?(?: pinnedSchema=(\S+))?(?: receivedAt=(\d+))?(?: skipOffsets=([\d,]+))?(?: unmatched=(\d+))?(?: operators=(\{.*\}))?$/s.exec(
      text,
    ) ?? []
  return {
    late: Number(late),
    unmatched: Number(unmatched),
    failed: Number(failed),
    partitions: Number(partitions),
    metadata: metadata.replace(` ${retainMarker}`, ''),
    ...(outputTime !== undefined && { outputTime: outputTime.replaceAll(',', ' ') }),
    ...(pinnedSchema !== undefined && { pinnedSchema }),
    ...(receivedAt !== undefined && { receivedAt: Number(receivedAt) }),
    ...(skipOffsets !== undefined && { skipOffsets: skipOffsets.split(',').map(Number) }),
    state: state === undefined ? undefined : (JSON.parse(state) as StartedWith),
  }
}

/** Fetches a program's committed offsets and metadata without waiting for open transactions. Throws ClientError. */
export async function fetchNotes(
  cluster: Cluster,
  program: string,
  timeoutMs: Millis,
): Promise<readonly CommittedNotes[]> {
  const offsets = await committedOffsets(new GroupCoordinator(cluster, program), timeoutMs)
  return offsets.map(({ topic, partition, offset, metadata }) => ({
    topic,
    partition,
    offset,
    isOwn: /^\d+ \d+ \d+ /.test(metadata),
    ...parseNotes(metadata),
  }))
}
