/**
 * A group member that uses the classic protocol: the group leader assigns partitions (by default with the range
 * assignor), and in each rebalance all members revoke everything and rejoin (eager rebalancing).
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Millis, NamedPartitions } from '../../common/ids.ts'
import { heartbeat as heartbeatApi } from '../../protocol/schemas/12-heartbeat.ts'
import { joinGroup as joinGroupApi } from '../../protocol/schemas/11-join-group.ts'
import { leaveGroup as leaveGroupApi } from '../../protocol/schemas/13-leave-group.ts'
import { syncGroup as syncGroupApi } from '../../protocol/schemas/14-sync-group.ts'
import { errorCode } from '../../common/errors.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import {
  readAssignment,
  readSubscription,
  writeAssignment,
  writeSubscription,
} from '../../protocol/consumer-protocol.ts'
import { ResponseError, ClientError, isTransient } from '../errors.ts'
import type { GroupMember, MemberDeps } from './group-member.ts'
import type { Membership } from '../admin/group-offsets.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { InterruptibleDelay } from '../interruptible-delay.ts'

const protocolType = 'consumer'
const memberIdRequired = errorCode('MEMBER_ID_REQUIRED')

/** The reason why a generation ended: the group is rebalancing, or this member was removed. */
type GenerationEnd = 'rebalance' | 'lost'

/** A group member that uses JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */
export class ClassicMember implements GroupMember {
  readonly #deps: MemberDeps
  readonly #delay: InterruptibleDelay
  #memberId = ''
  #generation = -1
  /** Partition counts in the assignment that this member made as the group's leader. */
  #assignedCounts = new Map<string, number>()
  #isLeader = false
  #ended = false
  #isJoining = false
  #running: Promise<void> | undefined

  constructor(deps: MemberDeps) {
    this.#deps = deps
    this.#delay = new InterruptibleDelay(deps.cluster.deps.clock)
  }

