/** The state of brokers, as far as it matters for their partitions. */
import type { NodeId } from '../../common/ids.ts'
import type { BrokerImage, MetadataImage } from '../metadata/image.ts'

/** The state of a broker. */
export type BrokerState =
  | 'active' // alive, with disk space
  | 'diskFull' // alive, but leads only if no other replica can, and is in sync only if no active one is
  | 'shuttingDown' // alive and still in sync, but must not lead or join an ISR
  | 'fenced' // or not registered

/** The state of a broker; undefined stands for one that is not registered. */
export function brokerStateOf(broker: BrokerImage | undefined): BrokerState {
  if (broker?.fenced !== false) return 'fenced'
  if (broker.isShuttingDown) return 'shuttingDown'
  return broker.isDiskFull ? 'diskFull' : 'active'
}

/** Whether the broker is registered and not fenced. */
export function isUnfenced(image: MetadataImage, brokerId: NodeId): boolean {
  return image.brokers.get(brokerId)?.fenced === false
}

/** Whether a broker in this state may be elected leader. */
export function canLead(state: BrokerState): boolean {
  return state === 'active' || state === 'diskFull'
}

/** The first active broker, or else the first with a full disk; undefined if none may lead. */
export function firstLeaderCandidate(ids: readonly NodeId[], stateOf: (id: NodeId) => BrokerState): NodeId | undefined {
  return ids.find((id) => stateOf(id) === 'active') ?? ids.find((id) => stateOf(id) === 'diskFull')
}
