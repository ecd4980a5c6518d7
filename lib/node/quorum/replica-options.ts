/** Options of a replica of the metadata log, and their conversion from milliseconds to the ticks of raft/options.ts. */
import type { BrokerConfig } from '../../config/resolve.ts'
import type { EpochId } from '../../common/epoch-ids.ts'
import type { Millis, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import type { EventRetention } from '../events/event-history.ts'
import type { Peers } from '../rpc/types.ts'
import type { RaftOptions } from '../../../raft/options.ts'
import type { Voter } from '../../../raft/replica.ts'
import type { MetadataStore } from '../../../storage/types.ts'
import type { Turns } from '../../io/turns.ts'

/** Timeouts of the quorum. */
export interface ReplicaTimes {
  /** The length of a tick, which is the precision of the timeouts in an election. */
  readonly tickMs: Millis
  /** The minimum election timeout. The actual timeout is random, between this value and twice this value. */
  readonly electionMs: Millis
  /** A follower considers its leader lost after this long without a response. */
  readonly fetchTimeoutMs: Millis
  /** A leader resigns after this long without a fetch from a majority. */
  readonly checkQuorumMs: Millis
  /** How long a fetch waits at the leader for new entries. This is also the fetch interval of an idle follower. */
  readonly fetchWaitMs: Millis
  /** How long to wait for a response before retrying. */
  readonly retryMs: Millis
  /** How long a follower waits for its leader after the connection to it has closed. */
  readonly graceMs: Millis
  /** A leader resigns if a disk write takes longer than this. */
  readonly stallMs: Millis
}

/**
 * The default timeouts, which suit one machine or one rack. A hung leader is replaced in 1 to 1.3 s. An idle follower
 * fetches two or three times a second.
 */
export const defaultReplicaTimes: ReplicaTimes = {
  tickMs: 20,
  electionMs: 500,
  fetchTimeoutMs: 1000,
  checkQuorumMs: 1500,
  fetchWaitMs: 400,
  retryMs: 240,
  graceMs: 60,
  stallMs: 5000,
}

/** Options of a replica. */
export interface ReplicaOptions {
  /** This replica. `address` is its peer listener address, or empty if it has none. */
  readonly self: Voter
  readonly clusterId: Uuid
  /** The random id with which this process marks the epochs that it leads. */
  readonly epochId: EpochId
  /**
   * The voters that the directory was formatted with, which apply until the log has a voter set. Empty if the node
   * joins an existing cluster.
   */
  readonly initialVoters: readonly Voter[]
  /** Addresses (host:port) of peer listeners that may know the leader. */
  readonly bootstrap: readonly string[]
  readonly times?: Partial<ReplicaTimes>
  /** Maximum size of the entries in a fetch response; a larger entry is sent alone. */
  readonly maxFetchBytes?: number
  /** Maximum size of a snapshot chunk. */
  readonly maxSnapshotChunkBytes?: number
  /** Size of the entry cache. */
  readonly cacheBytes?: number
  /** A snapshot is taken after this many bytes of entries. */
  readonly snapshotBytes?: number
  /** A snapshot is taken after this time if there are new entries; 0: never. */
  readonly snapshotIntervalMs?: Millis
  readonly eventRetention?: EventRetention
  /** Checks the invariants of the core after every event, for tests. */
  readonly checksInvariants?: boolean
}

/** Dependencies of a replica. */
export interface ReplicaDeps {
  readonly store: MetadataStore
  readonly peers: Peers
  /** The running clock, because a process that was suspended must read its messages before it times out. */
  readonly clock: Clock
  readonly turns: Turns
  readonly random: Random
  readonly logger: Logger
  /** Whether the disk is full, in which case writes are considered stalled sooner. */
  readonly isDiskFull?: () => boolean
  /**
   * Called when a peer's log has forked from this log. `leader` is set if the peer is a leader that has committed an
   * entry of its epoch, in which case this replica has stopped.
   */
  readonly onFork: (proof: string, leader: Voter | undefined) => void
  /** Called once when the replica has failed and stopped. */
  readonly onFailure: (error: Error) => void
}

/** Limits the size of the fetch response header, which lists the length of each entry. */
const maxFetchEntries = 10_000

/**
 * Returns the index in `bootstrap` for a placeholder id. Bootstrap nodes whose real id is unknown have the ids -2, -3
 * and so on.
 */
export function bootstrapIndex(id: number): number {
  return -2 - id
}

/** Converts `times` to ticks, and adjusts them to satisfy the constraints of `optionErrors`. */
export function raftOptions(times: ReplicaTimes, bootstrapCount: number): RaftOptions {
  const ticks = (ms: Millis): number => Math.max(1, Math.round(ms / times.tickMs))
  const fetchTimeoutTicks = Math.max(3, ticks(times.fetchTimeoutMs))
  // A follower must not time out while its fetch is waiting at the leader, even if one fetch is lost.
  const fetchWaitTicks = Math.max(1, Math.min(ticks(times.fetchWaitMs), Math.floor(fetchTimeoutTicks * 0.5)))
  const retryTicks = Math.max(1, Math.min(ticks(times.retryMs), Math.floor(fetchTimeoutTicks * 0.35)))
  return {
    electionTicks: ticks(times.electionMs),
    fetchTimeoutTicks,
    checkQuorumTicks: Math.max(fetchTimeoutTicks, ticks(times.checkQuorumMs)),
    fetchWaitTicks,
    retryTicks,
    graceTicks: ticks(times.graceMs),
    maxFetchEntries,
    bootstrap: Array.from({ length: bootstrapCount }, (_, i) => -2 - i),
  }
}

/** Returns the time after which a leader without a majority resigns, as in Kafka. */
export function checkQuorumMsOf(config: BrokerConfig): Millis {
  return config['controller.quorum.fetch.timeout.ms'] * 1.5
}