  get membership(): Membership {
    return { memberId: this.#memberId, instanceId: this.#deps.options.instanceId ?? null, epoch: this.#generation }
  }

  start(): void {
    this.#running ??= this.#run()
  }

  async leave(reason: string): Promise<void> {
    this.#ended = true
    this.#delay.wake()
    const { cluster, coordinator: joining, options } = this.#deps
    // A static member does not send LeaveGroup, because it may return within its session timeout.
    if (this.#memberId === '' || options.instanceId !== undefined) return
    // Use another connection: on the current connection, the broker would respond to the pending JoinGroup first, which
    // can take minutes.
    const coordinator = this.#isJoining ? new GroupCoordinator(cluster, joining.groupId) : joining
    const member = { memberId: this.#memberId, groupInstanceId: null, reason }
    const input = { groupId: coordinator.groupId, memberId: this.#memberId, members: [member] }
    try {
      await coordinator.request({ api: leaveGroupApi, input, errorOf: (response) => ({ code: response.errorCode }) })
    } catch {
      // The session timeout will remove the member.
    }
  }

  async #run(): Promise<void> {
    const { cluster, listener } = this.#deps
    let failures = 0
    while (!this.#ended) {
      try {
        this.#isJoining = true
        const assigned = await this.#join().finally(() => (this.#isJoining = false))
        if (this.#ended) return
        failures = 0
        await this.#participate(assigned)
      } catch (error) {
        if (this.#ended) return
        const rejoin = error instanceof ResponseError ? rejoinAfter(error) : undefined
        if (rejoin === undefined && !isTransient(error)) {
          this.#ended = true
          listener.failed(error instanceof Error ? error : new Error(String(error)))
          return
        }
        if (rejoin === 'as new member') this.#memberId = ''
        listener.retrying(error instanceof Error ? error : new Error(String(error)))
        await this.#delay.wait(backoffMs(failures++, cluster.options.retryBackoffMs, cluster.options.retryBackoffMaxMs))
      }
    }
  }

  /** Joins the next generation; resolves with this member's assignment. */
  async #join(): Promise<readonly NamedPartitions[]> {
    const { coordinator, options } = this.#deps
    const joined = await this.#requestJoin()
    if (joined.errorCode === memberIdRequired) {
      this.#memberId = joined.memberId
      return this.#join()
    }
    this.#memberId = joined.memberId
    this.#generation = joined.generationId
    this.#isLeader = joined.leader === joined.memberId
    const assignments = this.#isLeader && !joined.skipAssignment ? await this.#assignPartitions(joined) : []
    const { assignment } = await coordinator.request({
      api: syncGroupApi,
      input: {
        groupId: coordinator.groupId,
        generationId: this.#generation,
        memberId: this.#memberId,
        groupInstanceId: options.instanceId ?? null,
        protocolType,
        protocolName: options.classicAssignor.name,
        assignments,
      },
      maxWaitMs: options.rebalanceTimeoutMs,
      errorOf: (response) => ({ code: response.errorCode }),
    })
    const read = readAssignment(assignment)
    if (read === undefined)
      throw new ClientError('corrupt', `The leader of group "${coordinator.groupId}" sent an invalid assignment.`)
    return read
  }

  #requestJoin(): Promise<ResponseOf<typeof joinGroupApi>> {
    const { coordinator, options } = this.#deps
    const { sessionTimeoutMs, rebalanceTimeoutMs } = options
    return coordinator.request({
      api: joinGroupApi,
      input: {
        groupId: coordinator.groupId,
        sessionTimeoutMs,
        rebalanceTimeoutMs,
        memberId: this.#memberId,
        groupInstanceId: options.instanceId ?? null,
        protocolType,
        protocols: [
          { name: options.classicAssignor.name, metadata: writeSubscription({ version: 1, topics: options.topics }) },
        ],
      },
      maxWaitMs: rebalanceTimeoutMs,
      errorOf: (response) => ({
        code: response.errorCode === memberIdRequired && this.#memberId === '' ? 0 : response.errorCode,
      }),
    })
  }

  async #assignPartitions({ members }: ResponseOf<typeof joinGroupApi>) {
    const subscribed = members.map(({ memberId, groupInstanceId, metadata }) => ({
      memberId,
      instanceId: groupInstanceId,
      topics: readSubscription(metadata)?.topics ?? [],
    }))
    this.#assignedCounts = await this.#partitionCounts([...new Set(subscribed.flatMap(({ topics }) => topics))])
    const assigned = this.#deps.options.classicAssignor.assign(subscribed, this.#assignedCounts)
    return members.map(({ memberId }) => ({ memberId, assignment: writeAssignment(assigned.get(memberId) ?? [], 1) }))
  }

  async #partitionCounts(names: readonly string[]): Promise<Map<string, number>> {
    const { topics } = await this.#deps.cluster.metadata(names)
    // Include missing topics with a count of 0, so that their creation triggers a rebalance.
    return new Map(topics.map(({ name, partitions }) => [name, partitions.length]))
  }

  /** Consumes the assigned partitions until the generation ends; resolves once all are revoked or lost. */
  async #participate(assigned: readonly NamedPartitions[]): Promise<void> {
    const { listener } = this.#deps
    const flat = assigned.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
    const ending = this.#sendHeartbeats(() => false)
    // Reconciling may wait for the application; that wait ends if the member is removed from the group.
    const [end] = await Promise.all([
      ending.then((how) => (how === 'lost' ? listener.lost().then(() => how) : how)),
      listener.reconcile(flat),
    ])
    if (end === 'lost' || this.#ended) return
    // Heartbeats continue while the other members wait for this one to revoke its partitions.
    let isRevoked = false
    const revoking = listener.reconcile([]).finally(() => {
      isRevoked = true
      this.#delay.wake()
    })
    const [still] = await Promise.all([this.#sendHeartbeats(() => isRevoked, true), revoking])
    if (still === 'lost') await listener.lost()
  }

  /**
   * Sends heartbeats until the generation ends. With `isRebalancing`, continues until `done` returns true or the member
   * is lost.
   */
  async #sendHeartbeats(done: () => boolean, isRebalancing = false): Promise<GenerationEnd> {
    const { coordinator, options, listener } = this.#deps
    for (;;) {
      await this.#delay.wait(options.heartbeatIntervalMs)
      if (this.#ended || done()) return 'rebalance'
      try {
        const input = {
          groupId: coordinator.groupId,
          generationId: this.#generation,
          memberId: this.#memberId,
          groupInstanceId: options.instanceId ?? null,
        }
        await coordinator.request({ api: heartbeatApi, input, errorOf: (response) => ({ code: response.errorCode }) })
        if (!isRebalancing && (await this.#topicsChanged())) return 'rebalance'
      } catch (error) {
        if (this.#ended) return 'rebalance'
        if (error instanceof ResponseError && error.error === 'REBALANCE_IN_PROGRESS') {
          if (!isRebalancing) return 'rebalance'
        } else if (error instanceof ResponseError && rejoinAfter(error) !== undefined) {
          listener.retrying(error)
          if (rejoinAfter(error) === 'as new member') this.#memberId = ''
          return 'lost'
        } else if (!isTransient(error)) {
          throw error
        } else listener.retrying(error instanceof Error ? error : new Error(String(error)))
      }
    }
  }

  /** Whether partitions were added since this member assigned them as the group's leader. */
  async #topicsChanged(): Promise<boolean> {
    if (!this.#isLeader) return false
    for (const [name, count] of this.#assignedCounts) {
      try {
        if ((await this.#deps.cluster.topic(name)).partitions.length !== count) return true
      } catch {
        // The topic was deleted or no broker responded. Check again after the next heartbeat.
      }
    }
    return false
  }
}

/** Returns how to rejoin the group after an error, or undefined if rejoining would not help. */
function rejoinAfter({ error }: ResponseError): 'as same member' | 'as new member' | undefined {
  switch (error) {
    case 'UNKNOWN_MEMBER_ID':
      return 'as new member'
    case 'ILLEGAL_GENERATION':
    case 'REBALANCE_IN_PROGRESS':
      return 'as same member'
    default:
      return undefined
  }
}

/**
 * Returns a third of the session timeout, as Kafka recommends, so that a lost heartbeat does not expire the session.
 */
export function heartbeatInterval(sessionTimeoutMs: Millis): Millis {
  return Math.max(1, Math.floor(sessionTimeoutMs / 3))
}
