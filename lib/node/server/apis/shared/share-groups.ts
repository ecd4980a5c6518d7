/** Functions shared by the APIs of share groups. */
import { ApiError, errorCode, type ErrorName } from '../../../../common/errors.ts'
import type { StateRequest, StateResponse } from '../../../coordinator/share/state/requests.ts'
import { finishedCount, noState, type ShareState } from '../../../coordinator/share/state/share-state.ts'
import { hasShareGroups } from '../../../controller/features.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { requireCluster } from '../../security/authorization.ts'
import { messageOf } from './error-messages.ts'
import { respondInSlices } from './in-slices.ts'

/** Member ids are UUIDs, and Kafka rejects longer ones. */
const maxMemberIdLength = 36

/** Throws UNSUPPORTED_VERSION unless the cluster has enabled share groups. */
export function requireShareGroups({ quorum }: Pick<Services, 'quorum'>): void {
  if (!hasShareGroups(quorum.image))
    throw new ApiError(
      'UNSUPPORTED_VERSION',
      'Share groups are disabled. Upgrade all nodes, and then run "samsa cluster enable-share-groups".',
    )
}

/** Returns the member id of a request. Throws INVALID_REQUEST if it is empty or too long. */
export function requireMemberId(memberId: string | null): string {
  if (memberId !== null && memberId !== '' && memberId.length <= maxMemberIdLength) return memberId
  throw new ApiError('INVALID_REQUEST', `MemberId must have 1 to ${maxMemberIdLength} characters.`)
}

/** Returns the error fields of a response. An error without a message gets its default message. */
export function errorFields(
  error: ErrorName,
  message?: string | null,
): { errorCode: number; errorMessage: string | null } {
  return {
    errorCode: errorCode(error),
    errorMessage: error === 'NONE' ? null : message === undefined || message === error ? messageOf(error) : message,
  }
}

/** A request to one of the five state APIs. */
interface StateApiRequest<Partition> {
  readonly groupId: string
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly Partition[] }[]
}

type StateApiPartition = { readonly partition: number } & Partial<ShareState>

/** Handles a state API. Samsa's brokers do not use these APIs, but Kafka's tools may. */
export async function handleStateApi(
  services: Services,
  kind: StateRequest['kind'],
  { groupId, topics }: StateApiRequest<StateApiPartition>,
  context: RequestContext,
) {
  requireCluster(context, 'clusterAction')
  requireShareGroups(services)
  const api = { name: 'the state of share groups' }
  const responses = await respondInSlices(services.turns, api, topics, ({ topicId, partitions }) => {
    const respond = async ({ partition, ...fields }: StateApiPartition) => {
      const state = { ...noState, stateEpoch: -1, ...fields }
      const key = { groupId, topicId, partition }
      return stateResult(partition, await services.broker.share.handleState({ kind, key, state }))
    }
    return { partitions, respond }
  })
  return { results: topics.map(({ topicId }, index) => ({ topicId, partitions: responses[index] ?? [] })) }
}

/** Builds the response of a state API that reports one error for every partition. */
export function stateApiError({ topics }: StateApiRequest<StateApiPartition>, error: ErrorName) {
  const results = topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => stateResult(partition, { error, state: noState })),
  }))
  return { results }
}

function stateResult(partition: number, { error, state }: StateResponse) {
  const { stateEpoch, leaderEpoch, startOffset, stateBatches } = state
  return {
    partition,
    ...errorFields(error),
    stateEpoch,
    leaderEpoch,
    startOffset,
    stateBatches,
    deliveryCompleteCount: finishedCount(state),
  }
}
