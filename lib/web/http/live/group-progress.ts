/**
 * The progress of one consumer group: its lag by partition and member, in records and in time, and its catch-up time.
 */
import { type GroupLag, groupLag, totalLag, lagOfGroup, isLagUnknown } from '../../../client/admin/lag.ts'
import { type LagReason, lagReasons, reasonOf } from '../../../client/admin/lag-reasons.ts'
import { totalInFlight } from '../../../client/admin/share-groups.ts'
import { unreadPositions, UnreadTimes } from '../../../client/admin/unread-times.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { catchUpMs, GroupRates } from './group-rates.ts'

/** The age of the oldest unread record is looked up only for this many partitions, starting with the highest lag. */
const agedPartitions = 20
/** The interval between attempts to find out why the lag is unknown. */
const reasonsMs: Millis = 5000

/** Reads the progress of one group. Rates become available after repeated reads. */
export class GroupProgress {
  readonly #kafka: Kafka
  readonly #groupId: string
  readonly #times: UnreadTimes
  readonly #rates = new GroupRates()
  #reasons: readonly LagReason[] | undefined
  #reasonsAt: Millis = -Infinity

  constructor(kafka: Kafka, groupId: string) {
    this.#kafka = kafka
    this.#times = new UnreadTimes(() => kafka.connect())
    this.#groupId = groupId
  }

  /** Reads the current progress. Throws ResponseError and ClientError. */
  async read() {
    const { clock } = this.#kafka.deps
    const reading = await groupLag(this.#kafka.cluster, this.#groupId, timeoutMs, this.#kafka.readableEnds)
    const { group, partitions } = reading
    const unread = unreadPositions(partitions, agedPartitions)
    const [reasons] = await Promise.all([this.#reasonsOf(reading), this.#times.find(unread)])
    const first = new Map(
      unread.flatMap((position) => {
        const time = this.#times.timeAt(position)
        return time === undefined ? [] : [[partitionKey(position), time] as const]
      }),
    )
    const now = clock.now()
    const rates = this.#rates.add(partitions, clock.monotonic())
    const lag = lagOfGroup(reading)
    const byKey = new Map(partitions.map((entry) => [partitionKey(entry), entry]))
    const { groupId, type, state, assignor, coordinator, members } = group
    return {
      at: now,
      group: groupId,
      type,
      state,
      assignor,
      coordinator,
      lag,
      /** Age of the oldest unread record. */
      lagMs: first.size === 0 ? (lag === 0 ? 0 : null) : Math.max(0, now - Math.min(...first.values())),
      ...rates,
      catchUpMs: catchUpMs(lag, rates),
      members: members.map(({ memberId, instanceId, clientId, clientHost, assignment }) => {
        const own = assignment.flatMap(({ topic, partitions: numbers }) =>
          numbers.flatMap((partition) => byKey.get(partitionKey({ topic, partition })) ?? []),
        )
        return {
          memberId,
          instanceId,
          clientId,
          clientHost,
          partitions: own.length,
          lag: own.some(isLagUnknown) ? null : (totalLag(own) ?? 0),
        }
      }),
      partitions: partitions.map((entry) => {
        const { topic, partition, start, end, committed, member } = entry
        const timestamp = first.get(partitionKey(entry))
        return {
          topic,
          partition,
          start,
          end,
          committed,
          lag: entry.lag,
          lagMs: entry.lag === 0 ? 0 : timestamp === undefined ? null : Math.max(0, now - timestamp),
          memberId: member?.memberId ?? null,
          /** The reason why the lag is unknown or the member is blocked. */
          reason: reasonOf(reasons, entry),
          ...entry.unaccepted,
          ...totalInFlight([entry]),
        }
      }),
    }
  }

  async #reasonsOf(group: GroupLag): Promise<readonly LagReason[] | undefined> {
    const { cluster, deps } = this.#kafka
    const now = deps.clock.monotonic()
    if (now - this.#reasonsAt < reasonsMs) return this.#reasons
    this.#reasonsAt = now
    return (this.#reasons = (await lagReasons(cluster, [group])).get(this.#groupId))
  }
}
