/**
 * Retries requests whose outcome is unknown, and corrects the outcome of the retry. If the first attempt took effect,
 * the retry may be rejected, for example because the topic to delete no longer exists. That rejection means success.
 */
import { aclKey, matchesFilter } from '../../common/acls.ts'
import { unreachable } from '../../common/assert.ts'
import type { ErrorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Random, Timer } from '../../common/deps.ts'
import { forEachStep, mapSteps, type Steps } from '../../common/steps.ts'
import { createdBefore } from '../controller/create-topics.ts'
import { isReassigning, originalReplicas } from '../controller/reassignment.ts'
import type { ItemError } from '../controller/item-error.ts'
import type { ControllerRequest, ControllerResponses } from '../controller/requests.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import { credentialKey } from '../metadata/security-image.ts'
import type { Payload, PeerError, Peers, PeerTarget } from '../rpc/types.ts'
import type { RequestOutcome } from './controller-codec.ts'

/**
 * A request without a response is first resent after a fifth of its timeout, clamped to these limits, and then with
 * exponential backoff.
 */
const minRetryMs: Millis = 100
const maxFirstRetryMs: Millis = 1000
const retryGrowth = 1.5

/**
 * Sends a request, and resends it while there is no response, because messages may be lost on a live connection.
 * Resolves with the first response, and rejects when all attempts have failed. `beforeRetry` can stop the retries.
 */
export function requestWithRetries(
  { peers, clock }: { readonly peers: Peers; readonly clock: Clock },
  to: PeerTarget,
  payload: Payload,
  limitMs: Millis,
  beforeRetry: () => boolean,
): Promise<Payload> {
  const deadline = clock.monotonic() + limitMs
  return new Promise((resolve, reject) => {
    let waiting = 0
    let timer: Timer | undefined
    const attempt = (retryMs: Millis): void => {
      const left = deadline - clock.monotonic()
      waiting++
      timer =
        left <= retryMs
          ? undefined
          : clock.after(retryMs, () => {
              if (beforeRetry()) attempt(retryMs * retryGrowth)
            })
      peers.request(to, 'controller', payload, left).then(
        (response) => {
          timer?.cancel()
          resolve(response)
        },
        (error: unknown) => {
          if (--waiting > 0) return
          timer?.cancel()
          reject(error instanceof Error ? error : new Error(String(error)))
        },
      )
    }
    attempt(Math.min(Math.max(limitMs / 5, minRetryMs), maxFirstRetryMs))
  })
}

/**
 * Returns the request to send after an attempt whose outcome is unknown. New topics get fresh ids. The earlier attempt
 * may have created a topic that has since been deleted, and brokers would mistake its logs for the logs of a new topic
 * with the same id.
 */
export function requestForRetry<R extends ControllerRequest>(request: R, random: Random): R {
  if (request.kind !== 'createTopics') return request
  return { ...request, topics: request.topics.map((topic) => ({ ...topic, topicId: random.uuid() })) }
}

/**
 * Corrects the outcome of a retried request. `before` is the image before the first attempt, and `after` is an image
 * that includes everything that the outcome depends on. `earlier` lists the attempts that `requestForRetry` has
 * replaced.
 */
export function* outcomeOfRetry(
  request: ControllerRequest,
  outcome: RequestOutcome,
  before: MetadataImage,
  after: MetadataImage,
  earlier: readonly ControllerRequest[] = [],
): Steps<RequestOutcome> {
  if (outcome.kind === 'refused') {
    const { endOffset } = outcome
    return isDone(request, outcome.error.error, after) ? { kind: 'answered', response: {}, endOffset } : outcome
  }
  if (outcome.kind !== 'answered') return outcome
  const response =
    request.kind === 'createTopics'
      ? yield* topicsCreated(earlier, outcome.response as ControllerResponses['createTopics'], after)
      : yield* itemsDone(request, outcome.response, before, after)
  return response === undefined ? outcome : { ...outcome, response }
}

/** Whether the rejection of the whole request means that the first attempt succeeded. */
function isDone(request: ControllerRequest, error: string, after: MetadataImage): boolean {
  switch (request.kind) {
    case 'unregisterBroker':
      return error === 'BROKER_ID_NOT_REGISTERED'
    case 'addVoter':
      return (
        error === 'DUPLICATE_VOTER' &&
        after.voters.voters.some(
          ({ id, directoryId }) => id === request.voter.id && directoryId === request.voter.directoryId,
        )
      )
    case 'removeVoter':
      return error === 'VOTER_NOT_FOUND'
    default:
      return false
  }
}

