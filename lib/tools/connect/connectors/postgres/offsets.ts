/** The connector's source offsets, and the check that the server still retains all changes after an offset. */
import type { PgClient } from '../pg.ts'
import { endOfTimeline, type Server, type Slot } from './catalog.ts'

/**
 * The offset during the initial snapshot. Samsa 0.6 stored the last row here, with its key as a JSON array of strings.
 * The ledger now holds the progress, so the table is empty.
 */
export type SnapshotOffset = {
  readonly table: string
  readonly key: string
}

/**
 * A position after `changes` changes of a transaction. `lsn` is the end of the previous transaction, or of this one
 * once it has committed.
 */
export type LogOffset = {
  readonly lsn: number
  readonly transaction: number
  readonly changes: number
  /** This field and the following ones are missing from offsets written by Debezium or earlier versions of Samsa. */
  readonly server?: string
  readonly timeline?: number
  /** The LSN of the commit record of `transaction`. It is not below `lsn` while the transaction is partly delivered. */
  readonly commit?: number
  /** The table selection settings as JSON. Tables that these settings excluded have never been read. */
  readonly choice?: string
  /**
   * The end of the WAL when the last snapshot finished. Earlier changes are streamed too, including changes to rows
   * that were no longer in the snapshot.
   */
  readonly covered?: number
  /** The tables that still needed a snapshot in Samsa 0.6, as JSON. */
  readonly unread?: string
}

/** A source offset of the connector. */
export type Offset = SnapshotOffset | LogOffset

/** Returns whether an offset is in the WAL, which means that the initial snapshot is complete. */
export function isLogOffset(offset: Offset | undefined): offset is LogOffset {
  return offset !== undefined && 'lsn' in offset
}

/** Returns the reason why the server cannot send the changes after an offset, or undefined if it can. */
export async function findLossReason(
  { lsn, commit = 0, server: id, timeline = 0 }: LogOffset,
  server: Server,
  slot: Slot | undefined,
  replication: PgClient,
): Promise<string | undefined> {
  if (slot === undefined) return 'the slot no longer exists'
  // The server must also have a partly delivered transaction. Otherwise it reuses the transaction's id, and the first
  // changes of another transaction would be skipped as already delivered.
  const isBeyond = (end: number): boolean => lsn > end || commit >= end
  if (isBeyond(server.end))
    return "the server's WAL ends before the last captured change, for example because a backup was restored"
  // Offsets from earlier versions have no server id. Skip the remaining checks for them, because those versions allowed
  // a slot to advance past the stored offset.
  if (id === undefined) return undefined
  if (id !== server.id) return 'this is a different server than before'
  if (timeline !== server.timeline && isBeyond(await endOfTimeline(replication, timeline, server.timeline)))
    return 'a replica was promoted that is missing the last captured changes'
  return slot.start > lsn ? 'the slot was recreated' : undefined
}
