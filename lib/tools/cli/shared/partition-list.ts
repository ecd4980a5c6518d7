/** Parses the partition lists in the input files of `samsa reassign` and `samsa group reset`. */
import { describeJsonError } from '../../../common/json-syntax.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Failure } from '../../common/failure.ts'

const maxEntries = 100_000

/** Parses JSON. `fail` creates the error to throw from a description of the problem. */
export function parseJson(text: string, fail: (problem: string) => Failure): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw fail(`invalid JSON: ${describeJsonError(text)}.`)
  }
}

/** Parses every entry of a list. Throws if the list is too long or contains a partition twice. */
export function readEntries<Entry, T extends NamedPartition>(
  entries: readonly Entry[],
  fail: (problem: string) => Failure,
  read: (entry: Entry, index: number) => readonly T[],
): readonly T[] {
  if (entries.length > maxEntries) throw fail(`${entries.length} entries exceed the limit of ${maxEntries}.`)
  const seen = new Set<string>()
  return entries.flatMap((entry, index) => {
    const partitions = read(entry, index)
    for (const { topic, partition } of partitions) {
      const name = `${topic}/${partition}`
      if (seen.has(name)) throw fail(`${name} appears twice.`)
      seen.add(name)
    }
    return partitions
  })
}

/** Whether a JSON value is an object. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether a JSON value is a valid partition number or node id, or, with a higher `max`, a valid offset. */
export function isIndex(value: unknown, max = 0x7fffffff): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= max
}