/** Corrects the response for topics that an earlier attempt has created, which are recognized by their ids. */
function* topicsCreated(
  earlier: readonly ControllerRequest[],
  { topics }: ControllerResponses['createTopics'],
  after: MetadataImage,
): Steps<ControllerResponses['createTopics']> {
  const attempted = earlier.flatMap((request) => (request.kind === 'createTopics' ? request.topics : []))
  const results = yield* mapSteps(attempted, (topic) => createdBefore(after, topic) ?? [])
  const created = new Map(results.flat().map((result) => [result.name, result]))
  return {
    topics: topics.map((topic) =>
      topic.failed?.error === 'TOPIC_ALREADY_EXISTS' ? (created.get(topic.name) ?? topic) : topic,
    ),
  }
}

/**
 * Corrects the response for items that the first attempt completed. Returns undefined if there is nothing to correct.
 */
function* itemsDone(
  request: ControllerRequest,
  response: ControllerResponses[ControllerRequest['kind']],
  before: MetadataImage,
  after: MetadataImage,
): Steps<ControllerResponses[ControllerRequest['kind']] | undefined> {
  switch (request.kind) {
    case 'deleteTopics': {
      const { topics } = response as ControllerResponses['deleteTopics']
      return { topics: yield* corrected('UNKNOWN_TOPIC_ID', topics, ({ topicId }) => before.topicsById.has(topicId)) }
    }
    case 'createPartitions': {
      const { topics } = response as ControllerResponses['createPartitions']
      const requestedCounts = new Map(request.topics.map(({ name, count }) => [name, count]))
      const countIn = (image: MetadataImage, name: string) => image.topicsByName.get(name)?.partitions.length ?? 0
      const hasGrown = ({ name }: { readonly name: string }): boolean =>
        countIn(after, name) === requestedCounts.get(name) && countIn(before, name) < countIn(after, name)
      return { topics: yield* corrected('INVALID_PARTITIONS', topics, hasGrown) }
    }
    case 'alterPartitionReassignments': {
      const { partitions } = response as ControllerResponses['alterPartitionReassignments']
      const isCancelled = (requested: NamedPartition): boolean => {
        const [old, now] = [partitionOf(before, requested), partitionOf(after, requested)]
        return old !== undefined && isReassigning(old) && originalReplicas(old).join() === now?.replicas.join()
      }
      return { partitions: yield* corrected('NO_REASSIGNMENT_IN_PROGRESS', partitions, isCancelled) }
    }
    case 'electLeaders': {
      const { partitions } = response as ControllerResponses['electLeaders']
      const isElected = (requested: NamedPartition): boolean =>
        partitionOf(before, requested)?.leader !== partitionOf(after, requested)?.leader
      return { partitions: yield* corrected('ELECTION_NOT_NEEDED', partitions, isElected) }
    }
    case 'deleteAcls': {
      // Every ACL that matches is gone now. `after` cannot show that if the response came through a detour.
      const { deleted } = response as ControllerResponses['deleteAcls']
      const known = new Map(before.security.acls)
      for (const matches of deleted) yield* forEachStep(matches, (acl) => known.set(aclKey(acl), acl))
      const gone = [...known.values()]
      return { deleted: yield* mapSteps(request.filters, (filter) => gone.filter((acl) => matchesFilter(filter, acl))) }
    }
    case 'alterCredentials': {
      const { users } = response as ControllerResponses['alterCredentials']
      const had = new Set(
        request.deletions
          .filter(({ user, mechanism }) => before.security.credentials.has(credentialKey(user, mechanism)))
          .map(({ user }) => user),
      )
      return { users: yield* corrected('RESOURCE_NOT_FOUND', users, ({ user }) => had.has(user)) }
    }
    default:
      return undefined
  }
}

interface NamedPartition {
  readonly topic: string
  readonly partition: number
}

function partitionOf(image: MetadataImage, { topic, partition }: NamedPartition): PartitionImage | undefined {
  return image.topicsByName.get(topic)?.partitions[partition]
}

/** Clears `error` from the items that the first attempt completed. */
function corrected<T extends { readonly failed?: ItemError | undefined }>(
  error: ErrorName,
  items: readonly T[],
  isDone: (item: T) => boolean,
): Steps<readonly T[]> {
  return mapSteps(items, (item) =>
    item.failed?.error === error && isDone(item) ? { ...item, failed: undefined } : item,
  )
}

/** Whether a request may have taken effect although it has failed. */
export function mayHaveActed({ kind }: PeerError): boolean {
  switch (kind) {
    case 'closed':
    case 'timeout':
    case 'failed':
      return true
    case 'unreachable':
    case 'busy':
    case 'refused':
    case 'unsupported':
      return false
    default:
      return unreachable(kind)
  }
}
