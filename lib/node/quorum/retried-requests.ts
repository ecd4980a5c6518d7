/**
 * The outcome of requests that are retried because the outcome of the first attempt is unknown. If that attempt took
 * effect, the retry may be rejected (a deleted topic is unknown, for example), which then means success.
 */
import { matchesFilter } from '../../common/acls.ts'
import type { ErrorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Random, Timer } from '../../common/ports.ts'
import { createdBefore } from '../controller/create-topics.ts'
import { isReassigning, originalReplicas } from '../controller/reassignment.ts'
import type { ItemError } from '../controller/item-error.ts'
import type { ControllerRequest, ControllerResponses } from '../controller/requests.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import { credentialKey } from '../metadata/security-image.ts'
import type { Payload, Peers, PeerTarget } from '../rpc/types.ts'
import type { RequestOutcome } from './controller-codec.ts'

/**
 * A request without a response is repeated after a fifth of its timeout, within these limits, then at growing
 * intervals.
 */
const minRetryMs: Millis = 100
const maxFirstRetryMs: Millis = 1000
const retryGrowth = 1.5

/**
 * Sends a request, and repeats it while there is no response: messages may be lost on a live connection. Resolves with
 * the first response, and rejects when all attempts have failed.
 */
export function requestWithRetries(
  { peers, clock }: { readonly peers: Peers; readonly clock: Clock },
  to: PeerTarget,
  payload: Payload,
  limitMs: Millis,
  onRetry: () => void,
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
              onRetry()
              attempt(retryMs * retryGrowth)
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
 * The request to send after an attempt whose outcome is unknown. New topics get other ids: the attempt may have created
 * a topic that was deleted since, and brokers would take the logs of that topic for those of a new one with its id.
 */
export function requestForRetry<R extends ControllerRequest>(request: R, random: Random): R {
  if (request.kind !== 'createTopics') return request
  return { ...request, topics: request.topics.map((topic) => ({ ...topic, topicId: random.uuid() })) }
}

/**
 * The outcome of a retried request. `before` is the image before the first attempt, `after` one that has everything
 * that the outcome depends on. `earlier` are the attempts that `requestForRetry` has replaced.
 */
export function outcomeOfRetry(
  request: ControllerRequest,
  outcome: RequestOutcome,
  before: MetadataImage,
  after: MetadataImage,
  earlier: readonly ControllerRequest[] = [],
): RequestOutcome {
  if (outcome.kind === 'refused') {
    const { endOffset } = outcome
    return isDone(request, outcome.error.error, after) ? { kind: 'answered', response: {}, endOffset } : outcome
  }
  if (outcome.kind !== 'answered') return outcome
  const response =
    request.kind === 'createTopics'
      ? topicsCreated(earlier, outcome.response as ControllerResponses['createTopics'], after)
      : itemsDone(request, outcome.response, before, after)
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

/** The response with the topics that earlier attempts have created, which are recognized by their ids. */
function topicsCreated(
  earlier: readonly ControllerRequest[],
  { topics }: ControllerResponses['createTopics'],
  after: MetadataImage,
): ControllerResponses['createTopics'] {
  const attempted = earlier.flatMap((request) => (request.kind === 'createTopics' ? request.topics : []))
  const created = new Map(attempted.flatMap((topic) => createdBefore(after, topic) ?? []).map((one) => [one.name, one]))
  return {
    topics: topics.map((topic) =>
      topic.failed?.error === 'TOPIC_ALREADY_EXISTS' ? (created.get(topic.name) ?? topic) : topic,
    ),
  }
}

/** The response with the items that the first attempt completed, or undefined if there is nothing to correct. */
function itemsDone(
  request: ControllerRequest,
  response: ControllerResponses[ControllerRequest['kind']],
  before: MetadataImage,
  after: MetadataImage,
): ControllerResponses[ControllerRequest['kind']] | undefined {
  switch (request.kind) {
    case 'deleteTopics': {
      const { topics } = response as ControllerResponses['deleteTopics']
      return { topics: corrected('UNKNOWN_TOPIC_ID', topics, ({ topicId }) => before.topicsById.has(topicId)) }
    }
    case 'createPartitions': {
      const { topics } = response as ControllerResponses['createPartitions']
      const wanted = new Map(request.topics.map(({ name, count }) => [name, count]))
      const countIn = (image: MetadataImage, name: string) => image.topicsByName.get(name)?.partitions.length ?? 0
      const hasGrown = ({ name }: { readonly name: string }): boolean =>
        countIn(after, name) === wanted.get(name) && countIn(before, name) < countIn(after, name)
      return { topics: corrected('INVALID_PARTITIONS', topics, hasGrown) }
    }
    case 'alterPartitionReassignments': {
      const { partitions } = response as ControllerResponses['alterPartitionReassignments']
      const isCancelled = (wanted: NamedPartition): boolean => {
        const [old, now] = [partitionOf(before, wanted), partitionOf(after, wanted)]
        return old !== undefined && isReassigning(old) && originalReplicas(old).join() === now?.replicas.join()
      }
      return { partitions: corrected('NO_REASSIGNMENT_IN_PROGRESS', partitions, isCancelled) }
    }
    case 'electLeaders': {
      const { partitions } = response as ControllerResponses['electLeaders']
      const isElected = (wanted: NamedPartition): boolean =>
        partitionOf(before, wanted)?.leader !== partitionOf(after, wanted)?.leader
      return { partitions: corrected('ELECTION_NOT_NEEDED', partitions, isElected) }
    }
    case 'deleteAcls': {
      const gone = [...before.security.acls].filter(([key]) => !after.security.acls.has(key)).map(([, acl]) => acl)
      return { deleted: request.filters.map((filter) => gone.filter((acl) => matchesFilter(filter, acl))) }
    }
    case 'alterCredentials': {
      const { users } = response as ControllerResponses['alterCredentials']
      const had = new Set(
        request.deletions
          .filter(({ user, mechanism }) => before.security.credentials.has(credentialKey(user, mechanism)))
          .map(({ user }) => user),
      )
      return { users: corrected('RESOURCE_NOT_FOUND', users, ({ user }) => had.has(user)) }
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

/** Items that fail with `error` have succeeded if the first attempt did them. */
function corrected<T extends { readonly failed?: ItemError | undefined }>(
  error: ErrorName,
  items: readonly T[],
  isDone: (item: T) => boolean,
): readonly T[] {
  return items.map((item) => (item.failed?.error === error && isDone(item) ? { ...item, failed: undefined } : item))
}
