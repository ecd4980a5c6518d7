/**
 * Cluster bootstrap: how a node with an empty data directory joins or creates its cluster, without a format step.
 *
 * The voters listed in `controller.quorum.voters` bootstrap a cluster only together. Each stores a directory id,
 * announces it to the others, and formats its directory once all of them report the same directory ids. A directory id
 * exists in only one directory, so a voter that later loses its data is a new replica. It joins the cluster that the
 * others report, and cannot vote in place of its previous directory. A voter that restarts during the bootstrap
 * continues with its stored directory id.
 *
 * A cluster is bootstrapped only once. Before a node creates a cluster, it listens for connections from the nodes of an
 * existing cluster, which keep trying to reach a voter that has lost its disk (voter-calls.ts). If there are any, it
 * joins that cluster instead.
 */
import { delay } from '../../io/delay.ts'
import { createHash } from 'node:crypto'
import type { DirectoryId, Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import type { ListedVoter } from '../../config/quorum-addresses.ts'
import { defaultPeerLimits } from '../rpc/deps.ts'
import type { Introduction } from '../rpc/introduction.ts'
import type { Identity, InitialVoter } from '../../../storage/types.ts'
import { StartError } from '../../common/start-error.ts'
import { callIntervalMs } from './voter-calls.ts'

/** Dependencies of the cluster bootstrap. */
export interface BootstrapDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Sets the introduction that this node returns when another node calls `ask`. */
  introduce(own: () => Introduction): void
  /** Requests the introduction of the node at this address. Resolves with undefined if there is no response. */
  ask(address: string): Promise<Introduction | undefined>
  /** The clusters of the nodes that have tried to connect to this node since `introduce` was called. */
  callingClusters(): readonly Uuid[]
  /** Whether startup has been aborted. */
  isStopped(): boolean
}

/** A node that does not belong to a cluster yet. */
export interface NewNode {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  /** The configured cluster id, if any. */
  readonly clusterId: Uuid | undefined
}

const intervalMs: Millis = 200
const firstLogMs: Millis = 1000
const logIntervalMs: Millis = 5000
/** How long to listen for an existing cluster: a node's longest pause between connection attempts, and a margin. */
const listenMs: Millis = defaultPeerLimits.maxBackoffMs + 2 * callIntervalMs

/** Bootstraps a cluster with the other listed voters, or joins the cluster that they already belong to. */
export async function bootstrapWithVoters(
  self: NewNode,
  voters: readonly ListedVoter[],
  deps: BootstrapDeps,
): Promise<Identity> {
  let agreed: readonly InitialVoter[] = []
  deps.introduce(() => ({ ...self, isFormatted: false, voters: agreed }))
  const others = voters.filter(({ id }) => id !== self.nodeId)
  const listening = listenForCluster(deps)
  let hasListened = false
  const attempt = async (): Promise<Identity | object> => {
    const introductions = await Promise.all(others.map(({ address }) => deps.ask(address)))
    const existing = clusterOf(self, introductions)
    if (existing !== undefined) return existing
    const missing = others.filter(({ id }, i) => introductions[i]?.nodeId !== id)
    if (missing.length > 0) return { missing: missing.map(({ id, address }) => `node ${id} (${address})`) }
    const peers = introductions.flatMap((introduction) => introduction ?? [])
    const clusterIds = new Set([self, ...peers].flatMap(({ clusterId }) => clusterId ?? []))
    if (clusterIds.size > 1) return { clusterIds: [...clusterIds] }
    // All voters have empty directories, so only other nodes can reveal an existing cluster.
    if (!hasListened) {
      await listening
      hasListened = true
      // The introductions are outdated by now.
      return attempt()
    }
    // Look for an existing cluster only until the voters have exchanged their voter lists, because after that a
    // connecting node may just be a voter that finished the bootstrap first.
    const calling = agreed.length === 0 ? callingCluster(self, deps) : undefined
    if (calling !== undefined) return calling
    agreed = voters.map(({ id, address }) => ({
      id,
      address,
      directoryId: [self, ...peers].find(({ nodeId }) => nodeId === id)?.directoryId ?? '',
    }))
    const text = textOf(agreed)
    const differing = peers.filter((introduction) => textOf(introduction.voters) !== text).map(({ nodeId }) => nodeId)
    if (differing.length > 0) return { differing }
    const [clusterId = hashOf(text)] = clusterIds
    return { clusterId, nodeId: self.nodeId, directoryId: self.directoryId, initialVoters: agreed }
  }
  return repeat(deps, attempt)
}

/**
 * Joins the cluster of the nodes at these addresses. If all addresses lead to this node, it bootstraps a cluster alone.
 */
export async function joinServers(
  self: NewNode,
  own: InitialVoter | undefined,
  servers: readonly string[],
  deps: BootstrapDeps,
): Promise<Identity> {
  deps.introduce(() => ({ ...self, isFormatted: false, voters: [] }))
  return repeat(deps, async () => {
    const introductions = await Promise.all(servers.map((address) => deps.ask(address)))
    const existing = clusterOf(self, introductions)
    if (existing !== undefined) return existing
    const isAlone =
      own !== undefined && introductions.every((introduction) => introduction?.directoryId === self.directoryId)
    if (isAlone) return bootstrapAlone(self, own, deps)
    const missing = servers.filter((_, i) => introductions[i] === undefined)
    // The missing servers may run a release that does not support introductions, so trust a configured cluster id.
    if (missing.length > 0) return self.clusterId === undefined ? { missing } : joining(self, self.clusterId)
    return {
      withoutCluster: servers,
      advice: 'list all initial voters in controller.quorum.voters to bootstrap a cluster',
    }
  })
}

