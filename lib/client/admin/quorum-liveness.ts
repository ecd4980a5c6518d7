/**
 * Determines which nodes are alive from their fetches of the metadata log. All timestamps come from the clock of the
 * quorum leader, so the clock of the caller does not matter.
 */
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import { delay } from '../../io/delay.ts'

/** The progress of a voter or observer. */
interface FetchProgress {
  readonly id: NodeId
  readonly logEndOffset: Offset
  readonly lastFetchTimestamp: Timestamp
}

/** The part of a quorum description that liveness depends on. */
export interface QuorumProgress {
  readonly leaderId: NodeId
  readonly highWatermark: Offset
  readonly voters: readonly FetchProgress[]
  readonly observers: readonly FetchProgress[]
}

/** A quorum description, and the nodes that are fetching the metadata log and have caught up with it. */
export interface QuorumLiveness<Quorum> {
  readonly quorum: Quorum
  readonly liveNodes: ReadonlySet<NodeId>
}

/**
 * The kind of fetch that counts as proof that a node is alive. `recent` accepts a fetch from the last two seconds.
 * `new` requires a fetch after the check has begun, which takes up to half a second, but detects a node that was
 * stopped a moment ago.
 */
export type RequiredFetch = 'recent' | 'new'

/** An idle node fetches at least twice a second, so a node that is silent for this long is considered down. */
const maxSilenceMs: Millis = 2000
/** The leader derives the time of a fetch from its ticks, so the reported time can be this much too late. */
const precisionMs: Millis = 50
const pollMs: Millis = 100
/** The time in which a running observer finds a new leader, or ends a short pause. */
const maxUnlistedMs: Millis = 5000

/** Polls the quorum description until every node has been seen alive, is known to be down, or has been silent. */
export async function quorumLiveness<Quorum extends QuorumProgress>(
  describe: () => Promise<Quorum>,
  required: RequiredFetch,
  clock: Clock,
  knownDown: ReadonlySet<NodeId> = new Set(),
): Promise<QuorumLiveness<Quorum>> {
  let first = await describe()
  let quorum = first
  const deadline = clock.monotonic() + maxSilenceMs
  for (;;) {
    const since = leaderTime(first) + (required === 'new' ? precisionMs : -maxSilenceMs)
    const { leaderId, voters, observers } = quorum
    // An observer with the id of a voter is that node running on a replacement disk, and is not a voter yet.
    const replicas = [...voters, ...observers.filter(({ id }) => !voters.some((voter) => voter.id === id))]
    const live = replicas.filter(
      ({ id, lastFetchTimestamp, logEndOffset }) =>
        id === leaderId || (lastFetchTimestamp >= since && logEndOffset >= first.highWatermark),
    )
    const silentSince = leaderTime(quorum) - maxSilenceMs
    // A timestamp of -1 means that the node has not fetched from this leader yet, as is normal after an election.
    const isUndecided = (replica: FetchProgress): boolean =>
      !live.includes(replica) &&
      !knownDown.has(replica.id) &&
      (replica.lastFetchTimestamp < 0 || replica.lastFetchTimestamp >= silentSince)
    if (!replicas.some(isUndecided) || clock.monotonic() >= deadline)
      return { quorum, liveNodes: new Set(live.map(({ id }) => id)) }
    await delay(clock, pollMs)
    quorum = await describe()
    if (quorum.leaderId !== first.leaderId) first = quorum
  }
}

/**
 * Polls the quorum description until it lists a node, and returns the last description if it never does. A leader lists
 * only the observers that have fetched from it recently, so one description does not prove that a node is down.
 */
export async function quorumListing<Quorum extends QuorumProgress>(
  describe: () => Promise<Quorum>,
  nodeId: NodeId,
  clock: Clock,
  timeoutMs: Millis,
): Promise<Quorum> {
  // The first description may have to wait for an election.
  let quorum = await describe()
  const deadline = clock.monotonic() + Math.min(timeoutMs, maxUnlistedMs)
  while (![...quorum.voters, ...quorum.observers].some(({ id }) => id === nodeId) && clock.monotonic() < deadline) {
    await delay(clock, pollMs)
    quorum = await describe()
  }
  return quorum
}

/** Returns the time at which the leader described the quorum, which it reports as its own last fetch. */
export function leaderTime({ leaderId, voters, observers }: QuorumProgress): Timestamp {
  return [...voters, ...observers].find(({ id }) => id === leaderId)?.lastFetchTimestamp ?? -1
}
