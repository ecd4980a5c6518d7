/** Discards the settings of a start that has failed, so that they cannot break the next start too. */
import { type Failure, failureOf } from '../../common/failure.ts'
import { bootstrapText, type ClusterState } from '../../local-cluster/cluster-state.ts'
import { updateState } from '../../local-cluster/directory-lock.ts'
import { stopNode } from '../../local-cluster/launch.ts'

const graceMs = 5000

/** The nodes that `samsa up` has started, and the cluster before and afterwards. */
export interface Start {
  /** Undefined for a new cluster. */
  readonly before: ClusterState | undefined
  readonly state: ClusterState
  readonly started: readonly number[]
}

/** If the start has changed any settings, stops its nodes and restores the settings. Returns the failure to report. */
export async function discardFailedSettings({ before, state, started }: Start, error: unknown): Promise<Failure> {
  const failure = failureOf(error)
  const { settings = [], host, advertise } = before ?? {}
  const changed = [
    ...(settings.join('\n') === state.settings.join('\n') ? [] : ['--set']),
    ...(host === state.host ? [] : ['--host']),
    ...(advertise === state.advertise ? [] : ['--advertise']),
  ]
  if (changed.length === 0 || started.length === 0) return failure
  await Promise.all(
    state.nodes.filter(({ id }) => started.includes(id)).map((node) => stopNode(state.dir, node, graceMs)),
  )
  await updateState(state.dir, (now) => {
    const nodes = now.nodes.map((node) => {
      // The earlier settings may refer to the earlier ports.
      const { port, httpPort } = before?.nodes.find(({ id }) => id === node.id) ?? node
      return started.includes(node.id) ? { ...node, port, httpPort, stopped: true } : node
    })
    return { ...now, settings, host, advertise, nodes, bootstrap: bootstrapText(nodes) }
  })
  const note = `The nodes were stopped again, and the values of ${changed.join(' and ')} were not kept.`
  return failure.with({ advice: [failure.advice ?? [], note].flat().join('\n') })
}
