/** Counts the partitions of this broker that a slow peer affects. */
import type { PeerCost } from '../../../common/health/reports.ts'
import type { NodeId } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'

/** Returns the effect of a peer on the partitions that `leader` leads. */
export function costOf(nodeId: NodeId, leader: NodeId, { topicsById }: MetadataImage): PeerCost {
  const cost = { nodeId, included: 0, excluded: 0, fewestCopies: 0, ofReplicas: 0 }
  for (const { partitions } of topicsById.values()) {
    for (const { replicas, isr, leader: current } of partitions) {
      if (current !== leader || !replicas.includes(nodeId)) continue
      if (isr.includes(nodeId)) cost.included++
      else if (cost.excluded++ === 0 || isr.length < cost.fewestCopies)
        Object.assign(cost, { fewestCopies: isr.length, ofReplicas: replicas.length })
    }
  }
  return cost
}
