/** Compares the declared topics with the topics in a cluster, and plans the changes. Performs no I/O. */
import type { ConfigEntry } from '../../client/admin/configs.ts'
import type { Reassignment } from '../../client/admin/reassignments.ts'
import type { SchemaJson } from '../../client/schemas/registry-client.ts'
import { deletionProtectionConfig, isProtectedBy } from '../../common/deletion-protection.ts'
import { splitList } from '../../config/define.ts'
import { isSameValue } from './config-values.ts'
import type { DeclaredTopic } from './declared-topic.ts'

/** The current state of a topic in the cluster. */
export interface TopicState {
  readonly name: string
  /** The replica count of each partition after all ongoing reassignments have completed. */
  readonly replicas: readonly number[]
  /** The reassignments in progress that change a replica count. */
  readonly resizing: readonly Reassignment[]
  /** All configs with their effective values. */
  readonly configs: readonly ConfigEntry[]
}

/** A single change to the cluster. */
export type Step =
  | {
      readonly kind: 'create'
      readonly topic: string
      /** Null selects the cluster default. */
      readonly partitions: number | null
      readonly replicas: number | null
      readonly configs: Readonly<Record<string, string>>
    }
  | { readonly kind: 'partitions' | 'replicas'; readonly topic: string; readonly from: number; readonly to: number }
  | {
      readonly kind: 'config'
      readonly topic: string
      readonly name: string
      /** The current value, or null if the config has none. */
      readonly from: string | null
      /** The new value, or null to reset the config to its default. */
      readonly to: string | null
    }
  | { readonly kind: 'delete'; readonly topic: string }
  | SchemaStep

/** The registration of a schema. */
export interface SchemaStep {
  readonly kind: 'schema'
  readonly topic: string
  readonly subject: string
  readonly file: string
  readonly schema: SchemaJson
  /** Set for an imported file, whose subject other topics may share. */
  readonly isImport?: true
  /** Harmful changes that the compatibility level allows. */
  readonly warnings: readonly string[]
}

/** A topic that cannot be changed to match its declaration. The plan has no steps for it. */
export interface Rejection {
  readonly topic: string
  readonly message: string
  readonly advice: string
}

/** The changes, in the order of the topics. */
export interface Plan {
  readonly steps: readonly Step[]
  readonly rejections: readonly Rejection[]
  /** Compacted topics that gain partitions, which changes the partition that a key maps to. */
  readonly movedKeys: readonly string[]
  /** The warnings about schema files that equal an older version of their subject. */
  readonly outdatedSchemas?: readonly string[]
}

/** Options of `planTopics`. */
export interface PlanOptions {
  /** The number of live brokers. */
  readonly brokers: number
  /** Whether to reset configs that the file does not set. */
  readonly prune: boolean
}

/** Returns the steps that make the existing topics match the declared ones. */
export function planTopics(
  declared: readonly DeclaredTopic[],
  existing: ReadonlyMap<string, TopicState>,
  options: PlanOptions,
): Plan {
  const steps: Step[] = []
  const rejections: Rejection[] = []
  const movedKeys: string[] = []
  for (const topic of declared) {
    const state = existing.get(topic.name)
    const rejection = topic.isAbsent ? deletionRejection(state) : rejectionOf(topic, state, options.brokers)
    if (rejection !== undefined) rejections.push({ topic: topic.name, ...rejection })
    else if (state === undefined) steps.push(...(topic.isAbsent ? [] : [creationOf(topic)]))
    else if (topic.isAbsent) steps.push({ kind: 'delete', topic: topic.name })
    else {
      const changes = [...sizeSteps(topic, state), ...configSteps(topic, state, options.prune)]
      steps.push(...changes)
      if (changes.some(({ kind }) => kind === 'partitions') && isCompacted(topic, state)) movedKeys.push(topic.name)
    }
  }
  return { steps, rejections, movedKeys }
}

function deletionRejection(state: TopicState | undefined): Omit<Rejection, 'topic'> | undefined {
  if (!isProtectedBy(state?.configs.find(({ name }) => name === deletionProtectionConfig)?.value)) return undefined
  return {
    message: 'is protected from deletion.',
    advice: `To lift the protection, first apply a file that sets its config "${deletionProtectionConfig}: false".`,
  }
}

function rejectionOf(
  { partitions, replicas }: DeclaredTopic,
  state: TopicState | undefined,
  brokers: number,
): Omit<Rejection, 'topic'> | undefined {
  const now = state?.replicas.length ?? 0
  if (partitions !== undefined && partitions < now)
    return {
      message: `has ${now} partitions, and cannot have fewer.`,
      advice: `Write "partitions: ${now}", or copy the topic with "samsa topic copy SOURCE TARGET --partitions ${partitions}".`,
    }
  // The cluster decides about a new topic, whose replicas it may also place on brokers that are down.
  if (state === undefined || replicas === undefined) return undefined
  if (replicas <= brokers || state.replicas.every((count) => count === replicas)) return undefined
  return {
    message: `needs ${replicas} replicas, but only ${brokers} ${brokers === 1 ? 'broker is' : 'brokers are'} alive.`,
    advice: `Start more nodes, or write "replicas: ${brokers}".`,
  }
}

function creationOf({ name, partitions, replicas, configs }: DeclaredTopic): Step {
  return { kind: 'create', topic: name, partitions: partitions ?? null, replicas: replicas ?? null, configs }
}

function sizeSteps({ name, partitions, replicas }: DeclaredTopic, state: TopicState): readonly Step[] {
  const now = state.replicas.length
  const other = state.replicas.find((count) => count !== replicas)
  return [
    ...(partitions === undefined || partitions === now
      ? []
      : [{ kind: 'partitions', topic: name, from: now, to: partitions } as const]),
    ...(replicas === undefined || other === undefined
      ? []
      : [{ kind: 'replicas', topic: name, from: other, to: replicas } as const]),
  ]
}

/** Plans config changes. An inherited value is set too, because it would otherwise follow the cluster's default. */
function configSteps({ name: topic, configs }: DeclaredTopic, state: TopicState, prune: boolean): readonly Step[] {
  const now = new Map(state.configs.map((entry) => [entry.name, entry]))
  const changed = Object.entries(configs).flatMap(([name, to]): Step[] => {
    const { value: from = null, source } = now.get(name) ?? {}
    return source === 'topic' && from !== null && isSameValue(from, to)
      ? []
      : [{ kind: 'config', topic, name, from, to }]
  })
  // A line that is missing by mistake must not lift the deletion protection.
  const isSurplus = ({ name }: ConfigEntry): boolean =>
    !Object.hasOwn(configs, name) && name !== deletionProtectionConfig
  const surplus = prune ? ownConfigs(state).filter(isSurplus) : []
  return [
    ...changed,
    ...surplus.map(({ name, value }): Step => ({ kind: 'config', topic, name, from: value, to: null })),
  ]
}

/** Configs that reassignments or the cluster manage. They are neither exported nor pruned. */
export const operationalConfigs = [
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
  'samsa.raise.replicas',
  'samsa.restoring',
]

/** The configs that are set on the topic itself. */
export function ownConfigs({ configs }: TopicState): readonly ConfigEntry[] {
  return configs.filter(({ name, source }) => source === 'topic' && !operationalConfigs.includes(name))
}

function isCompacted({ configs }: DeclaredTopic, state: TopicState): boolean {
  const policy = configs['cleanup.policy'] ?? state.configs.find(({ name }) => name === 'cleanup.policy')?.value
  return splitList(policy ?? '').includes('compact')
}
