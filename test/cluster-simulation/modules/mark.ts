/** Replaces lib/common/mark.ts. */
import type { NodeId } from '../../../lib/common/ids.ts'

let listener: typeof markReached | undefined

export function markReached(name: string, peer?: NodeId): void {
  listener?.(name, peer)
}

/** Replaces the listener of the previous simulation. */
export function listenToMarks(next: typeof markReached): void {
  listener = next
}
