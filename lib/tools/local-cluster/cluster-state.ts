/** The state of a local cluster, which `samsa up` keeps in cluster.json. */
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { formatAddress } from '../../common/address.ts'
import { exit, Failure, isMissing, writeFailure } from '../common/failure.ts'
import { removePath } from '../../platform/files.ts'
import { dataPath, dirFlag, statePath } from './cluster-files.ts'
import type { FolderIdentity } from './folder-identity.ts'
import { runningNodesIn } from './processes.ts'
import type { StartedBuild } from './builds.ts'
import { recordPorts } from './port-reservations.ts'
import { createDirectory, writeDurably } from '../../platform/durable-files.ts'

/** A node, as `--json` prints it. */
export interface NodeEntry {
  readonly id: number
  readonly host: string
  /** The client port, or null for a dedicated controller. */
  readonly port: number | null
  readonly peerPort: number
  readonly httpPort: number | null
  /** The pid of the most recent process, or null if the node has never been started. */
  readonly pid: number | null
  /** An absolute path. */
  readonly dataDir: string
  readonly roles: readonly string[]
}

/** A cluster, as `--json` prints it. */
export interface ClusterEntry {
  readonly bootstrap: string
  /** An absolute path. */
  readonly dir: string
  readonly nodes: readonly NodeEntry[]
}

/** A node, as cluster.json stores it. */
export interface NodeState extends NodeEntry {
  /** Directory id of an initial voter, chosen before its directory is formatted; null for nodes that join later. */
  readonly directoryId: string | null
  /** Whether the node should be a voter. If so, it rejoins the quorum automatically after losing its data. */
  readonly votes: boolean
  /**
   * Whether the node was ever ready. If so, an empty data directory means data loss, and the node joins as a new
   * replica.
   */
  readonly wasReady: boolean
  /** Whether the node was stopped on purpose. Otherwise a node without a process is dead. */
  readonly stopped: boolean
  /** Time of the last start in milliseconds since the epoch, or null if the node has never been started. */
  readonly startedAt: number | null
  /** The rack from `--racks`. */
  readonly rack?: string | undefined
  /** The build of the last start. Earlier releases do not record it. */
  readonly build?: StartedBuild | undefined
  /** The ports of a broker for the clients that use the name in `--advertise`. */
  readonly advertisedPorts?: { readonly client: number; readonly registry: number } | undefined
}

/** A cluster, as cluster.json stores it. */
export interface ClusterState extends ClusterEntry {
  readonly version: 2
  readonly clusterId: string
  readonly nodes: readonly NodeState[]
  /** KEY=VALUE from `--set`, kept for later starts. */
  readonly settings: readonly string[]
  /** The value of `--host`, which also applies to later starts. */
  readonly host?: string | undefined
  /** The value of `--advertise`, which also applies to later starts. */
  readonly advertise?: string | undefined
  /** Set by `--secure`: clients must use TLS and authenticate. */
  readonly secure?: true
  /** The identity of the cluster's directory. If this file is found in any other directory, the cluster is a copy. */
  readonly folder: FolderIdentity
}

/** A cluster whose directory may not exist yet. */
export type LaidOutCluster = Omit<ClusterState, 'folder'>

