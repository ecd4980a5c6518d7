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
