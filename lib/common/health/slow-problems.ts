/** Attributes the slow verdicts of brokers to nodes and links. */
import { nodeNames } from '../enumeration.ts'
import type { Millis, NodeId } from '../ids.ts'
import { duration, plural } from '../quantities.ts'
import type { Problem } from './problem.ts'
import type { BrokerHealth, PeerCost, Verdict } from './reports.ts'
import type { NodeFacts } from './facts.ts'

/** A broker's slow verdict about a peer. */
interface Complaint extends Verdict {
  readonly from: NodeId
  readonly nodeId: NodeId
}

/** A slow node or link that has been on time for this long is described as recovering. */
const recoveringMs: Millis = 2000

/**
 * Names a node if it reports itself, or if several of its links are slow. Otherwise, names the link. `responding` must
 * omit the nodes that are down, because complaints about them say nothing about their links.
 */
export function slowProblems(responding: readonly Pick<NodeFacts, 'id' | 'fenced' | 'verdicts'>[]): readonly Problem[] {
  // A fenced broker may still count the partitions that it no longer leads.
  const reports = responding.flatMap(({ verdicts, fenced }) =>
    verdicts === null ? [] : { ...verdicts, costs: fenced === true ? [] : verdicts.costs },
  )
  const own = reports.flatMap((report) => ownProblem(report, reports) ?? [])
  const isExplained = (id: NodeId): boolean =>
    own.some(({ nodes }) => nodes.includes(id)) || !responding.some((node) => node.id === id)
  const complaints = reports
    .flatMap(({ nodeId: from, peers }) => peers.map((peer): Complaint => ({ ...peer, from })))
    .filter(({ standing, from, nodeId }) => standing === 'slow' && !isExplained(from) && !isExplained(nodeId))
  const ends = [...new Set(complaints.flatMap(({ from, nodeId }) => [from, nodeId]))].sort((a, b) => a - b)
  const between = (a: NodeId, others: readonly NodeId[]): readonly Complaint[] =>
    complaints.filter(
      ({ from, nodeId }) => (from === a && others.includes(nodeId)) || (nodeId === a && others.includes(from)),
    )
  const partnersOf = (id: NodeId): readonly NodeId[] => ends.filter((other) => between(id, [other]).length > 0)
  const others = ends.flatMap((id): Problem | readonly Problem[] => {
    const partners = partnersOf(id)
    const [partner = -1] = partners
    const verdicts = between(id, partners)
    if (partners.length > 1) {
      const message = `Node ${id} is slow, or has bad links to ${nodeNames(partners)}: ${evidence('responses', verdicts)}`
      const cost = costText(costsOf(reports, id), `node ${id}`)
      return {
        kind: 'slowNode',
        nodes: [id],
        summary: `Node ${id} is slow or cut off`,
        message: `${message}${cost}`,
        command: null,
      }
    }
    if (partner < id || partnersOf(partner).length > 1) return []
    const summary = `The link between nodes ${id} and ${partner} is slow or broken`
    const costs = [...costsOf(reports, id, partner), ...costsOf(reports, partner, id)]
    const message = `${summary}: ${evidence('responses', verdicts)}${costText(costs, 'that link')}`
    return { kind: 'badLink', nodes: [id, partner], summary, message, command: null }
  })
  return [...own, ...others]
}

function ownProblem({ nodeId, own }: BrokerHealth, reports: readonly BrokerHealth[]): Problem | undefined {
  const cause =
    own.eventLoop.standing === 'slow'
      ? evidence('pauses of its process', [own.eventLoop])
      : own.disk.standing === 'slow' && evidence('writes to its disk', [own.disk])
  if (cause === false) return undefined
  const summary = `Node ${nodeId} is slow`
  const message = `${summary}: ${cause}${costText(costsOf(reports, nodeId), `node ${nodeId}`)}`
  return { kind: 'slowNode', nodes: [nodeId], summary, message, command: null }
}

function evidence(what: string, verdicts: readonly Verdict[]): string {
  const waitMs = Math.max(...verdicts.map((verdict) => verdict.waitMs))
  const agoMs = Math.min(...verdicts.map(({ lateAgoMs }) => lateAgoMs))
  if (agoMs < recoveringMs) return `${what} take ${duration(waitMs)} or longer.`
  return `${what} took ${duration(waitMs)} or longer, but the last delay was ${duration(agoMs)} ago.`
}

/** Returns what the leaders, or only one of them, report about the replicas on node `id`. */
function costsOf(reports: readonly BrokerHealth[], id: NodeId, leader?: NodeId): readonly PeerCost[] {
  return reports
    .filter(({ nodeId }) => nodeId === (leader ?? nodeId))
    .flatMap(({ costs }) => costs.filter(({ nodeId }) => nodeId === id))
}

function costText(costs: readonly PeerCost[], subject: string): string {
  const sum = (count: (cost: PeerCost) => number): number => costs.reduce((total, cost) => total + count(cost), 0)
  const [worst] = costs.filter(({ excluded }) => excluded > 0).sort((a, b) => a.fewestCopies - b.fewestCopies)
  const [excluded, included] = [sum((cost) => cost.excluded), sum((cost) => cost.included)]
  const without = `${plural(excluded, 'partition does', 'partitions do')} without ${subject}`
  return [
    worst === undefined
      ? ''
      : ` ${without}, with as few as ${worst.fewestCopies} of ${worst.ofReplicas} copies in sync.`,
    included === 0 ? '' : ` ${plural(included, 'partition still relies', 'partitions still rely')} on ${subject}.`,
  ].join('')
}
