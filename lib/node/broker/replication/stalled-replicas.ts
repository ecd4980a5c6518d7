/**
 * Detects followers that are behind their leader and not advancing. It compares only offsets, so it also detects stalls
 * that replication itself does not notice. Partitions whose followers have all records cost nothing.
 */
import type { Millis, NodeId, Offset } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { FollowerProgress } from '../../replication/follower-progress.ts'
import type { SendStateKind } from '../../replication/session-partitions.ts'
import type { State } from '../../replication/state.ts'
import type { Replica, Replicator } from './replicator.ts'

/** A follower on an unfenced broker that lacks records, and has acknowledged none for some time. */
export interface StalledReplica {
  readonly topic: string
  readonly partition: number
  readonly replica: NodeId
  /** The end of the records that the follower has acknowledged, or -1 if it has not fetched in this leader epoch. */
  readonly endOffset: Offset
  readonly leaderEndOffset: Offset
  readonly stalledMs: Millis
  readonly isInSync: boolean
  readonly waitingFor: 'follower' | 'fetch' | 'leaderDisk' | 'throttle'
}

/** A local replica that may lead. */
export interface WatchedReplica extends Pick<Replica, 'topicName' | 'topicPartition'> {
  readonly state: Readonly<State>
}

/** Dependencies of the detection. */
export interface StallDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly replicator: Pick<Replicator, 'sendStateOf'>
}

/**
 * The interval between checks. Stalls are measured by counting checks instead of reading the clock, so that a pause of
 * this process is not blamed on its followers.
 */
const checkIntervalMs: Millis = 1000
const stalledAfterMs: Millis = 5000
/** The interval at which the warning about a node is repeated. */
const warningIntervalMs: Millis = 60_000

/** The offset of a follower that is behind, and the time for which it has not changed. */
interface Standstill {
  readonly endOffset: Offset
  readonly stalledMs: Millis
  /** The partition's state in the follower's session. It is recorded from the last check before a report onwards. */
  readonly sendState: SendStateKind | undefined
}

/** The stalled followers of the leaders on one broker. */
export class StalledReplicas {
  readonly #deps: StallDeps
  readonly #watched = new Set<WatchedReplica>()
  /** The lagging followers at the last check. A new leader epoch creates new keys, which resets the stall times. */
  #standstills = new Map<FollowerProgress, Standstill>()
  #stalled: readonly StalledReplica[] = []
  readonly #warnedAt = new Map<NodeId, Millis>()
  #timer: Timer | undefined

  constructor(deps: StallDeps) {
    this.#deps = deps
  }

  /** The stalled replicas at the last check, starting with the longest stall. */
  get all(): readonly StalledReplica[] {
    return this.#stalled
  }

  /** Watches a leader until its followers have all records. */
  watch(replica: WatchedReplica): void {
    if (followersBehind(replica.state).length === 0) return
    this.#watched.add(replica)
    this.#timer ??= this.#schedule()
  }

  remove(replica: WatchedReplica): void {
    this.#watched.delete(replica)
  }

  close(): void {
    this.#timer?.cancel()
  }

  #schedule(): Timer {
    return this.#deps.clock.after(checkIntervalMs, () => {
      this.#check()
      this.#log()
      this.#timer = this.#watched.size > 0 ? this.#schedule() : undefined
    })
  }

  #check(): void {
    const standstills = new Map<FollowerProgress, Standstill>()
    const stalled: StalledReplica[] = []
    for (const replica of this.#watched) {
      const behind = followersBehind(replica.state)
      if (behind.length === 0) this.#watched.delete(replica)
      for (const progress of behind) {
        // Skip fenced brokers, because the controller has already reported their failure.
        if (replica.state.cluster.brokers.get(progress.id)?.fenced !== false) continue
        const [previous, endOffset] = [this.#standstills.get(progress), progress.heldEndOffset]
        const stalledMs = previous?.endOffset === endOffset ? previous.stalledMs + checkIntervalMs : 0
        const sendState =
          stalledMs >= stalledAfterMs - checkIntervalMs
            ? this.#deps.replicator.sendStateOf(replica.topicPartition, progress.id)
            : undefined
        standstills.set(progress, { endOffset, stalledMs, sendState })
        if (stalledMs < stalledAfterMs) continue
        // A paused partition is ready for a moment before each attempt, so one such check does not show the cause.
        const cause = waitingFor(sendState === 'ready' ? (previous?.sendState ?? sendState) : sendState)
        stalled.push(describe(replica, progress, stalledMs, cause))
      }
    }
    this.#standstills = standstills
    this.#stalled = stalled.sort((a, b) => b.stalledMs - a.stalledMs)
  }

  /** Logs one line for each node, because a stalled node may have thousands of replicas. */
  #log(): void {
    const { clock, logger } = this.#deps
    const followers = new Set([...this.#warnedAt.keys(), ...this.#stalled.map(({ replica }) => replica)])
    for (const follower of followers) {
      const stalled = this.#stalled.filter(({ replica }) => replica === follower)
      const [longest] = stalled
      if (longest === undefined) {
        this.#warnedAt.delete(follower)
        logger.info({ follower }, 'follower is no longer reported as stalled')
      } else if (clock.monotonic() - (this.#warnedAt.get(follower) ?? -Infinity) >= warningIntervalMs) {
        this.#warnedAt.set(follower, clock.monotonic())
        const { topic, partition, replica: _, ...details } = longest
        logger.warn(
          { follower, stalledReplicas: stalled.length, partition: `${topic}-${partition}`, ...details },
          'follower is stalled: it is behind and not advancing',
        )
      }
    }
  }
}

function describe(
  leader: WatchedReplica,
  { id, heldEndOffset }: FollowerProgress,
  stalledMs: Millis,
  cause: StalledReplica['waitingFor'],
): StalledReplica {
  const { role, log } = leader.state
  return {
    topic: leader.topicName,
    partition: leader.topicPartition.partition,
    replica: id,
    endOffset: heldEndOffset,
    leaderEndOffset: log.storedEndOffset,
    stalledMs,
    isInSync: role.kind === 'leader' && role.isr.isr.includes(id),
    waitingFor: cause,
  }
}

function followersBehind({ role, log }: Readonly<State>): readonly FollowerProgress[] {
  if (role.kind !== 'leader') return []
  return [...role.followers.values()].filter(({ heldEndOffset }) => Math.max(heldEndOffset, 0) < log.storedEndOffset)
}

function waitingFor(state: SendStateKind | undefined): StalledReplica['waitingFor'] {
  if (state === undefined) return 'fetch'
  if (state === 'throttled') return 'throttle'
  return state === 'queued' || state === 'reading' || state === 'backoff' ? 'leaderDisk' : 'follower'
}
