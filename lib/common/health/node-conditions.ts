/**
 * The table of the conditions of a node. A new condition needs a row here, and a field in facts.ts that
 * lib/client/health/broker-probe.ts fills. All interfaces and the alert `ClusterProblem` then report it.
 */
import { nodeNames } from '../enumeration.ts'
import type { NodeId } from '../ids.ts'
import { plural } from '../quantities.ts'
import type { HealthFacts, NodeFacts } from './facts.ts'

/** The states of a node, from worst to best. docs/reference/health.md defines them. */
export const nodeStates = [
  'dead',
  'unresponsive',
  'impaired',
  'fenced',
  'slow',
  'unknown',
  'maintenance',
  'running',
] as const

export type NodeState = (typeof nodeStates)[number]

/** The description of a problem. */
export interface ProblemText {
  /** A phrase of a few words. */
  readonly summary: string
  /** Full sentences with the evidence, and with any steps that must precede the command. */
  readonly message: string
  /** The command that ends the problem, or null if none is known to work. */
  readonly command: string | null
}

interface NodeCondition {
  readonly state: NodeState
  /** Whether the condition can also make its node fenced or late, so that such symptoms are not reported. */
  readonly explainsSymptoms: boolean
  readonly find: (node: NodeFacts, facts: HealthFacts) => ProblemText | false
}

/** The remedy for nodes that have different cluster ids. */
export const clusterMismatchAdvice =
  'If a wiped controller has bootstrapped a new cluster, stop all nodes, move its data directory away, and recreate that directory with "samsa quorum recover --data DIR --node-id ID --metadata-from OLD_BROKER_DIR". Otherwise, correct the address of the controller.'

export const nodeConditions = {
  clusterMismatch: {
    state: 'impaired',
    explainsSymptoms: true,
    find: ({ id, trend }) =>
      typeof trend?.clusterMismatch === 'string' && {
        summary: `Node ${id} has a peer in another cluster`,
        message: `Node ${id} has a peer in another cluster: ${trend.clusterMismatch}. ${clusterMismatchAdvice}`,
        command: null,
      },
  },
  fork: {
    state: 'impaired',
    explainsSymptoms: true,
    find: ({ id }, { forks }) => {
      const message = forks.find(({ nodeId }) => nodeId === id)?.message
      return message !== undefined && { summary: `Node ${id} stays out of the cluster`, message, command: null }
    },
  },
  dead: {
    state: 'dead',
    explainsSymptoms: true,
    find: (node, facts) =>
      (hasExited(node) || (node.process === null && node.contact === 'absent' && isMissed(node, facts))) && {
        summary: `Node ${node.id} is down`,
        message: hasExited(node)
          ? `Node ${node.id} is ${node.process}.`
          : `Node ${node.id} is down: it is not listening on its address. Start it.`,
        command: revivalOf(node, facts),
      },
  },
  unresponsive: {
    state: 'unresponsive',
    explainsSymptoms: true,
    find: (node, facts) =>
      isUnresponsive(node, facts) && {
        summary: `Node ${node.id} is not responding`,
        message:
          node.process === 'paused'
            ? `Node ${node.id} is paused.`
            : `Node ${node.id} is not responding: it may be hung, starting or unreachable.`,
        command: revivalOf(node, facts),
      },
  },
  diskFull: {
    state: 'impaired',
    explainsSymptoms: true,
    find: (node) => {
      const { id, disk, faults } = node
      const summary = `The disk of node ${id} is full`
      // Freeing space does not end an injected fault, whose own problem has the command.
      if (faults?.some(({ kind }) => kind === 'diskFull') === true)
        return { summary, message: `${summary} because of an injected fault.`, command: null }
      const message = describeFullDisks([id], hasExited(node) ? [id] : []) ?? ''
      return disk?.freeBytes === 0 && { summary, message, command: null }
    },
  },
  missingFiles: {
    state: 'impaired',
    explainsSymptoms: false,
    find: (node) =>
      node.store !== null &&
      node.store.missingFiles > 0 && {
        summary: `Node ${node.id} has missing files`,
        message: `Node ${node.id} has ${plural(node.store.missingFiles, 'segment file that is', 'segment files that are')} missing or too short, such as segments/${node.store.firstMissingFile ?? ''}. Put the files back and restart the node, before you delete any records.`,
        command: node.process === null ? null : 'samsa restart',
      },
  },
  corruptLogs: {
    state: 'impaired',
    explainsSymptoms: false,
    find: ({ id, store }) => {
      const { unrepairedLogs = 0, firstUnrepaired = null } = store?.scrubber ?? {}
      // Missing files have their own remedy, which must come before any deletion.
      if (unrepairedLogs === 0 || store?.missingFiles !== 0) return false
      const summary = `Node ${id} has ${plural(unrepairedLogs, 'corrupt log')}`
      const example = firstUnrepaired === null ? '' : `${unrepairedLogs === 1 ? ':' : ', such as'} ${firstUnrepaired}`
      const message = `${summary}${example}. The node repairs a log from the other replicas, so start any that are down. A compacted log may also need min.insync.replicas other replicas in sync. If no replica has the records, restore a backup, or delete all records through the corrupt offsets.`
      return { summary, message, command: null }
    },
  },
  readErrors: {
    state: 'impaired',
    explainsSymptoms: false,
    find: ({ id, store }) =>
      typeof store?.unreadableFile === 'string' && {
        summary: `The disk of node ${id} has read errors`,
        message: `The disk of node ${id} could not read ${store.unreadableFile}. Check or replace that disk, and then restart the node.`,
        command: null,
      },
  },
} as const satisfies Readonly<Record<string, NodeCondition>>

function hasExited(node: NodeFacts): boolean {
  return node.process === 'dead' || node.process === 'stopped'
}

/** Whether the cluster has no sign of life either. Otherwise, only the observer may be unable to reach the node. */
function isMissed({ id, fenced, isFollowing }: NodeFacts, { forks }: HealthFacts): boolean {
  return (fenced === true || isFollowing !== true) && !forks.some(({ nodeId }) => nodeId === id)
}

function isUnresponsive(node: NodeFacts, facts: HealthFacts): boolean {
  if (node.process === 'paused') return true
  if (hasExited(node) || !isMissed(node, facts)) return false
  if (node.contact === 'notAsked') return node.isFollowing === false
  return node.contact === 'silent' || (node.contact === 'absent' && node.process === 'running')
}

/** Returns the command that brings a local node back. It starts all exited nodes, because one may not be a majority. */
export function revivalOf(node: NodeFacts, { nodes }: HealthFacts): string | null {
  if (node.process === 'paused') return `samsa chaos resume ${node.id}`
  const ids = nodes.filter(hasExited).map(({ id }) => id)
  return hasExited(node) ? `samsa chaos start ${ids.join(' ')}` : null
}

/** Describes the full disks of some nodes, of which those in `down` are not running. */
export function describeFullDisks(ids: readonly NodeId[], down: readonly NodeId[]): string | undefined {
  if (ids.length === 0) return undefined
  const next = down.some((id) => ids.includes(id))
    ? 'Free some space before you restart it'
    : `Free some space, and ${ids.length === 1 ? 'the node' : 'the nodes'} will resume`
  return `The disk of ${nodeNames(ids)} is full. ${next}.`
}
