/** Plans the topics that a mirror or the restore of a dump writes to. All functions throw Failure. */
import { alterConfigs } from '../../client/admin/configs.ts'
import { createTopics, describeCluster, newTopicDefaults } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import { type Configs, restoringConfig } from '../../common/backup.ts'
import { plural } from '../../common/quantities.ts'
import { exit, Failure } from '../common/failure.ts'
import { configDifferences, essentialConfigs, type SourceConfigs } from './copy-rules.ts'
import { planTopics, type Step, type TopicState } from './plan.ts'
import type { DeclaredTopic } from './declared-topic.ts'

/** A topic of the source, under the name that it gets in the target. */
export interface CopiedTopic extends SourceConfigs {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  /** The value of `samsa.restoring` with which the topic is created. */
  readonly reservation?: string | undefined
}

/** The target cluster, and the user's choices, which take precedence over both clusters. */
export interface CopyTarget {
  readonly cluster: Cluster
  readonly existing: ReadonlyMap<string, TopicState>
  readonly configs: Configs
  readonly replicas?: number | undefined
  /** The name of the source in error messages. */
  readonly where: string
  readonly timeoutMs: number
}

/** The changes to the target. */
export interface CopyPlan {
  /** The topics that are not ready yet. */
  readonly declared: readonly DeclaredTopic[]
  readonly steps: readonly Step[]
  /** Sentences about the settings in which the target will differ from the source. */
  readonly notes: readonly string[]
  readonly brokers: number
}

interface Baseline {
  readonly replicas: number
  readonly values: Configs
}

/** Plans the topics without changing the cluster. */
export async function planCopies(topics: readonly CopiedTopic[], target: CopyTarget): Promise<CopyPlan> {
  const { cluster, existing, where, timeoutMs } = target
  const brokers = (await describeCluster(cluster, timeoutMs)).brokers.length
  const declared: DeclaredTopic[] = []
  const notes: string[] = []
  const rejections = new Map<string, readonly string[]>()
  let defaults: Baseline | undefined
  for (const topic of topics) {
    const { name, partitions, reservation } = topic
    const note = (text: string): void => void notes.push(`Topic "${name}" ${text}.`)
    const state = existing.get(name)
    // The probe finds nothing if another process has just created its topic, so the next topic repeats it.
    if (Object.keys(defaults?.values ?? {}).length === 0) defaults = undefined
    const baseline = state === undefined ? (defaults ??= await defaultsFor(name, target)) : baselineOf(state)
    const wanted = target.replicas ?? Math.max(topic.replicas, baseline.replicas)
    const replicas = state === undefined || target.replicas !== undefined ? Math.min(wanted, brokers) : undefined
    const count = replicas ?? baseline.replicas
    if (count < wanted) note(`has ${plural(count, 'replica')} in the target, instead of ${wanted}`)
    const configs = chooseConfigs(topic, { ...baseline, replicas: count }, target, note)
    const key = JSON.stringify([...configs])
    if (!rejections.has(key)) rejections.set(key, await rejectedConfigs(name, configs, target))
    for (const rejected of rejections.get(key) ?? []) {
      note(`does not get ${rejected}=${configs.get(rejected)}, which the target rejects`)
      configs.delete(rejected)
    }
    if (state === undefined && reservation !== undefined) configs.set(restoringConfig, reservation)
    const all = { ...Object.fromEntries(configs), ...target.configs }
    declared.push({ name, partitions, replicas, configs: all, isAbsent: false, where })
  }
  const plan = planTopics(declared, existing, { brokers, prune: false })
  const unready = new Set([...plan.steps, ...plan.rejections].map(({ topic }) => topic))
  return { declared: declared.filter(({ name }) => unready.has(name)), steps: plan.steps, notes, brokers }
}

/** Returns the configs of the source that must be set in the target. */
function chooseConfigs(
  topic: CopiedTopic,
  { values, replicas }: Baseline,
  { existing, configs: overrides }: CopyTarget,
  note: (text: string) => void,
): Map<string, string> {
  const state = existing.get(topic.name)
  const chosen = new Map<string, string>()
  for (const { name, source, target, action } of configDifferences(topic, { isNew: state === undefined, values })) {
    const isSet = state?.configs.some((entry) => entry.name === name && entry.source === 'topic' && source === target)
    if (Object.hasOwn(overrides, name) || isSet === true) continue
    if (action === 'conflict')
      throw new Failure(
        exit.conflict,
        `topic "${topic.name}" has ${name}=${target} in the target, but ${source} in the source.`,
        {
          advice: `Either value deletes records that the other keeps. Change the target topic, or choose with --config ${name}=VALUE.`,
        },
      )
    // Only a reserved topic receives records without giving them a new append time.
    const losesTimes = topic.inherited[name] === 'LogAppendTime' && topic.reservation === undefined
    const blocksWrites = name === 'min.insync.replicas' && source !== target && Number(source) > replicas
    if (action === 'set' && !losesTimes && !blocksWrites) chosen.set(name, source)
    else note(`keeps the target's ${name}=${target ?? 'default'}; the source has ${source}`)
  }
  return chosen
}

function baselineOf({ replicas, configs }: TopicState): Baseline {
  return { replicas: replicas.reduce((a, b) => Math.min(a, b)), values: valuesOf(configs) }
}

function valuesOf(configs: readonly { readonly name: string; readonly value: string | null }[]): Configs {
  return Object.fromEntries(configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
}

/** If the cluster reports no defaults, all essential configs are set, and the real creation reports any error. */
async function defaultsFor(name: string, { cluster, timeoutMs }: CopyTarget): Promise<Baseline> {
  const { replicas, configs } = await newTopicDefaults(cluster, name, timeoutMs)
  return { replicas, values: valuesOf(configs) }
}

/** Returns the configs that the target does not support. Essential configs are never left out. */
async function rejectedConfigs(
  topic: string,
  configs: ReadonlyMap<string, string>,
  target: CopyTarget,
): Promise<readonly string[]> {
  const optional = [...configs].filter(([name]) => !essentialConfigs.includes(name))
  if (optional.length === 0 || (await isAccepted(topic, [...configs], target))) return []
  // Configs are added one by one, because the valid range of some depends on others.
  const accepted = [...configs].filter(([name]) => essentialConfigs.includes(name))
  const rejected: string[] = []
  for (const entry of optional)
    if (await isAccepted(topic, [...accepted, entry], target)) accepted.push(entry)
    else rejected.push(entry[0])
  return rejected
}

async function isAccepted(
  topic: string,
  entries: readonly (readonly [string, string])[],
  { cluster, existing, timeoutMs }: CopyTarget,
): Promise<boolean> {
  if (!existing.has(topic)) {
    const probe = { name: topic, partitions: 1, replicationFactor: -1, configs: Object.fromEntries(entries) }
    return (await createTopics(cluster, [probe], timeoutMs, true))[0]?.error?.error !== 'INVALID_CONFIG'
  }
  try {
    const changes = entries.map(([name, value]) => ({ name, value }))
    await alterConfigs(cluster, { type: 'topic', name: topic }, changes, timeoutMs, true)
    return true
  } catch (error) {
    if (error instanceof ResponseError && error.error === 'INVALID_CONFIG') return false
    throw error
  }
}
