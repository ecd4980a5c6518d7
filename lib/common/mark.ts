/** Marks for the cluster simulator (docs/internals/test-suite.md#marks-and-step-faults). */
import type { NodeId } from './ids.ts'

/**
 * Marks a rare branch or a protocol step. The simulator counts how often each mark is reached, and injects faults there
 * into this node or into `peer`. It finds the marks in the source, so `name` must be a string literal.
 *
 * The function is empty outside the simulator, and the build removes its calls.
 */
export function markReached(_name: string, _peer?: NodeId): void {}
