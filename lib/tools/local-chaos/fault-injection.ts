/**
 * Injects faults into the nodes of a local cluster: cut or slow links, full or slow disks, and skewed clocks. Requests
 * use a node's client listener, where no fault affects them. A link fault can be injected at either end of the link.
 */
import { injectFaults, type FaultCommand } from '../../client/admin/faults.ts'
import { ResponseError } from '../../client/errors.ts'
import { exit, Failure, protocolError } from '../common/failure.ts'
import { dirFlag } from '../local-cluster/cluster-files.ts'
import { type ClusterState, type NodeState, requireNode } from '../local-cluster/cluster-state.ts'
import { findProcess } from '../local-cluster/processes.ts'
import { runningBrokers } from '../local-cluster/node-targets.ts'
import { queryNodes } from '../local-cluster/node-client.ts'
import { nodeNames } from '../../common/enumeration.ts'
import { changed, type NodeOutcome, notRunningFailure, pausedFailure, unchanged } from './node-actions.ts'
import { describeFault, linkOutcome, ownOutcome } from '../../common/fault-text.ts'
import type { Injection } from '../../common/fault-table.ts'
import type { Fault, FaultDirection, LinkFault, OwnFault } from '../../common/faults.ts'

/** The outcome for one node, with its faults. */
interface FaultOutcome extends NodeOutcome {
  /** The node's active faults, or null if no request was sent to it. */
  readonly faults: readonly Fault[] | null
}

const opposites = { both: 'both', in: 'out', out: 'in' } as const

/** Injects a fault into running nodes. Throws Failure. */
export async function inject(
  state: ClusterState,
  injection: Injection,
  timeoutMs: number,
): Promise<readonly FaultOutcome[]> {
  if (injection.scope === 'sides') return splitNodes(state, injection.groups, timeoutMs)
  const node = requireNode(state, injection.node)
  if (injection.scope === 'node') return [await faultNode(state, node, injection.fault, timeoutMs)]
  const { peer, fault, direction } = injection
  if (peer === 'all') return [await faultLinks(state, node, fault, direction, timeoutMs)]
  return [await faultLink(state, [node, requireNode(state, peer)], fault, direction, timeoutMs)]
}

/**
 * Injects a fault into all links of a node. A dedicated controller has no client listener, so the fault is injected at
 * the other ends of its links. Throws Failure.
 */
async function faultLinks(
  state: ClusterState,
  node: NodeState,
  fault: LinkFault,
  direction: FaultDirection,
  timeoutMs: number,
): Promise<FaultOutcome> {
  const outcome = linkOutcome(fault, direction)
  if (node.port !== null)
    return {
      ...changed(node, outcome),
      faults: await request(state, node, { faults: [{ ...fault, peers: 'all', direction }] }, timeoutMs),
    }
  const unreachableIds = state.nodes.filter(({ id, port }) => id !== node.id && port === null).map(({ id }) => id)
  if (unreachableIds.length > 0) {
    throw new Failure(
      exit.conflict,
      `${nodeNames([node.id, ...unreachableIds])} are dedicated controllers, and faults between them cannot be injected.`,
      { advice: `Pause the whole node instead: "samsa chaos pause ${node.id}${dirFlag(state.dir)}".` },
    )
  }
  const opposite = opposites[direction]
  const others = (await runningBrokers(state)).filter(({ id }) => id !== node.id)
  await Promise.all(
    others.map((other) =>
      request(state, other, { faults: [{ ...fault, peers: [node.id], direction: opposite }] }, timeoutMs),
    ),
  )
  return { ...changed(node, outcome), faults: null }
}

/** Injects a fault into the link between two nodes. `direction` is relative to the first node. Throws Failure. */
async function faultLink(
  state: ClusterState,
  [node, peer]: readonly [NodeState, NodeState],
  fault: LinkFault,
  direction: FaultDirection,
  timeoutMs: number,
): Promise<FaultOutcome> {
  if (node.port === null && peer.port === null)
    throw new Failure(
      exit.conflict,
      `${nodeNames([node.id, peer.id])} are dedicated controllers, and faults between them cannot be injected.`,
    )
  if (node.port === null) return faultLink(state, [peer, node], fault, opposites[direction], timeoutMs)
  const injected = { ...fault, peers: [peer.id], direction }
  const verb = { slow: 'has ', reject: '', cut: direction === 'both' ? 'is ' : '' }[fault.kind]
  const faults = await request(state, node, { faults: [injected] }, timeoutMs)
  return { ...changed(node, `${verb}${describeFault(injected)}`), faults }
}

/** Injects a node-local fault. Throws Failure. */
async function faultNode(
  state: ClusterState,
  node: NodeState,
  fault: OwnFault,
  timeoutMs: number,
): Promise<FaultOutcome> {
  if (node.port === null) {
    throw new Failure(
      exit.conflict,
      `node ${node.id} is a controller only: without a client listener it cannot receive faults.`,
      { advice: 'Choose a node that is also a broker.' },
    )
  }
  return { ...changed(node, ownOutcome(fault)), faults: await request(state, node, { faults: [fault] }, timeoutMs) }
}

