/**
 * Finds the rejections in a response. Produce reports its own, because it may have no response, and the audit log
 * reports the denials, because it knows their details.
 */
import { isRejectionReason } from '../../../common/client-rejections.ts'
import { errorName } from '../../../common/errors.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import type { findCoordinator } from '../../../protocol/schemas/10-find-coordinator.ts'
import type { ClientEntry, ClientTable } from './client-table.ts'

interface WithError {
  readonly errorCode?: number
}

/** The parts that the responses for groups, transactions and fetches have in common. */
interface Response extends WithError {
  readonly topics?: readonly TopicPart[]
  readonly responses?: readonly TopicPart[]
}

interface TopicPart {
  readonly topic?: string
  readonly topicId?: string
  readonly partitions: readonly WithError[]
}

const groupKeyType = 0
const withPartitions: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch', 'OffsetCommit', 'TxnOffsetCommit'])
const watched: ReadonlySet<string> = new Set([
  ...withPartitions,
  ...['JoinGroup', 'SyncGroup', 'Heartbeat', 'InitProducerId', 'FindCoordinator'],
  ...['ConsumerGroupHeartbeat', 'ShareGroupHeartbeat', 'StreamsGroupHeartbeat'],
])

/** Records the first error of the response, and of each of its topics, if it is a rejection. */
export function recordRejections(
  table: ClientTable,
  client: ClientEntry,
  api: string,
  request: unknown,
  given: unknown,
): void {
  if (!watched.has(api) || typeof given !== 'object' || given === null) return
  if (api === 'FindCoordinator') {
    const { key, keyType, coordinatorKeys } = request as RequestOf<typeof findCoordinator>
    // A request for several groups comes from a monitoring tool.
    if (keyType === groupKeyType && coordinatorKeys.length < 2) table.sought(client, coordinatorKeys[0] ?? key)
    return
  }
  const response = given as Response
  const { groupId } = request as { readonly groupId?: string | null }
  if ((api === 'ShareFetch' || api === 'ShareGroupHeartbeat') && !response.errorCode)
    table.joined(client, groupId ?? '')
  const record = (code: number, topic?: TopicPart): void => {
    const reason = errorName(code)
    if (!isRejectionReason(reason) || reason.endsWith('_AUTHORIZATION_FAILED')) return
    const resource = api.endsWith('Fetch')
      ? { resourceType: 'topic', resourceName: topic?.topic || topic?.topicId || '' }
      : { resourceType: 'group', resourceName: groupId ?? '' }
    table.reject(client, { reason, api, ...resource })
  }
  if (response.errorCode) return record(response.errorCode)
  if (!withPartitions.has(api)) return
  for (const topic of response.responses ?? response.topics ?? [])
    for (const { errorCode } of topic.partitions)
      if (errorCode) {
        record(errorCode, topic)
        break
      }
}
