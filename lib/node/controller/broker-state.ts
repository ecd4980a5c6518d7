/** The broker states that determine whether a broker may lead partitions and be in their ISRs. */
import type { NodeId } from '../../common/ids.ts'
import { maintenanceConfig, maintenanceNodes } from '../../common/maintenance.ts'
import { type BrokerImage, configKey, type MetadataImage } from '../metadata/image.ts'

/** The state of a broker. */
export type BrokerState =
  | 'active' // Alive, with free disk space.
  | 'diskFull' // Alive, but leads only if no other replica can, and stays in an ISR only if it has no active member.
  | 'shuttingDown' // Alive and still in sync, but must not be elected or join an ISR.
  | 'fenced' // Fenced or not registered.

/** Returns the state of a broker. An unregistered broker (undefined) is considered fenced. */
export function brokerStateOf(broker: BrokerImage | undefined): BrokerState {
  if (broker?.fenced !== false) return 'fenced'
  if (broker.isShuttingDown) return 'shuttingDown'
  return broker.isDiskFull ? 'diskFull' : 'active'
}

/** Whether the broker is registered and not fenced. */
export function isUnfenced(image: MetadataImage, brokerId: NodeId): boolean {
  return image.brokers.get(brokerId)?.fenced === false
}

/** The dynamic broker config that keeps new replicas off a broker (KIP-1066). */
export const cordonConfig = 'cordoned.log.dirs'

/** Whether the broker must not be assigned new replicas. */
export function isCordoned({ configs }: MetadataImage, brokerId: NodeId): boolean {
  return (
    configs
      .get(configKey('broker', String(brokerId)))
      ?.get(cordonConfig)
      ?.trim() === '*'
  )
}

/** Returns the nodes that are in maintenance mode. */
export function nodesInMaintenance({ configs }: MetadataImage): readonly NodeId[] {
  return maintenanceNodes(configs.get(configKey('broker', ''))?.get(maintenanceConfig))
}

/** Whether a broker in this state may be elected leader. */
export function canLead(state: BrokerState): boolean {
  return state === 'active' || state === 'diskFull'
}

/** Returns the first active broker, or else the first broker with a full disk, or undefined if no broker may lead. */
export function firstLeaderCandidate(ids: readonly NodeId[], stateOf: (id: NodeId) => BrokerState): NodeId | undefined {
  return ids.find((id) => stateOf(id) === 'active') ?? ids.find((id) => stateOf(id) === 'diskFull')
}
