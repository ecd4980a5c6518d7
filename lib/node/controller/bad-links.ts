/**
 * Chooses the end of each bad link that must give up all its leaderships. Any leader may have to call any coordinator,
 * so no call crosses the link only if one end leads nothing (docs/adr/0007-partial-failures.md).
 */
import type { NodeId } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { isUnfenced, nodesInMaintenance } from './broker-state.ts'
import { type VerdictsOf, withoutProbations } from './broker-verdicts.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import type { ControllerResponses } from './requests.ts'

/**
 * Returns the links that one end considers slow, and the other end does not consider good. One complaint is not enough,
 * because the other end may have stopped, and is then about to be fenced. A slow broker explains all its links.
 */
function badLinks(image: MetadataImage, verdictsOf: VerdictsOf): readonly (readonly [NodeId, NodeId])[] {
  const currentOf = withoutProbations(verdictsOf)
  return [...image.brokers.keys()].flatMap((id) => {
    const reported = currentOf(id)
    if (reported === undefined || reported.own === 'slow') return []
    return reported.slowPeers.flatMap((peer) => {
      const other = currentOf(peer)
      if (other === undefined || other.own === 'slow' || other.goodPeers.includes(id)) return []
      return other.slowPeers.includes(id) && peer < id ? [] : [[id, peer] as const]
    })
  })
}

/** Whether a majority of `nodes` has a good link to each other, and considers a broker slow. */
export function isCutOff(id: NodeId, nodes: readonly NodeId[], verdictsOf: VerdictsOf): boolean {
  const currentOf = withoutProbations(verdictsOf)
  const accusers = nodes.filter((node) => currentOf(node)?.slowPeers.includes(id) === true)
  const connected = accusers.filter((node) => currentOf(node)?.goodPeers.some((peer) => accusers.includes(peer)))
  return 2 * connected.length > nodes.length
}

/** Lists the slow brokers and the bad links. */
export function listFaults(
  image: MetadataImage,
  { verdictsOf = () => undefined }: DecisionInputs,
): Decision<ControllerResponses['listFaults']> {
  const slow = [...image.brokers.keys()].filter((id) => withoutProbations(verdictsOf)(id)?.own === 'slow')
  const faults = [...slow.map((id) => [id]), ...badLinks(image, verdictsOf)].map((nodes) => ({ nodes }))
  return { records: [], atomic: true, response: { faults } }
}

/** Returns one end of each bad link. It keeps the choices in `previous`, so that a lasting fault moves leaders once. */
export function demotedBrokers(
  image: MetadataImage,
  verdictsOf: VerdictsOf,
  controller: NodeId,
  previous: readonly NodeId[],
): readonly NodeId[] {
  const goodLinks = (id: NodeId): number =>
    withoutProbations(verdictsOf)(id)?.goodPeers.filter((peer) => isUnfenced(image, peer)).length ?? 0
  // The end with the lower rank is demoted. The controller keeps its leaderships, because its peer may be fenced.
  const ranks: readonly ((id: NodeId) => number)[] = [
    (id) => Number(goodLinks(id) > 0),
    (id) => Number(!previous.includes(id)),
    goodLinks,
    (id) => Number(id === controller),
    (id) => Number(!nodesInMaintenance(image).includes(id)),
    (id) => ledCount(image, id),
    (id) => -id,
  ]
  const ends = badLinks(image, verdictsOf).map(([a, b]) => {
    const rank = ranks.find((rankOf) => rankOf(a) !== rankOf(b))
    return rank !== undefined && rank(a) < rank(b) ? a : b
  })
  return [...new Set(ends)]
}

function ledCount({ topicsById }: MetadataImage, id: NodeId): number {
  let count = 0
  for (const { partitions } of topicsById.values()) for (const { leader } of partitions) if (leader === id) count++
  return count
}
