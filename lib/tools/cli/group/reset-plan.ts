/** Determines the target position of `samsa group reset` from its flags or from a file. */
import type { NewOffset } from '../../../client/admin/group-offsets.ts'
import type { UniformTarget } from '../../../client/admin/offset-reset.ts'
import { type Failure, usageFailure } from '../../common/failure.ts'
import { isIndex, isObject, parseJson, readEntries } from '../shared/partition-list.ts'
import { tableOffsets } from './offset-table.ts'

/** The flags of `group reset` that select the target position. Exactly one is required. */
export interface ResetTargetFlags {
  readonly toEarliest?: true
  readonly toLatest?: true
  readonly toOffset?: number
  /** Milliseconds since the epoch. */
  readonly toTime?: number
  /** A duration in milliseconds. */
  readonly byDuration?: number
  readonly shiftBy?: number
  readonly fromFile?: string
}

/** The target of a reset: one rule for all partitions, or a file with an offset per partition. */
export type ResetTarget = UniformTarget | { readonly kind: 'file'; readonly path: string }

/** Returns the target that the flags select. Throws Failure unless exactly one is given. */
export function resetTarget(flags: ResetTargetFlags, nowMs: number): ResetTarget {
  const { toOffset, toTime, byDuration, shiftBy, fromFile } = flags
  const targets: ResetTarget[] = []
  if (flags.toEarliest === true) targets.push({ kind: 'earliest' })
  if (flags.toLatest === true) targets.push({ kind: 'latest' })
  if (toOffset !== undefined) targets.push({ kind: 'offset', value: toOffset })
  if (toTime !== undefined) targets.push({ kind: 'time', timestamp: toTime })
  if (byDuration !== undefined) targets.push({ kind: 'time', timestamp: nowMs - byDuration })
  if (shiftBy !== undefined) targets.push({ kind: 'shift', value: shiftBy })
  if (fromFile !== undefined) targets.push({ kind: 'file', path: fromFile })
  const [target, second] = targets
  if (target !== undefined && second === undefined) return target
  throw usageFailure(
    target === undefined ? 'no target position was specified.' : 'more than one target position was specified.',
    'Use one of --to-earliest, --to-latest, --to-offset N, --to-time TIME, --by-duration D, --shift-by N, --from-file F.',
  )
}

/**
 * Parses a file of offsets: lines of `topic,partition,offset`, as kafka-consumer-groups uses them, or the JSON of
 * `samsa group reset --json` or `samsa group lag --json`. Throws Failure.
 */
export function parseOffsets(text: string, file: string): readonly NewOffset[] {
  const fail = (problem: string): Failure =>
    usageFailure(
      `--from-file ${file}: ${problem}`,
      'The file must have lines of TOPIC,PARTITION,OFFSET, or the output of "samsa group reset … --json".',
    )
  const offsets = text.trimStart().startsWith('{') ? jsonOffsets(text, fail) : tableOffsets(text, fail)
  if (offsets.length === 0) throw fail('the file contains no offsets.')
  return offsets
}

function jsonOffsets(text: string, fail: (problem: string) => Failure): readonly NewOffset[] {
  const value = parseJson(text, fail)
  const groups = isObject(value) && Array.isArray(value['groups']) ? (value['groups'] as unknown[]) : [value]
  const lists = groups.flatMap((group): unknown[] => (isObject(group) ? [group['offsets'] ?? group['partitions']] : []))
  const [list] = lists
  if (lists.length !== 1 || !Array.isArray(list))
    throw fail(lists.length > 1 ? 'the file contains more than one group.' : 'the file has no "offsets" list.')
  return readEntries(list, fail, (entry: unknown, index) => {
    if (!isObject(entry)) throw fail(`entry ${index + 1} is not an object.`)
    const { topic, partition } = entry
    const offset = entry['after'] ?? entry['offset'] ?? entry['committed']
    if (offset === null) return []
    if (typeof topic !== 'string' || topic === '' || !isIndex(partition) || !isIndex(offset, Number.MAX_SAFE_INTEGER))
      throw fail(`entry ${index + 1} needs a topic, a partition and an offset.`)
    return [{ topic, partition, offset }]
  })
}
