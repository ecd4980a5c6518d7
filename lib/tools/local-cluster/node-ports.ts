/** Assigns ports to the nodes of a local cluster. */
import { systemRandom } from '../../common/system-deps.ts'
import { exit, Failure, usageFailure } from '../common/failure.ts'
import { dataPath, dirFlag } from './cluster-files.ts'
import type { PlannedNode } from './cluster-layout.ts'
import { type ClusterState, type NodeState, withNodes } from './cluster-state.ts'
import { defaultPort, findFreePorts, host, httpPortDistance, peerPortDistance, PortSearch } from './port-search.ts'

/** Assigns ports to planned nodes. Client ports are consecutive from `first`, or arbitrary free ports if it is 0. */
export async function withPorts(
  dir: string,
  plan: readonly PlannedNode[],
  first: number,
  search: PortSearch,
): Promise<readonly NodeState[]> {
  const nodes: NodeState[] = []
  let next = first
  for (const { id, roles } of plan) {
    if (!roles.includes('broker')) continue
    if (next > 65_535)
      throw usageFailure(`node ${id} would need port ${next}, which is out of range.`, 'Choose a lower --port.')
    const port = await search.take(next, id, 'client').catch((error: unknown) => suggestPorts(error, dir, first, plan))
    nodes.push(newNode(dir, plan, id, port, 0))
    if (first !== 0) next++
  }
  for (const { id, roles } of plan) if (!roles.includes('broker')) nodes.push(newNode(dir, plan, id, null, 0))
  const lowest = nodes.find(({ port }) => port !== null)?.port ?? defaultPort
  for (const [index, node] of nodes.entries()) {
    const base = node.port ?? lowest + index
    nodes[index] = { ...node, peerPort: await search.takeNear(first === 0 ? 0 : base + peerPortDistance) }
  }
  return nodes
}

function newNode(
  dir: string,
  plan: readonly PlannedNode[],
  id: number,
  port: number | null,
  peerPort: number,
): NodeState {
  const planned = plan.find((candidate) => candidate.id === id)
  const directoryId = planned?.firstVoter === true ? systemRandom.uuid() : null
  const roles = planned?.roles ?? []
  const votes = directoryId !== null
  const dataDir = dataPath(dir, id)
  return {
    id,
    host,
    port,
    peerPort,
    httpPort: null,
    pid: null,
    dataDir,
    roles,
    directoryId,
    votes,
    wasReady: false,
    stopped: false,
    startedAt: null,
  }
}

/** Rethrows a port conflict with a suggestion of free ports. */
async function suggestPorts(error: unknown, dir: string, first: number, plan: readonly PlannedNode[]): Promise<never> {
  if (!(error instanceof Failure) || error.exitCode !== exit.conflict) throw error
  const free = await findFreePorts(first + 10, plan.filter(({ roles }) => roles.includes('broker')).length)
  const suggestion =
    free === undefined ? 'Choose another port with --port.' : `Use free ports: --port ${free}${dirFlag(dir)}.`
  throw error.with({ advice: error.advice === undefined ? suggestion : `${error.advice}\n${suggestion}` })
}

/** Converts existing nodes to the minimal plan that `withPorts` needs. */
export function planOf(nodes: readonly NodeState[]): readonly PlannedNode[] {
  return nodes.map(({ id, port }) => ({ id, roles: port === null ? ['controller'] : ['broker'], firstVoter: false }))
}

/** Reassigns the ports of stopped nodes, starting at `first`, or using arbitrary free ports if it is 0. */
export async function onOtherPorts(
  dir: string,
  nodes: readonly NodeState[],
  first: number,
): Promise<readonly NodeState[]> {
  const placed = await withPorts(dir, planOf(nodes), first, new PortSearch())
  return nodes.map((node) => {
    const moved = placed.find(({ id }) => id === node.id)
    return moved === undefined ? node : { ...node, port: moved.port, peerPort: moved.peerPort }
  })
}

/**
 * Assigns HTTP ports to the nodes that are about to start, unless `--set` configures the listener. A node's previous
 * port may have been taken in the meantime.
 */
export async function withHttpPorts(
  state: ClusterState,
  ids: readonly number[],
  choice: 'usual' | 'any' = 'usual',
): Promise<ClusterState> {
  const isOff = state.settings.some((setting) => setting.startsWith('samsa.http.listener='))
  const search = new PortSearch()
  const ports = new Map<number, number | null>()
  for (const { id, port, peerPort, httpPort } of state.nodes) {
    if (!ids.includes(id)) continue
    const base = port ?? peerPort - peerPortDistance
    if (isOff) ports.set(id, null)
    else if (choice === 'usual' && typeof httpPort === 'number') ports.set(id, await search.takeAgain(httpPort))
    else ports.set(id, await search.takeNear(choice === 'any' ? 0 : base + httpPortDistance))
  }
  return withNodes(state, ids, ({ id }) => ({ httpPort: ports.get(id) ?? null }))
}
