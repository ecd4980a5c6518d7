/** Removes the group members of a client and aborts its transaction, without waiting for their timeouts. */
import { describeGroup, type GroupDescription } from '../../client/admin/groups.ts'
import { ResponseError } from '../../client/errors.ts'
import type { Cluster } from '../../client/cluster.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { errorCode as codeOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { leaveGroup } from '../../protocol/schemas/13-leave-group.ts'
import { endTxn } from '../../protocol/schemas/26-end-txn.ts'
import { describeTransactions } from '../../protocol/schemas/65-describe-transactions.ts'
import { consumerGroupHeartbeat } from '../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeat } from '../../protocol/schemas/88-streams-group-heartbeat.ts'
import { shareGroupHeartbeat } from '../../protocol/schemas/76-share-group-heartbeat.ts'

const timeoutMs: Millis = 10_000
const describeMs: Millis = 5000

/** The default `transaction.timeout.ms`. */
const defaultTransactionMs: Millis = 60_000

/** Removes members from a group, and ignores those that have already left. Throws ResponseError and ClientError. */
export async function removeMembers(
  cluster: Cluster,
  groupId: string,
  type: GroupDescription['type'],
  memberIds: readonly string[],
): Promise<void> {
  if (memberIds.length === 0) return
  const coordinator = new GroupCoordinator(cluster, groupId)
  const errorOf = ({ errorCode }: { readonly errorCode: number }) => ({
    code: errorCode === codeOf('UNKNOWN_MEMBER_ID') ? 0 : errorCode,
  })
  if (type === 'classic') {
    const input = { groupId, memberId: '', members: memberIds.map((memberId) => ({ memberId })) }
    await coordinator.requestWithRetry({ api: leaveGroup, input, errorOf }, timeoutMs)
    return
  }
  const api = { consumer: consumerGroupHeartbeat, share: shareGroupHeartbeat, streams: streamsGroupHeartbeat }[type]
  for (const memberId of memberIds)
    await coordinator.requestWithRetry({ api, input: { groupId, memberId, memberEpoch: -1 }, errorOf }, timeoutMs)
}

/**
 * Removes all members from a group, which makes them rejoin. `joining` is a member that the group may not list yet.
 * Throws ResponseError and ClientError.
 */
export async function removeAllMembers(cluster: Cluster, groupId: string, joining: string | null): Promise<void> {
  try {
    const { type, members } = await describeGroup(cluster, groupId, describeMs)
    const memberIds = new Set([...members.map(({ memberId }) => memberId), ...(joining ? [joining] : [])])
    await removeMembers(cluster, groupId, type, [...memberIds])
  } catch (error) {
    if (!(error instanceof ResponseError && error.error === 'GROUP_ID_NOT_FOUND')) throw error
  }
}

/**
 * Aborts the open transaction of a producer that has died. A transaction with more than the default timeout stays open,
 * because blocking consumers for that long is a fault of the application. Throws ResponseError and ClientError.
 */
export async function expireTransaction(cluster: Cluster, transactionalId: string): Promise<void> {
  const coordinator = new GroupCoordinator(cluster, transactionalId, 'main', 'transaction')
  const input = { transactionalIds: [transactionalId] }
  const described = await coordinator.request({ api: describeTransactions, input, errorOf: () => ({ code: 0 }) })
  const [state] = described.transactionStates
  if (state?.transactionState !== 'Ongoing' || state.transactionTimeoutMs > defaultTransactionMs) return
  // The request carries the epoch of the dead producer, so it cannot affect a successor, even if it arrives late.
  const { producerId, producerEpoch } = state
  await coordinator.request({
    api: endTxn,
    input: { transactionalId, producerId, producerEpoch, committed: false },
    errorOf: ({ errorCode }) => ({ code: errorCode }),
  })
}
