/** The in-process nodes of a test cluster as targets of faults. */
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import type { FaultNodes } from '../chaos/fault-nodes.ts'
import { usageFailure } from '../common/failure.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import { findCoordinator } from '../local-cluster/node-targets.ts'
import type { TestNodes } from './nodes.ts'

const timeoutMs = 30_000

/** Returns the nodes for one call. `warn` receives the cases in which they do not act as a local cluster would. */
export function faultNodes(nodes: TestNodes, warn: (message: string) => void = () => undefined): FaultNodes {
  const { ids, running, faultRoles, ended } = nodes
  // The roles are read from memory, because a request could consume an error that the test has injected.
  const newestQuorum = () =>
    [...running.values()]
      .map(({ quorum }) => quorum)
      .sort((a, b) => b.epoch - a.epoch || b.image.endOffset - a.image.endOffset)[0]
  const wereDown = ids.filter((id) => !running.has(id))
  /** Whether this call has taken nodes down, so that a start is the end of its `for`. */
  let isHolding = false
  const add = (id: NodeId, fault: Fault): void => {
    const control = running.get(id)?.faults
    if (control !== undefined) control.inject([fault])
    else warn(`node ${id} ${running.has(id) ? 'has chaos.enabled=false' : 'is not running'}, so it ignores the fault.`)
  }
  return {
    members: ids.map((id) => ({ id, isBroker: true, isVoter: nodes.isVoter(id), rack: nodes.rackOf(id) })),
    timeoutMs,
    requireNode(id) {
      if (!ids.includes(id)) throw usageFailure(`"${id}" does not match any node.`, `The nodes are ${ids.join(', ')}.`)
    },
    states: async () => new Map(ids.map((id) => [id, nodes.stateOf(id)])),
    controller: async () => newestQuorum()?.leader,
    async leaders(topic) {
      const partitions = newestQuorum()?.image.topicsByName.get(topic)?.partitions
      if (partitions !== undefined) return partitions.map(({ leader }) => leader)
      throw usageFailure(running.size === 0 ? 'no broker is running.' : `topic "${topic}" does not exist.`)
    },
    coordinator(groupId) {
      const brokers = nodes.brokers.filter(({ id }) => nodes.stateOf(id) === 'running')
      return queryNodes(brokers, 2000, (client) => findCoordinator(client, groupId, timeoutMs))
    },
    async act(action, selected, selection) {
      // A fault that has outlasted its cluster must not start the nodes again.
      if (ended.aborted) return []
      for (const id of selected) {
        const state = nodes.stateOf(id)
        if (action === 'resume' && state === 'paused' && nodes.hasOtherFaults(id))
          warn(
            `resuming node ${id} also ends its other faults, unlike "samsa chaos resume". Use chaos('heal') for that.`,
          )
        if (action === 'start' && state === 'paused') warn(`node ${id} stays paused. Use chaos('resume') for it.`)
        if (action === 'start' && isHolding && wereDown.includes(id))
          warn(`"for" also starts node ${id}, which was already down, unlike "samsa chaos".`)
        if (action === 'pause' && state === 'gone' && selection === 'named')
          warn(`node ${id} is not running, so it ignores the fault.`)
      }
      isHolding = action === 'kill' || action === 'stop'
      await nodes[action](selected)
      return selected.map((id) => ({ id, changed: true }))
    },
    async inject(injection) {
      if (injection.scope === 'node') add(injection.node, injection.fault)
      else if (injection.scope === 'links') {
        const { node, peer, fault, direction } = injection
        add(node, { ...fault, peers: peer === 'all' ? peer : [peer], direction })
      } else
        for (const group of injection.groups) {
          const peers = injection.groups.filter((other) => other !== group).flat()
          for (const id of group) add(id, { kind: 'cut', peers, direction: 'both' })
        }
      return []
    },
    roleOf: async (repair, id) => faultRoles.get(`${repair} ${id}`),
    setRole: async (repair, id, role) => void faultRoles.set(`${repair} ${id}`, role),
    tolerate: ({ message, advice }, consequence) => warn([message, consequence, advice ?? []].flat().join(' ')),
    warn,
  }
}