/** Reads the state, or returns undefined if there is none. Throws Failure for an invalid file. */
export async function readState(dir: string): Promise<ClusterState | undefined> {
  let text: string
  try {
    text = await readFile(statePath(dir), 'utf8')
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
  if (isBlank(text))
    throw new Failure(exit.failed, `${statePath(dir)} is empty, probably because of a power loss.`, {
      advice: `"samsa up${dirFlag(dir)}" rebuilds it from the data of the nodes.`,
    })
  try {
    const state = JSON.parse(text) as ClusterState
    if (state.version === 2 && Array.isArray(state.nodes)) return await withMissingPids(locatedIn(resolve(dir), state))
  } catch {
    // Invalid JSON is reported below.
  }
  throw new Failure(exit.failed, `${statePath(dir)} is not a valid cluster state.`, {
    advice:
      'It may have been written by another release. Remove it if none of its nodes is running, or use another --dir.',
  })
}

/** Whether a file's content was never flushed before a power loss, which leaves nothing or only zeros. */
export function isBlank(text: string | undefined): boolean {
  return text?.replaceAll('\0', '') === ''
}

/** Rebases the stored paths on `dir`, because the directory may have been moved. */
function locatedIn(dir: string, state: ClusterState & { readonly folder?: FolderIdentity }): ClusterState {
  const nodes = state.nodes.map((node) => ({ ...node, dataDir: dataPath(dir, node.id) }))
  return { ...state, dir, nodes, folder: state.folder ?? { path: state.dir, id: null } }
}

/** Fills in the pids of nodes that started but were not recorded, as happens if `samsa up` is interrupted. */
async function withMissingPids(state: ClusterState): Promise<ClusterState> {
  const isMissing = ({ pid, stopped }: NodeState): boolean => pid === null && !stopped
  if (!state.nodes.some(isMissing)) return state
  const pids = new Map((await runningNodesIn(state.dir)).map(({ id, pid }) => [id, pid]))
  return {
    ...state,
    nodes: state.nodes.map((node) => (isMissing(node) ? { ...node, pid: pids.get(node.id) ?? null } : node)),
  }
}

/** Reads the state. Throws Failure if there is none. */
export async function requireState(dir: string): Promise<ClusterState> {
  const state = await readState(dir)
  if (state === undefined)
    throw new Failure(exit.notFound, `there is no cluster in ${dir}.`, {
      advice: 'Start one with "samsa up", or specify its directory with --dir; "samsa ps" lists running clusters.',
    })
  return state
}

/** Returns the node with this id. Throws Failure if there is none. */
export function requireNode({ dir, nodes }: ClusterState, id: number): NodeState {
  const node = nodes.find((candidate) => candidate.id === id)
  if (node !== undefined) return node
  const ids = nodes.map((candidate) => candidate.id).join(', ')
  throw new Failure(exit.notFound, `there is no node ${id} in ${dir}: its nodes are ${ids}.`, {
    advice: `"samsa status${dirFlag(dir)}" shows them.`,
  })
}

/** Writes the state. The caller holds the directory lock. Throws Failure. */
export async function writeState(state: ClusterState): Promise<void> {
  await createDirectory(state.dir)
  await writeAtomically(statePath(state.dir), `${JSON.stringify(state, undefined, 2)}\n`)
  await recordPorts(state.dir, state.nodes)
}

/** Like `writeDurably`, but throws Failure. */
export async function writeAtomically(path: string, text: string, mode?: number): Promise<void> {
  await writeDurably(path, text, mode).catch((error: unknown) => {
    throw writeFailure(path, error)
  })
}

/** Deletes the state file. */
export async function removeState(dir: string): Promise<void> {
  await removePath(statePath(dir))
}

/** Returns a copy of the state in which `change` has been applied to the given nodes. */
export function withNodes(
  state: ClusterState,
  ids: readonly number[],
  change: (node: NodeState) => Partial<NodeState>,
): ClusterState {
  return { ...state, nodes: state.nodes.map((node) => (ids.includes(node.id) ? { ...node, ...change(node) } : node)) }
}

/** Returns the client addresses of the nodes as a bootstrap list. */
export function bootstrapText(nodes: readonly Pick<NodeState, 'host' | 'port'>[]): string {
  return nodes.flatMap(({ host, port }) => (port === null ? [] : [formatAddress({ host, port })])).join(',')
}

/** Returns the web UI URL of the first node that serves HTTP, or undefined if none does. */
export function webUiUrl(nodes: readonly NodeEntry[]): string | undefined {
  const node = nodes.find(({ httpPort }) => httpPort !== null)
  return node === undefined ? undefined : `http://${node.host}:${node.httpPort}`
}

/** The part of a node's state that `--json` prints. */
export function toNodeEntry({ id, host, port, peerPort, httpPort, pid, dataDir, roles }: NodeState): NodeEntry {
  return { id, host, port, peerPort, httpPort, pid, dataDir, roles }
}

/** The part of the state that `--json` prints. */
export function toClusterEntry(state: LaidOutCluster): ClusterEntry {
  return { bootstrap: state.bootstrap, dir: state.dir, nodes: state.nodes.map(toNodeEntry) }
}
