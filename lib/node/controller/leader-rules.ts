/** The cluster state that leader elections and ISR changes depend on: broker states, configs and a feature level. */
import type { NodeId } from '../../common/ids.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { configKey, type MetadataImage } from '../metadata/image.ts'
import type { DecisionInputs } from './decision.ts'
import { isElrEnabled } from './features.ts'
import { type BrokerState, brokerStateOf, nodesInMaintenance } from './broker-state.ts'

/** The election inputs, taken from one metadata image. */
export interface LeaderRules {
  readonly brokerState: (id: NodeId) => BrokerState
  /** Whether a broker is in maintenance mode. It stays in sync, but leads only if no other replica can. */
  readonly isInMaintenance: (id: NodeId) => boolean
  /** Whether a broker is slow or at a bad link. A broker in maintenance mode does not hand over to such a broker. */
  readonly isUnfit?: (id: NodeId) => boolean
  /**
   * Whether eligible leader replicas are enabled (KIP-966). If so, the ISR may become empty, because its last members
   * are tracked in the ELR. If not, the last member stays in the ISR even while it is offline.
   */
  readonly hasElr: boolean
  /** A topic's min.insync.replicas. */
  readonly minInSync: (topic: string) => number
  /** A topic's unclean.leader.election.enable. */
  readonly isUnclean: (topic: string) => boolean
}

/** A broker whose state is about to change. */
export interface ChangedBroker {
  readonly id: NodeId
  readonly state: BrokerState
}

/** Returns the rules for `image`, with the new state of `changed` already applied. */
export function leaderRules(image: MetadataImage, config: BrokerConfig, changed?: ChangedBroker): LeaderRules {
  const clusterConfigs = image.configs.get(configKey('broker', ''))
  const setting = (name: 'min.insync.replicas' | 'unclean.leader.election.enable'): ((topic: string) => string) => {
    const defaultValue = clusterConfigs?.get(name) ?? String(config[name])
    return (topic) => image.configs.get(configKey('topic', topic))?.get(name) ?? defaultValue
  }
  const [minInSync, isUnclean] = [setting('min.insync.replicas'), setting('unclean.leader.election.enable')]
  const inMaintenance = nodesInMaintenance(image)
  return {
    brokerState: (id) => (changed?.id === id ? changed.state : brokerStateOf(image.brokers.get(id))),
    isInMaintenance: (id) => inMaintenance.includes(id),
    hasElr: isElrEnabled(image),
    minInSync: (topic) => Number(minInSync(topic)),
    isUnclean: (topic) => isUnclean(topic).toLowerCase() === 'true',
  }
}

/** Returns the rules for `image`, including the brokers' verdicts. */
export function rulesWithVerdicts(
  image: MetadataImage,
  { config, verdictsOf, demoted = [] }: Pick<DecisionInputs, 'config' | 'verdictsOf' | 'demoted'>,
): LeaderRules {
  return { ...leaderRules(image, config), isUnfit: (id) => demoted.includes(id) || verdictsOf?.(id)?.own === 'slow' }
}
