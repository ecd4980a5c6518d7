/** Judges nodes that end or log an error: only a disk fault that the node has really met explains that. */
import type { StorageErrorKind } from '../../storage/types.ts'
import type { NodeTrouble, SimulatedNode } from './cluster.ts'

export function judgeNodes(restart: (node: SimulatedNode) => void, fail: (why: string) => void): NodeTrouble {
  return {
    // Nodes end when their disk fails, and cannot start while it is full or corrupt.
    ended(node, error) {
      if (isExplained(node, error)) restart(node)
      else fail(`node ${node.id} ended: ${(error as Error).stack}`)
    },
    // A node survives a bug in a request, and only its log tells of it.
    loggedError(node, line, error) {
      if (node.process?.hasWaitedForDisk === true && error === undefined && line.includes('stalled')) return
      const isAboutDisk = error === undefined ? explainedKinds(node).length > 0 : isExplained(node, error)
      if (!isAboutDisk) fail(`node ${node.id} logged an error: ${line}`)
    },
  }
}

function explainedKinds({ process, machine }: SimulatedNode): readonly StorageErrorKind[] {
  return [
    ...(process?.diskErrors.has('ENOSPC') === true ? (['full'] as const) : []),
    ...(process?.diskErrors.has('EIO') === true ? (['io'] as const) : []),
    ...(machine.disk.isDamaged ? (['corrupt'] as const) : []),
  ]
}

/** Compares names, because each release has classes of its own. */
function isExplained(node: SimulatedNode, error: unknown): boolean {
  if (!(error instanceof Error)) return false
  if (error.name === 'StartError') {
    const { code } = (error.cause ?? {}) as { readonly code?: 'ENOSPC' | 'EIO' }
    return (code !== undefined && node.process?.diskErrors.has(code) === true) || isExplained(node, error.cause)
  }
  return (
    error.name === 'StorageError' && 'kind' in error && explainedKinds(node).includes(error.kind as StorageErrorKind)
  )
}