/**
 * Cuts the links between the groups. The fault is injected at both ends of each link, so that it survives a restart of
 * either node. If one end is unreachable, the other end is sufficient. Throws Failure.
 */
async function splitNodes(
  state: ClusterState,
  groups: readonly (readonly number[])[],
  timeoutMs: number,
): Promise<readonly FaultOutcome[]> {
  const members = groups.flat().map((id) => requireNode(state, id))
  const reachable = (await runningBrokers(state)).map(({ id }) => id)
  if (!members.some(({ id }) => reachable.includes(id)))
    throw new Failure(exit.conflict, 'none of these nodes is running.', { advice: '"samsa status" shows the nodes.' })
  const otherSides = (id: number): readonly number[] => groups.filter((group) => !group.includes(id)).flat()
  for (const { id, port } of members) {
    const peer =
      port === null ? members.find((other) => other.port === null && otherSides(id).includes(other.id)) : undefined
    if (peer === undefined) continue
    throw new Failure(
      exit.conflict,
      `${nodeNames([id, peer.id])} are dedicated controllers, and the link between them cannot be cut.`,
      { advice: 'Put them on the same side.' },
    )
  }
  return Promise.all(
    members.map(async (node): Promise<FaultOutcome> => {
      const peers = otherSides(node.id)
      if (!reachable.includes(node.id))
        return {
          ...unchanged(node, 'could not be contacted, so the fault was injected into its peers instead'),
          faults: null,
        }
      return {
        ...changed(node, `is cut off from ${nodeNames(peers)}`),
        faults: await request(state, node, { faults: [{ kind: 'cut', peers, direction: 'both' }] }, timeoutMs),
      }
    }),
  )
}

/**
 * Removes all faults from the nodes, including link faults that were injected at their peers. A node that has exited
 * has no faults, and a paused node keeps its faults.
 */
export async function healNodes(
  state: ClusterState,
  nodes: readonly NodeState[],
  timeoutMs: number,
): Promise<readonly FaultOutcome[]> {
  const ids = nodes.map(({ id }) => id)
  const outcomes = await Promise.all(
    state.nodes.map((node) =>
      ids.includes(node.id) ? healNode(state, node, timeoutMs) : healLinks(state, node, ids, timeoutMs),
    ),
  )
  return outcomes.filter((outcome) => outcome !== undefined)
}

async function healNode(state: ClusterState, node: NodeState, timeoutMs: number): Promise<FaultOutcome> {
  const nodeProcess = await findProcess({ dir: state.dir, ...node })
  if (nodeProcess === undefined) return { ...unchanged(node, 'is not running, and has no faults'), faults: null }
  if (node.port === null) return { ...unchanged(node, 'has no node-local faults'), faults: null }
  if (nodeProcess.paused)
    return { ...unchanged(node, 'is paused, and keeps its faults until it is resumed and healed'), faults: null }
  const before = await request(state, node, {}, timeoutMs)
  // Heal a node without faults too, because that ends its verdicts about the nodes that had them.
  const faults = await request(state, node, { heal: 'all' }, timeoutMs)
  return { ...(before.length === 0 ? unchanged(node, 'had no faults') : changed(node, 'is healed')), faults }
}

async function healLinks(
  state: ClusterState,
  node: NodeState,
  peers: readonly number[],
  timeoutMs: number,
): Promise<FaultOutcome | undefined> {
  const nodeProcess = node.port === null ? undefined : await findProcess({ dir: state.dir, ...node })
  if (nodeProcess === undefined || nodeProcess.paused) return undefined
  const before = await request(state, node, {}, timeoutMs)
  const after = await request(state, node, { heal: peers }, timeoutMs)
  return JSON.stringify(before) === JSON.stringify(after)
    ? undefined
    : { ...changed(node, `is reconnected to ${nodeNames(peers)}`), faults: after }
}

/** Sends a command to a node, and returns its active faults. Throws Failure. */
async function request(
  state: ClusterState,
  node: NodeState,
  command: FaultCommand,
  timeoutMs: number,
): Promise<readonly Fault[]> {
  const { dir } = state
  const nodeProcess = await findProcess({ dir, ...node })
  if (nodeProcess === undefined) throw notRunningFailure(node.id, dir)
  if (nodeProcess.paused) throw pausedFailure(node.id, dir)
  try {
    return await queryNodes([node], timeoutMs, (cluster) => injectFaults(cluster, command))
  } catch (error) {
    throw error instanceof ResponseError ? faultFailure(error, dir) : error
  }
}

/** Converts the error of a node that has rejected a fault. */
export function faultFailure(error: ResponseError, dir: string): Failure {
  const isDisabled = error.detail?.includes('chaos.enabled') === true
  const advice = isDisabled
    ? `Restart the cluster with chaos.enabled=true: "samsa down${dirFlag(dir)}", then "samsa up${dirFlag(dir)} --set chaos.enabled=true".`
    : undefined
  const notes = { advice, detail: protocolError(error), cause: error }
  const isDenied = error.error === 'CLUSTER_AUTHORIZATION_FAILED'
  return new Failure(isDenied ? exit.denied : exit.failed, error.message, notes)
}
