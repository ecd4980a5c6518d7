/**
 * Replicas and voters. A replica is identified by its node id and its data directory (KIP-853): a node that has lost
 * its disk has also lost its votes and acknowledged entries, and must not count as the replica it was before.
 */
import type { DirectoryId, NodeId, Offset } from '../lib/common/ids.ts'

/** Identity of one copy of the log. */
export interface ReplicaKey {
  readonly id: NodeId
  readonly directoryId: DirectoryId
}

/** A voter and the address it listens on. The core only passes `address` on. */
export interface Voter extends ReplicaKey {
  readonly address: string
}

/** A set of voters with distinct ids. It is empty in a replica that does not know any voters yet. */
export type VoterSet = readonly Voter[]

/**
 * A voter set and the offset of its entry. It takes effect as soon as it is in the log, even before it is committed.
 * Offset -1 denotes the voters that the log was formatted with.
 */
export interface VoterSetEntry {
  readonly offset: Offset
  readonly voters: VoterSet
}

/** Whether both are the same replica. Returns false if either is undefined. */
export function sameReplica(a: ReplicaKey | undefined, b: ReplicaKey | undefined): boolean {
  return a !== undefined && b !== undefined && a.id === b.id && a.directoryId === b.directoryId
}

/** The smallest number of voters that is a majority. Any two majorities share a voter. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/** Whether `key` is one of `voters`, with the same directory. */
export function isVoter(voters: VoterSet, key: ReplicaKey): boolean {
  for (const voter of voters) if (voter.id === key.id) return voter.directoryId === key.directoryId
  return false
}

/** Formats a replica as a string, for map keys and messages. */
export function replicaName(key: ReplicaKey): string {
  return `${key.id}@${key.directoryId}`
}
