/** Parses `--faults`. */
import { defaultRunKinds, possibleKinds } from '../../chaos/core/schedule.ts'
import { usageFailure } from '../../common/failure.ts'
import type { FaultKind } from '../../../common/fault-table.ts'

/** Parses a comma-separated list of faults. Throws Failure for one that is not in `known`. */
export function faultsOf<Kind extends string>(words: string, known: readonly Kind[]): readonly Kind[] {
  return words.split(',').map((word) => {
    const kind = known.find((each) => each === word.trim())
    if (kind === undefined) throw usageFailure(`"${word.trim()}" is not a kind of fault.`, `Use ${known.join(', ')}.`)
    return kind
  })
}

/** Parses `--faults` and keeps the faults that a cluster of this size supports. Throws Failure if none remains. */
export function nodeFaults(
  words: string | undefined,
  nodes: number,
  known: readonly FaultKind[] = defaultRunKinds,
): readonly FaultKind[] {
  const kinds = possibleKinds(words === undefined ? defaultRunKinds : faultsOf(words, known), nodes)
  if (kinds.length > 0) return kinds
  const possible = possibleKinds(defaultRunKinds, 1).join(', ')
  throw usageFailure('these faults need more than one node.', `A single node supports these faults: ${possible}.`)
}
