/** The words of `--faults`. */
import { type FaultKind, faultKinds, possibleKinds } from '../../chaos/core/schedule.ts'
import { usageFailure } from '../../common/failure.ts'

/** The kinds that are named, out of `known`. Raises Failure. */
export function faultsOf(words: string, known: readonly FaultKind[]): readonly FaultKind[] {
  return words.split(',').map((word) => {
    const kind = known.find((each) => each === word.trim())
    if (kind === undefined) throw usageFailure(`"${word.trim()}" is not a kind of fault.`, `Use ${known.join(', ')}.`)
    return kind
  })
}

/** Those of a cluster with this many nodes. Raises Failure if it can have none of them. */
export function nodeFaults(
  words: string | undefined,
  nodes: number,
  known: readonly FaultKind[] = faultKinds,
): readonly FaultKind[] {
  const kinds = possibleKinds(words === undefined ? faultKinds : faultsOf(words, known), nodes)
  if (kinds.length > 0) return kinds
  const possible = possibleKinds(faultKinds, 1).join(', ')
  throw usageFailure('these faults need more than one node.', `A single node can have: ${possible}.`)
}
