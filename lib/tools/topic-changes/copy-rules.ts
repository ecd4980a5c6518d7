/** Decides the settings of a topic that receives the records of another. Performs no I/O. */
import { type Configs, inheritedConfigs } from '../../common/backup.ts'
import { deletionProtectionConfig } from '../../common/deletion-protection.ts'
import { maxLongText, splitList } from '../../config/define.ts'
import { isSameValue } from './config-values.ts'
import type { TopicState } from './plan.ts'

/** The configs that decide which records a topic accepts and keeps. A copy never goes without them. */
export const essentialConfigs: readonly string[] = [
  ...Object.keys(inheritedConfigs),
  'max.message.bytes',
  'message.timestamp.type',
]

/** The configs that a new copy gets even if the source only inherits them. Other inherited differences are reported. */
const carriedConfigs: readonly string[] = [...essentialConfigs, 'max.compaction.lag.ms']

/** Kafka 3.6 has split this config into the two limits (KIP-937). */
const oldTimestampLimit = 'message.timestamp.difference.max.ms'
const timestampLimits: readonly string[] = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms']

/** Kafka 4 has removed these configs together with the old record formats. */
const formatConfigs: readonly string[] = ['message.format.version', 'message.downconversion.enable']

/** Returns the configs that a topic inherits from its cluster. */
export function inheritedBy({ configs }: TopicState): Configs {
  return Object.fromEntries(
    configs.flatMap(({ name, value, source }) =>
      source !== 'topic' && value !== null && !formatConfigs.includes(name) ? [[name, value]] : [],
    ),
  )
}

const limit = (value: string): number => (Number(value) < 0 ? Infinity : Number(value))
const isOn = (value: string): number => Number(isSameValue(value, 'true'))

/** Ranks the values of the configs that protect records. A higher rank protects them better. */
const ranks: Readonly<Record<string, (value: string) => number>> = {
  'cleanup.policy': (value) => -new Set(splitList(value)).size,
  'retention.ms': limit,
  'retention.bytes': limit,
  'delete.retention.ms': Number,
  'min.compaction.lag.ms': Number,
  'min.insync.replicas': Number,
  'max.message.bytes': Number,
  'flush.messages': (value) => -Number(value),
  'flush.ms': (value) => -Number(value),
  'unclean.leader.election.enable': (value) => -isOn(value),
  [deletionProtectionConfig]: isOn,
}

/** The configs of the source topic. */
export interface SourceConfigs {
  readonly own: Configs
  readonly inherited: Configs
}

/** The effective configs of the target topic, or the cluster's defaults if the topic is new. */
export interface TargetConfigs {
  readonly isNew: boolean
  readonly values: Configs
}

/** A config that differs between the source and the target. */
export interface ConfigDifference {
  readonly name: string
  readonly source: string
  readonly target: string | undefined
  /** In a `conflict`, either value would delete records that the other keeps. */
  readonly action: 'set' | 'keep' | 'conflict'
}

/** Returns what to do about each config of the source that the target does not have yet. */
export function configDifferences(
  configs: SourceConfigs,
  { isNew, values }: TargetConfigs,
): readonly ConfigDifference[] {
  const { own, inherited } = oldTimestampLimit in values ? configs : withCurrentNames(configs)
  return Object.entries({ ...inherited, ...own }).flatMap(([name, source]): ConfigDifference[] => {
    const [target, rank, isOwn] = [values[name], ranks[name], Object.hasOwn(own, name)]
    const resolved = (action: ConfigDifference['action']) => [{ name, source, target, action }]
    if (!isOwn && !carriedConfigs.includes(name)) {
      if (target === undefined ? Object.keys(values).length === 0 : isSameValue(source, target)) return []
      // A stricter limit could reject the records that are being copied.
      return resolved(timestampLimits.includes(name) && Number(source) > Number(target) ? 'set' : 'keep')
    }
    if (target === undefined) return resolved('set')
    // An own value is set even if it equals the default, because the default may change.
    if (isSameValue(source, target)) return isOwn ? resolved('set') : []
    if (isNew && name !== 'min.insync.replicas') return resolved('set')
    if (rank === undefined) return resolved(isOwn ? 'set' : 'keep')
    if (rank(source) > rank(target)) return resolved('set')
    return resolved(name === 'cleanup.policy' && rank(source) === rank(target) ? 'conflict' : 'keep')
  })
}

/** Replaces the old timestamp limit. As in Kafka 3, it applies wherever a new limit is absent or unlimited. */
function withCurrentNames(configs: SourceConfigs): SourceConfigs {
  const { [oldTimestampLimit]: ownLimit, ...own } = configs.own
  const { [oldTimestampLimit]: inheritedLimit, ...inherited } = configs.inherited
  const value = ownLimit ?? inheritedLimit
  if (value === undefined) return configs
  const replaced = timestampLimits.filter((name) => (inherited[name] ?? maxLongText) === maxLongText)
  return { own, inherited: { ...inherited, ...Object.fromEntries(replaced.map((name) => [name, value])) } }
}
