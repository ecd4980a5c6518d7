/**
 * Stores why a topic is parked, so that `status` and other mirrors know it. A note is the metadata of an offset in the
 * target, and is therefore deleted with the copy. All functions throw KafkaError.
 */
import { setGroupPositions } from '../../client/admin/group-positions.ts'
import type { Millis } from '../../common/ids.ts'
import { retainMarker } from '../../common/retained-offsets.ts'
import { Failure } from '../common/failure.ts'
import { ownOffsets, parkingGroup, type Route } from './route.ts'
import { type Remedy, TopicFailure } from './topic-failure.ts'

interface SourceTopic {
  readonly name: string
  readonly reservation: string
}

/** Brokers limit the metadata of an offset to 4096 characters by default. */
const maxLength = 2000

/** Stores the failure of a topic, or clears it. */
export function writeParkingNote(
  { target, groupId, rename }: Route,
  { name, reservation }: SourceTopic,
  failure: TopicFailure | undefined,
  timeoutMs: Millis,
): Promise<void> {
  const lines = failure === undefined ? [] : [failure.remedy, failure.exitCode, failure.message, failure.advice]
  const metadata = [`${retainMarker} ${reservation}`, ...lines].join('\n').slice(0, maxLength)
  const note = { topic: rename(name), partition: 0, offset: 0, metadata }
  return setGroupPositions(target, { groupId: parkingGroup(groupId), isShare: false }, [note], timeoutMs)
}

/** Returns a function that finds the stored failure of a topic. */
export async function readParkingNotes(
  { target, groupId, rename }: Route,
  timeoutMs: Millis,
): Promise<(topic: SourceTopic) => TopicFailure | undefined> {
  const commits = await ownOffsets(target, parkingGroup(groupId), timeoutMs)
  const notes = new Map(commits.map(({ topic, metadata }) => [topic, metadata.split('\n')]))
  return ({ name, reservation }) => {
    const [owner, remedy, exitCode, message, ...advice] = notes.get(rename(name)) ?? []
    if (owner !== `${retainMarker} ${reservation}` || message === undefined) return undefined
    const failure = new Failure(Number(exitCode), message, { advice: advice.join('\n') || undefined })
    return new TopicFailure(name, remedy as Remedy, failure)
  }
}
