/** The settings that decide whether a topic can lose acknowledged records. */
import { plural } from '../../../common/quantities.ts'

export interface Durability {
  readonly replicationFactor: number
  readonly minInsyncReplicas: number
  /** Absent in the histories of earlier releases. */
  readonly isUnclean?: boolean
}

export const durabilityConfigs = { minIsr: 'min.insync.replicas', unclean: 'unclean.leader.election.enable' } as const

/** Reads the settings from the effective configs of a topic. */
export function durabilityOf(
  replicationFactor: number,
  configs: readonly { readonly name: string; readonly value: string | null }[],
): Durability {
  const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)?.value
  return {
    replicationFactor,
    minInsyncReplicas: Number(valueOf(durabilityConfigs.minIsr) ?? 1),
    isUnclean: valueOf(durabilityConfigs.unclean)?.toLowerCase() === 'true',
  }
}

export function isWeaker(topic: Durability, tested: Durability): boolean {
  return (
    topic.replicationFactor < tested.replicationFactor ||
    topic.minInsyncReplicas < tested.minInsyncReplicas ||
    (topic.isUnclean === true && tested.isUnclean !== true)
  )
}

export function describeDurability({ replicationFactor, minInsyncReplicas, isUnclean }: Durability): string {
  const elections = isUnclean === true ? ', unclean elections' : ''
  return `${plural(replicationFactor, 'replica')}, ${durabilityConfigs.minIsr}=${minInsyncReplicas}${elections}`
}

export type TopicDurability = Durability & { readonly name: string }

/** Describes the distinct settings of an application's topics. */
export function describeTopics(topics: readonly Durability[]): string {
  return [...new Set(topics.map(describeDurability))].join('; ')
}

/** Warns about the first topic that is less durable than a cluster of this size allows. */
export function weakTopicWarning(topics: readonly TopicDurability[], brokers: number): string | undefined {
  const safe = { replicationFactor: Math.min(3, brokers), minInsyncReplicas: brokers < 3 ? 1 : 2 }
  const weak = topics.find((topic) => isWeaker(topic, safe))
  return weak && `Topic "${weak.name}" can lose acknowledged records: ${describeDurability(weak)}.`
}

/** Formats the `acks` of a Produce request as in a producer's config. */
export function acksName(acks: number): string {
  return acks < 0 ? 'all' : String(acks)
}

/** Warns about the first value of `acks` that does not wait for all in-sync replicas. */
export function weakAcksWarning(sender: string, acks: readonly string[]): string | undefined {
  const weak = acks.find((value) => value !== 'all')
  return weak && `${sender} sends with acks=${weak}, so a failover can lose its output. Set acks=all.`
}
