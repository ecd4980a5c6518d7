/** The errors that end the startup of a node. */
import type { NodeId } from './ids.ts'

/** Thrown when a node cannot start. The message is meant for the operator. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

/** Creates the error for a startup that was aborted. */
export function stoppedEarly(): StartError {
  return new StartError('the node was stopped while it was starting.')
}

/** Creates the error for a process that starts with the id of a running node. */
export function duplicateNode(nodeId: NodeId, reason: string, options?: ErrorOptions): StartError {
  return new StartError(
    `another running node has node.id ${nodeId}: ${reason}.\n  Stop it, or give this node another node.id.`,
    options,
  )
}
