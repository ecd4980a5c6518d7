/**
 * Finds internal topics with too few replicas, for `samsa status`. The rule is defined in
 * lib/config/internal-topics.ts.
 */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import { describeCluster } from '../../client/admin/topics.ts'
import { describeConfigs, describeTopicsConfigs } from '../../client/admin/configs.ts'
import { listReassignments } from '../../client/admin/reassignments.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import {
  type ManagedTopic,
  managedTopics,
  replicasSetting,
  targetReplicationFactor,
} from '../../config/internal-topics.ts'
import { dirFlag } from './cluster-files.ts'
import { plural } from '../../common/quantities.ts'

/** An internal topic with too few replicas, or with too few brokers to be created. */
export interface LackingTopic {
  readonly name: ManagedTopic
  /** The lowest replica count of any partition, or 0 if the topic cannot be created yet. */
  readonly replicas: number
  readonly wantedReplicas: number
  /** The number of partitions with too few replicas. */
  readonly partitions: number
  /** The number of live brokers, or of registered brokers if the topic cannot be created yet. */
  readonly brokers: number
  /** Whether the cluster adds replicas automatically. False if the replicas were assigned manually. */
  readonly isRaised: boolean
}

interface KnownBroker {
  readonly id: number
  readonly fenced: boolean
}

/**
 * Finds the internal topics with too few replicas. For a topic that does not exist yet, the settings are read from
 * `configBroker`. Throws ResponseError or ClientError.
 */
export async function lackingTopics(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  brokers: readonly KnownBroker[],
  configBroker: number,
  timeoutMs: number,
): Promise<readonly LackingTopic[]> {
  const results = await Promise.all(
    managedTopics.map((name) => {
      const topic = topics.find((candidate) => candidate.name === name)
      return topic === undefined
        ? notCreated(cluster, name, brokers, configBroker, timeoutMs)
        : tooFewReplicas(cluster, name, topic, brokers, timeoutMs)
    }),
  )
  return results.flatMap((topic) => topic ?? [])
}

/** Explains why transactions cannot start. Returns undefined if the transaction log exists or can be created. */
export async function missingTransactionLog(cluster: Cluster, timeoutMs: number): Promise<string | undefined> {
  const [{ topics }, { brokers }] = await Promise.all([cluster.metadata(null), describeCluster(cluster, timeoutMs)])
  const topic = await notCreated(cluster, '__transaction_state', brokers, brokers[0]?.id ?? 0, timeoutMs)
  return topic === undefined || topics.some(({ name }) => name === topic.name) ? undefined : describeUncreated(topic)
}

/** Returns the topic if there are too few brokers to create it. */
async function notCreated(
  cluster: Cluster,
  name: ManagedTopic,
  brokers: readonly KnownBroker[],
  configBroker: number,
  timeoutMs: number,
): Promise<LackingTopic | undefined> {
  const required = await replicasFor(cluster, name, configBroker, brokers.length, timeoutMs)
  if (required <= brokers.length) return undefined
  return { name, replicas: 0, wantedReplicas: required, partitions: 0, brokers: brokers.length, isRaised: true }
}

async function tooFewReplicas(
  cluster: Cluster,
  name: ManagedTopic,
  { partitions }: TopicInfo,
  brokers: readonly KnownBroker[],
  timeoutMs: number,
): Promise<LackingTopic | undefined> {
  const alive = brokers.filter(({ fenced }) => !fenced).map(({ id }) => id)
  const leader = partitions.find(({ partition }) => partition === 0)?.leader ?? -1
  if (!alive.includes(leader)) return undefined
  const [required, reassignments] = await Promise.all([
    replicasFor(cluster, name, leader, alive.length, timeoutMs),
    listReassignments(cluster, timeoutMs),
  ])
  const adding = new Map(reassignments.map((reassignment) => [partitionKey(reassignment), reassignment.adding.length]))
  const counts = partitions.map(
    ({ partition, replicas }) => replicas.length - (adding.get(partitionKey({ topic: name, partition })) ?? 0),
  )
  const lacking = counts.filter((count) => count < required)
  if (lacking.length === 0) return undefined
  const raise = await describeTopicsConfigs(cluster, [name], ['samsa.raise.replicas'], timeoutMs)
  return {
    name,
    replicas: Math.min(...lacking),
    wantedReplicas: required,
    partitions: lacking.length,
    brokers: alive.length,
    isRaised: raise.get(name)?.[0]?.value !== 'false',
  }
}

async function replicasFor(
  cluster: Cluster,
  name: ManagedTopic,
  broker: number,
  brokers: number,
  timeoutMs: number,
): Promise<number> {
  const [setting] = await describeConfigs(cluster, { type: 'broker', name: String(broker) }, timeoutMs, [
    replicasSetting(name),
  ])
  return targetReplicationFactor(Number(setting?.value), setting?.source !== 'default', brokers)
}

function describeUncreated({ name, wantedReplicas, brokers }: LackingTopic): string {
  const what = name === '__consumer_offsets' ? 'Consumer groups' : 'Transactions'
  const target = `${plural(wantedReplicas, 'replica')} (${replicasSetting(name)})`
  const are = brokers === 1 ? 'is' : 'are'
  return `${what} cannot start: ${name} needs ${target}, but there ${are} only ${plural(brokers, 'broker')}. Start more nodes.`
}

/** Describes the missing replicas and what to do about them. */
export function describeLackingTopic(topic: LackingTopic, dir: string): string {
  const { name, replicas, wantedReplicas: required, partitions, brokers, isRaised } = topic
  if (replicas === 0) return describeUncreated(topic)
  const target = `${plural(required, 'replica')} (${replicasSetting(name)})`
  const has = `${name} has only ${plural(replicas, 'replica')} in ${plural(partitions, 'partition')}, but should have ${target}`
  if (!isRaised)
    return `${has}. Its replicas were assigned manually. To add more, run "samsa config set topic ${name} samsa.raise.replicas=true${dirFlag(dir)}".`
  return brokers < required
    ? `${has}. More are added when ${required} brokers are alive (now ${brokers}).`
    : `${has}. More are being added.`
}
