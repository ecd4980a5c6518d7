/** Finds the faults of a remote cluster, whose processes a run cannot see, in the responses of its brokers. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { ChaosActions } from './deps.ts'
import type { ObservedFault } from './scenario.ts'
import type { Watcher } from './watcher.ts'

const refuse = (): Promise<never> => Promise.reject(new Error('a run does not change the nodes of a remote cluster'))

/** The actions on a remote cluster. They have no connection to it, so no path of a run can inject or heal a fault. */
export const noActions: ChaosActions = {
  kill: refuse,
  pause: refuse,
  resume: refuse,
  start: refuse,
  stop: refuse,
  inject: refuse,
  heal: () => Promise.resolve(),
}

/** If two polls are further apart, this process has not been running, and has missed the brokers' responses. */
const stallMs: Millis = 800
/** After such a stall, each broker gets this long to respond again. */
const catchUpMs: Millis = 1500

/**
 * Returns a function that lists the active faults. A restart makes a broker unreachable and then out of sync, so each
 * node has one fault from its first symptom until its last.
 */
export function remoteFaults(
  watcher: Pick<Watcher, 'controller' | 'partitions' | 'unresponsive'>,
  now: () => Millis,
): () => Promise<readonly ObservedFault[]> {
  let faults = new Map<NodeId, ObservedFault>()
  let controller = watcher.controller
  let [polledAt, trustedFrom] = [now(), -Infinity]
  return async () => {
    if (now() - polledAt > stallMs) trustedFrom = now() + catchUpMs
    polledAt = now()
    const symptoms = new Map<NodeId, ObservedFault>()
    const add = (id: NodeId, kind: string, what: string): unknown =>
      symptoms.has(id) || symptoms.set(id, faults.get(id) ?? { kind, nodes: [id], what: `node ${id} ${what}` })
    if (polledAt >= trustedFrom) for (const id of watcher.unresponsive()) add(id, 'unreachable', 'is not responding')
    for (const { replicas, isr, fullSize } of watcher.partitions())
      for (const id of replicas)
        if (isr.length < fullSize && !isr.includes(id)) add(id, 'out-of-sync', 'is out of sync')
    // This is the only trace of a fault of a dedicated controller.
    if (controller !== undefined && controller !== watcher.controller)
      add(controller, 'controller', 'is no longer the active controller')
    controller = watcher.controller
    faults = symptoms
    return [...symptoms.values()]
  }
}
