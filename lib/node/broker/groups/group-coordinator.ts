/** The interface of the group coordinator for lib/node/server. */
import type { ErrorName } from '../../../common/errors.ts'
import type { NodeId } from '../../../common/ids.ts'
import type {
  Caller,
  GroupResponse,
  GroupRequest,
  ListedGroup,
  RequestKind,
} from '../../coordinator/groups/requests.ts'

/** The topic that stores groups and committed offsets. */
export const offsetsTopic = '__consumer_offsets'

/** Serves the groups whose partition of the offsets topic this broker leads. */
export interface LocalGroupCoordinator {
  /**
   * Sends a request to the group's coordinator. Rejects with ApiError NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
   * COORDINATOR_NOT_AVAILABLE (no leader, too few in-sync replicas, a full disk), or UNKNOWN_SERVER_ERROR if the
   * request is too large to be stored. The caller has validated the group id.
   */
  handle<K extends RequestKind>(
    kind: K,
    request: GroupRequest<K>,
    caller: Caller,
    abandoned: AbortSignal,
  ): Promise<GroupResponse<K>>
  /** Lists all groups of this broker. The error is COORDINATOR_LOAD_IN_PROGRESS while some are still loading. */
  list(): Promise<{ readonly error: ErrorName; readonly groups: readonly ListedGroup[] }>
  /** Returns the group's partition of the offsets topic, or undefined if the topic does not exist yet. */
  partitionOf(groupId: string): number | undefined
  /**
   * Returns the broker that coordinates a group, or COORDINATOR_NOT_AVAILABLE if the topic or the leader is missing.
   */
  coordinatorOf(groupId: string): { readonly error: ErrorName; readonly nodeId: NodeId }
}