/** Bootstraps a single-node cluster, unless the nodes of an existing cluster connect to this node's address. */
export async function bootstrapAlone(self: NewNode, own: InitialVoter, deps: BootstrapDeps): Promise<Identity> {
  deps.introduce(() => ({ ...self, isFormatted: false, voters: [] }))
  await listenForCluster(deps)
  return callingCluster(self, deps) ?? aloneIdentity(self, own, deps.random)
}

/** Resolves when a node of an existing cluster has connected, or after `listenMs`. */
async function listenForCluster({ clock, callingClusters }: BootstrapDeps): Promise<void> {
  for (let waitedMs = 0; waitedMs < listenMs && callingClusters().length === 0; waitedMs += intervalMs / 2)
    await delay(clock, intervalMs / 2)
}

/**
 * Returns this node's identity in the cluster whose nodes are connecting to it, if any. A configured cluster id decides
 * if nodes of several clusters are connecting.
 */
function callingCluster(self: NewNode, { callingClusters, logger }: BootstrapDeps): Identity | undefined {
  const clusterIds = callingClusters().filter((clusterId) => (self.clusterId ?? clusterId) === clusterId)
  const [clusterId] = clusterIds
  if (clusterId === undefined) return undefined
  if (clusterIds.length > 1)
    throw new StartError(
      `nodes of different clusters are connecting to this address: ${clusterIds.join(', ')}.\n` +
        '  Set cluster.id to the cluster that this node should join.',
    )
  logger.warn(
    { clusterId },
    'the data directory is empty, but nodes of an existing cluster are connecting: joining it instead of bootstrapping a new cluster',
  )
  return joining(self, clusterId)
}

/** Identifies the bootstrap in which this directory took part; undefined for a node that joined later. */
export function originOf({ initialVoters }: Identity): string | undefined {
  return initialVoters.length === 0 ? undefined : hashOf(textOf(initialVoters))
}

/** The identity of the only node of a new cluster. */
export function aloneIdentity(
  { nodeId, directoryId, clusterId }: NewNode,
  own: InitialVoter,
  random: Random,
): Identity {
  return { nodeId, directoryId, clusterId: clusterId ?? random.uuid(), initialVoters: [own] }
}

const joining = ({ nodeId, directoryId }: NewNode, clusterId: Uuid): Identity => ({
  nodeId,
  directoryId,
  clusterId,
  initialVoters: [],
})

/**
 * Returns this node's identity in the cluster that other nodes already belong to, if any. Throws StartError if the
 * cluster is ambiguous.
 */
function clusterOf(self: NewNode, introductions: readonly (Introduction | undefined)[]): Identity | undefined {
  const formatted = introductions.filter((introduction) => introduction?.isFormatted === true)
  const clusterIds = new Set(formatted.map((introduction) => introduction?.clusterId))
  if (clusterIds.size > 1)
    throw new StartError(`the other nodes belong to different clusters: ${[...clusterIds].join(', ')}`)
  const asVoter = formatted.find((introduction) =>
    introduction?.voters.some(({ directoryId }) => directoryId === self.directoryId),
  )
  const clusterId = (asVoter ?? formatted[0])?.clusterId
  if (clusterId === undefined) return undefined
  if (self.clusterId !== undefined && self.clusterId !== clusterId)
    throw new StartError(
      `the other nodes belong to cluster ${clusterId}, but this node is configured for cluster ${self.clusterId}.\n` +
        '  Correct cluster.id, or remove it.',
    )
  return { ...joining(self, clusterId), initialVoters: asVoter?.voters ?? [] }
}

/** Repeats `attempt` until it returns an identity, and periodically logs what it is waiting for. */
async function repeat(
  { clock, logger, isStopped }: BootstrapDeps,
  attempt: () => Promise<Identity | object>,
): Promise<Identity> {
  let logAt = clock.monotonic() + firstLogMs
  for (;;) {
    const result = await attempt()
    // Startup was aborted, and the store is closed.
    if (isStopped()) return new Promise(() => undefined)
    if ('nodeId' in result) return result
    if (clock.monotonic() >= logAt) {
      logAt = clock.monotonic() + logIntervalMs
      logger.warn(result, 'waiting for the nodes of the cluster')
    }
    await delay(clock, intervalMs)
  }
}

const textOf = (voters: readonly InitialVoter[]): string =>
  voters
    .map(({ id, directoryId }) => `${id}:${directoryId}`)
    .sort()
    .join()

/**
 * Derives the cluster id, which is the same on all voters. It never starts with a dash, which would look like a CLI
 * option.
 */
function hashOf(text: string): Uuid {
  return createHash('sha256').update(text).digest('base64url').slice(0, 22).replace(/^-/, '_')
}
