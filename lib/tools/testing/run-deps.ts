/** Connects a chaos run to in-process nodes. */
import type { ChaosDeps } from '../chaos/deps.ts'
import { localClientDeps } from '../local-cluster/node-client.ts'
import { act, inject } from './chaos.ts'
import type { TestNodes } from './nodes.ts'

export function runDeps(nodes: TestNodes): ChaosDeps {
  const on = (action: string) => (node: number) => act(nodes, action, String(node), {})
  return {
    client: localClientDeps('memory'),
    actions: {
      kill: on('kill'),
      pause: on('pause'),
      resume: on('resume'),
      start: on('start'),
      stop: on('stop'),
      inject: async (injection) => inject(nodes, injection),
      heal: () => act(nodes, 'heal', 'all', {}),
    },
    controller: () => Promise.resolve(undefined),
    processes: () => Promise.resolve(new Map(nodes.ids.map((id) => [id, nodes.stateOf(id)] as const))),
    append: () => undefined,
  }
}
