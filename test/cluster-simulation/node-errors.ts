/** Checks nodes that exit or log an error. The only acceptable cause is a disk fault that the node has encountered. */
import type { StorageErrorKind } from '../../storage/types.ts'
import type { NodeTrouble, SimulatedNode } from './cluster.ts'
import { type Plan, uncleanTopic } from './plan.ts'

export function judgeNodes(
  restart: (node: SimulatedNode) => void,
  fail: (why: string) => void,
  { restores, mayFork, configs }: Plan,
): NodeTrouble {
  return {
    // A node exits when its disk fails, and cannot start while the disk is full or corrupt.
    ended(node, error) {
      if (isExplained(node, error)) restart(node)
      else fail(`node ${node.id} ended: ${(error as Error).stack}`)
    },
    // A node survives a bug in a request handler, so the bug is visible only in its log.
    loggedError(node, line, error) {
      if (mayFork && line.includes('stays out')) return void Object.assign(node, { advice: line, running: undefined })
      if (line.includes(`"${uncleanTopic}-0"`)) {
        // A follower quarantines the lost records if a snapshot has replaced the record of the unclean election.
        const hasSnapshots = 'metadata.log.max.record.bytes.between.snapshots' in configs
        if (line.includes('unclean leader election') || (hasSnapshots && line.includes('were quarantined'))) return
      }
      // No disk fault excuses these.
      if (/stays out|they were quarantined/.test(line))
        return restores ? undefined : fail(`false alarm of node ${node.id}: ${line}`)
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

/** Whether a disk fault explains the error. Compares error names, because each release has its own classes. */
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
