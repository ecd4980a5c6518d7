/** Prepares a run on a cluster that Samsa does not control, and removes what that run has created. */
import { deleteGroups, listGroups } from '../../client/admin/groups.ts'
import { describeQuorum } from '../../client/admin/quorum.ts'
import { deleteTopics } from '../../client/admin/topics.ts'
import { topicsGap } from '../../client/admin/views.ts'
import type { Cluster } from '../../client/cluster.ts'
import { checkCode, isTransient } from '../../client/errors.ts'
import { type AclOperation, operationCodes } from '../../common/acls.ts'
import { enumeration } from '../../common/enumeration.ts'
import { errorName, messageOf } from '../../common/errors.ts'
import { type Millis, zeroUuid } from '../../common/ids.ts'
import { duration } from '../../common/quantities.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'
import { findCoordinator } from '../../protocol/schemas/10-find-coordinator.ts'
import { exit, Failure } from '../common/failure.ts'
import { defaultObservationRates } from './observation-rates.ts'
import { groupsOf, type RunOptions, topicsOf } from './run.ts'
import { compareDurability, sessionTimeoutOf } from './weaker-settings.ts'

/** The prefix of every topic, group and transactional id of a remote run. */
export const remotePrefix = 'samsa-chaos-'

/** The workloads that change nothing outside the prefix. */
export const remoteWorkloads: readonly string[] = ['records', 'transactions', 'groups']

const kafkaSessionTimeoutMs: Millis = 9000
const timeoutMs: Millis = 15_000

/** Finds out what the client can observe, and returns the options for it. Throws KafkaError. */
export async function surveyCluster(cluster: Cluster, options: RunOptions): Promise<RunOptions> {
  const gaps = [
    'The run saw neither the processes nor the logs of the nodes, so it cannot tell whether the scenario has caused a fault.',
  ]
  const attempt = <T>(work: Promise<T>, consequence: string): Promise<T | undefined> =>
    work.catch((error: unknown) => void gaps.push(`${consequence} ${messageOf(error).split('\n')[0]}`))
  const { isSamsa } = await cluster.anyBroker()
  const quorum = await attempt(describeQuorum(cluster, timeoutMs), 'Elections were not observed.')
  const durability = await attempt(
    compareDurability(cluster, options),
    'The settings of other topics were not compared.',
  )
  if (durability !== undefined && (await topicsGap(cluster, 'userTopics', timeoutMs)) !== undefined)
    gaps.push('The settings of the topics that this client may not describe were not compared.')
  const sessionTimeoutMs = await sessionTimeoutOf(cluster, options).catch(() => undefined)
  if (sessionTimeoutMs === undefined)
    gaps.push(
      `The session timeout was not readable, so the run assumed ${duration(kafkaSessionTimeoutMs)}, as in Kafka.`,
    )
  const { quorumPollMs: _, ...rates } = defaultObservationRates
  return {
    ...options,
    isPeer: !isSamsa,
    // Other applications share the cluster, so the reads follow the rate of the writes, and the polls are rarer.
    observation: {
      ...rates,
      pollMs: 200,
      rereadRate: options.rate,
      followerReadBack: Math.min(rates.followerReadBack, Math.ceil(options.rate / 10)),
      ...(quorum && { quorumPollMs: 1000 }),
    },
    comparison: {
      ...durability,
      warnings: [...(durability?.warnings ?? []), ...gaps],
      sessionTimeoutMs: sessionTimeoutMs ?? kafkaSessionTimeoutMs,
      isRemote: true,
    },
  }
}

const neededOperations: readonly AclOperation[] = ['read', 'write', 'delete']

/** Throws Failure for a missing permission, which would otherwise look like a failure of the cluster. */
export async function requireAccess(cluster: Cluster, options: RunOptions): Promise<void> {
  const { topic, workload } = options
  // Kafka's brokers may not know a topic yet when its creation has returned.
  const allowed = await cluster.retry(
    timeoutMs,
    async () => {
      const connection = await cluster.anyBroker()
      const request = { topics: [{ name: topic, topicId: zeroUuid }], allowAutoTopicCreation: false }
      const { topics } = await connection.request(metadata, { ...request, includeTopicAuthorizedOperations: true })
      checkCode(topics[0]?.errorCode ?? -1, connection.address, null, { topic })
      return topics[0]?.topicAuthorizedOperations ?? -1
    },
    isTransient,
  )
  // A negative value means that the broker does not report permissions.
  const lacking = neededOperations.filter((name) => allowed >= 0 && (allowed & (1 << operationCodes[name])) === 0)
  const missing = [
    ...(lacking.length === 0 ? [] : [`${enumeration(lacking)} the topics`]),
    ...(groupsOf(options).length > 0 && (await isDenied(cluster, topic, 0)) ? ['use the groups'] : []),
    ...(workload === 'transactions' && (await isDenied(cluster, topic, 1)) ? ['use the transactional ids'] : []),
  ]
  if (missing.length > 0)
    throw new Failure(exit.denied, `this client may not ${missing.join(', or ')} with the prefix "${remotePrefix}".`, {
      advice: 'The scenario has not been started. The manual lists the ACLs in docs/test/any-cluster.md.',
    })
}

async function isDenied(cluster: Cluster, key: string, keyType: number): Promise<boolean> {
  const request = { key, keyType, coordinatorKeys: [] }
  const { errorCode } = await cluster.retry(timeoutMs, async () =>
    (await cluster.anyBroker()).request(findCoordinator, request, { maxVersion: 3 }),
  )
  return errorName(errorCode).endsWith('AUTHORIZATION_FAILED')
}

/** The topics and groups of a run that may exist. */
interface Resources {
  readonly topics: readonly string[]
  readonly groups: readonly string[]
}

/** Returns the resources of a run that deletes nothing. Some workloads delete their groups themselves. */
export async function keptResources(cluster: Cluster, options: RunOptions): Promise<Resources> {
  const existing = await listGroups(cluster, timeoutMs).catch(() => undefined)
  const groups = groupsOf(options).filter((name) => existing?.some(({ groupId }) => groupId === name) ?? true)
  return { topics: topicsOf(options), groups }
}

/** Deletes the groups and the topics of a run. Returns those that may remain. */
export async function removeResources(cluster: Cluster, options: RunOptions): Promise<Resources> {
  const { clock } = cluster.deps
  const absent = /^(UNKNOWN_TOPIC_|GROUP_ID_NOT_FOUND)/
  const remaining = async (names: readonly string[], remove: typeof deleteTopics): Promise<readonly string[]> => {
    for (const deadline = clock.monotonic() + timeoutMs; ; await cluster.delay(250)) {
      const outcomes = await remove(cluster, names, timeoutMs).catch(() => undefined)
      if (outcomes === undefined) return names
      const failed = outcomes.filter(({ error }) => error !== undefined && !absent.test(error.error))
      // The coordinator may not have processed the departure of the last member yet.
      const isEarly = failed.some(({ error }) => error?.error === 'NON_EMPTY_GROUP')
      if (!isEarly || clock.monotonic() >= deadline) return failed.map(({ name }) => name)
    }
  }
  const groups = await remaining(groupsOf(options), deleteGroups)
  return { groups, topics: await remaining(topicsOf(options), deleteTopics) }
}
