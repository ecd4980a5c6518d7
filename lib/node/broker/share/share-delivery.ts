/** Serves ShareFetch and ShareAcknowledge from the share partitions that this broker leads. */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import { shareSessionEpochs } from '../../../common/share-groups.ts'
import { type ShareKey, shareKeyText, type ShareState } from '../../coordinator/share/state/share-state.ts'
import type { Partition } from '../partition.ts'
import { inspect, type Inspection } from './inspect.ts'
import { recentActivities } from './recent-activity.ts'
import { type SessionPartition, ShareSessions } from './sessions.ts'
import { shareFetch, type ShareFetchDeps, withoutRecords } from './share-fetch.ts'
import { notLoaded, SharePartition, type SharePartitionDeps } from './share-partition.ts'
import type {
  AcknowledgedPartition,
  FetchedPartition,
  SessionRequest,
  SessionResponse,
  ShareFetchRequest,
} from './types.ts'

/** Dependencies of the deliveries. */
export interface DeliveryDeps extends Omit<SharePartitionDeps, 'onClosed' | 'activityOf'> {
  /** `group.share.max.share.sessions` */
  readonly maxSessions: () => number
}

/** The share sessions and share partitions of a broker. */
export class ShareDelivery {
  readonly #deps: SharePartitionDeps
  readonly #fetchDeps: ShareFetchDeps
  readonly #sessions: ShareSessions
  readonly #partitions = new Map<string, SharePartition>()
  #isClosed = false

  constructor(deps: DeliveryDeps) {
    this.#deps = {
      ...deps,
      activityOf: recentActivities(deps.clock),
      onClosed: ({ key }) => void this.#partitions.delete(shareKeyText(key)),
    }
    this.#fetchDeps = { clock: deps.clock, open: (groupId, topicPartition) => this.#open(groupId, topicPartition) }
    this.#sessions = new ShareSessions(deps.maxSessions)
  }

  /** Drops all locks. Waiting fetches get NOT_LEADER_OR_FOLLOWER. */
  close(): void {
    this.#isClosed = true
    for (const share of this.#partitions.values()) share.close('NOT_LEADER_OR_FOLLOWER')
  }

  async fetch(request: ShareFetchRequest, signal: AbortSignal): Promise<SessionResponse> {
    const { sessionEpoch, added, forgotten } = request
    if (sessionEpoch === shareSessionEpochs.close) return this.acknowledge(request)
    const isOpening = sessionEpoch === shareSessionEpochs.open
    if (isOpening && request.acknowledgements.length > 0)
      throw new ApiError('INVALID_REQUEST', 'A request that opens a share session cannot acknowledge records.')
    const session = isOpening ? this.#sessions.open(request, added, signal) : this.#sessions.continue(request)
    if (!isOpening) this.#sessions.update(session, added, forgotten)
    // Acknowledgements are applied first, so the fetch can use the room that they free.
    const acknowledging = this.#applyAcknowledgements(request)
    const [readable, denied]: [SessionPartition[], FetchedPartition[]] = [[], []]
    for (const partition of session.partitions.values()) {
      const error = request.accessError(partition.topicPartition)
      if (error === 'NONE') readable.push(partition)
      else denied.push(withoutRecords(partition.topicPartition, error))
    }
    const [acknowledged, fetched] = await Promise.all([
      acknowledging,
      shareFetch(session, readable, request, this.#fetchDeps, signal),
    ])
    const hasSuspect = request.concurrency !== 'unknown' && readable.some(({ share }) => share?.hasSuspect === true)
    return { ...this.#response(request, [...fetched, ...denied], acknowledged), hasSuspect }
  }

  async acknowledge(request: SessionRequest): Promise<SessionResponse> {
    if (request.sessionEpoch === shareSessionEpochs.open) throw new ApiError('INVALID_SHARE_SESSION_EPOCH')
    const session = this.#sessions.continue(request)
    const acknowledging = this.#applyAcknowledgements(request)
    if (request.sessionEpoch === shareSessionEpochs.close) this.#sessions.close(session)
    return this.#response(request, [], await acknowledging)
  }

  /** Describes a share partition. If the previous leader left dead letters unwritten, this also resumes them. */
  inspect(key: ShareKey, partition: Partition, stored: ShareState): Inspection {
    const { settingsOf, activityOf, deadLetterTopics, clock } = this.#deps
    const settings = settingsOf(key.groupId)
    const { deadLetterTopic: topic } = settings
    const loaded = this.#partitions.get(shareKeyText(key))?.inspect(stored.stateEpoch)
    const inspection = inspect(stored, {
      partition,
      settings,
      live: loaded?.delivery,
      recent: activityOf(key, stored.stateEpoch),
      deadLetterProblem: topic === '' ? undefined : (deadLetterTopics.check(topic, partition) ?? loaded?.problem),
      nowMs: clock.monotonic(),
    })
    if (inspection.activity.awaitingDeadLetter > 0) this.#open(key.groupId, partition.topicPartition)
    return inspection
  }

  /** Applies the acknowledgements synchronously. Only the results wait for replication. */
  #applyAcknowledgements({ groupId, memberId, acknowledgements }: SessionRequest): Promise<AcknowledgedPartition[]> {
    return Promise.all(
      acknowledgements.map(async ({ topicPartition, acks }) => {
        if ('error' in acks) return { topicPartition, refusal: acks }
        const share = this.#partitions.get(shareKeyText({ groupId, ...topicPartition }))
        return { topicPartition, refusal: share === undefined ? notLoaded : await share.acknowledge(memberId, acks) }
      }),
    )
  }

  #response(
    { groupId }: SessionRequest,
    fetched: readonly FetchedPartition[],
    acknowledged: readonly AcknowledgedPartition[],
  ): SessionResponse {
    return { lockDurationMs: this.#deps.settingsOf(groupId).lockDurationMs, fetched, acknowledged, hasSuspect: false }
  }

  #open(groupId: string, topicPartition: TopicPartition): SharePartition | ErrorName {
    const partition = this.#deps.replicas.find(topicPartition, 'leader')
    if (typeof partition === 'string') return partition
    const error = this.#isClosed ? 'NOT_LEADER_OR_FOLLOWER' : partition.servingError('leader', 'wait')
    if (error !== 'NONE') return error
    const key = { groupId, ...topicPartition }
    const existing = this.#partitions.get(shareKeyText(key))
    if (existing?.isOpen() === true) return existing
    const share = new SharePartition(key, partition, this.#deps)
    this.#partitions.set(shareKeyText(key), share)
    return share
  }
}
