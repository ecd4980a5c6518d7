/**
 * Encodes a reader's position in a topic as a short cursor, used for event ids and for pagination. A cursor contains
 * the next offset of every partition, so any node can resume from it.
 */
import type { Offset, TopicId } from '../../../common/ids.ts'
import { HttpFailure } from '../failure.ts'

/** The next offset of each partition. It is null until a leader has resolved the start position. */
export type Positions = ReadonlyMap<number, Offset | null>

/** The length of the topic id prefix in a cursor. It is enough to detect that the topic was recreated. */
const idLength = 6
const radix = 36

/** Encodes a cursor as `ID.FIRST.OFFSET.OFFSET…`, where FIRST is the first partition and a null offset is empty. */
export function positionsText(topicId: TopicId, positions: Positions): string {
  const partitions = [...positions.keys()]
  const [first, last] = [Math.min(...partitions), Math.max(...partitions)]
  const offsets = Array.from(
    { length: last - first + 1 },
    (_, index) => positions.get(first + index)?.toString(radix) ?? '',
  )
  return [topicId.slice(0, idLength), first, ...offsets].join('.')
}

/** Parses a cursor. Returns undefined if it belongs to an earlier topic with the same name. Throws HttpFailure. */
export function parsePositions(text: string, topicId: TopicId): Positions | undefined {
  const [, id, first, rest] = /^([^.]*)\.(\d{1,7})\.([\da-z.]*)$/.exec(text) ?? []
  if (id === undefined || rest === undefined)
    throw new HttpFailure(
      400,
      'INVALID_REQUEST',
      `"${text.slice(0, 100)}" is not a valid cursor. Use a value from an earlier response.`,
    )
  if (id !== topicId.slice(0, idLength)) return undefined
  const offsets = rest.split('.').map((digits) => (digits === '' ? null : Number.parseInt(digits, radix)))
  return new Map(offsets.map((offset, index) => [Number(first) + index, offset]))
}

/**
 * Returns a fast encoder for cursors that differ only in one partition's offset, such as the cursors for the records in
 * one batch.
 */
export function positionsAround(topicId: TopicId, positions: Positions, partition: number): (offset: Offset) => string {
  // No real offset has this many digits, so the marker can be found in the encoded cursor.
  const mark = Number.MAX_SAFE_INTEGER
  const [before = '', after = ''] = positionsText(topicId, new Map([...positions, [partition, mark]])).split(
    mark.toString(radix),
  )
  return (offset) => before + offset.toString(radix) + after
}
