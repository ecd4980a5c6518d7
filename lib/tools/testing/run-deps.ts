/** Connects a chaos run to in-process nodes. */
import { fatalError } from '../chaos/core/crashes.ts'
import type { ChaosDeps } from '../chaos/deps.ts'
import { scheduleActions } from '../chaos/fault-commands.ts'
import { localClientDeps } from '../local-cluster/node-client.ts'
import { faultNodes } from './fault-nodes.ts'
import type { TestNodes } from './nodes.ts'

export function runDeps(nodes: TestNodes): ChaosDeps {
  return {
    client: localClientDeps('memory'),
    actions: scheduleActions(() => faultNodes(nodes)),
    controller: () => faultNodes(nodes).controller(),
    processes: () => Promise.resolve(new Map(nodes.ids.map((id) => [id, nodes.stateOf(id)] as const))),
    watchCrashes: async () => {
      const earlier = nodes.failures.length
      return async () => nodes.failures.slice(earlier).map(({ node, error }) => fatalError(node, error.message))
    },
    append: () => undefined,
  }
}
