/**
 * The backups that a broker serves. Each has a cut: the end offsets up to which the backup reads the partitions. A cut
 * is discarded when its connection closes, or when its client has sent no request for `cutExpiryMs`.
 */
import { cutExpiryMs } from '../../../common/backup.ts'
import type { Timer } from '../../../common/deps.ts'
import { ApiError } from '../../../common/errors.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { Partition } from '../partition.ts'
import { BrokerCut, type CutDeps, cutExpired } from './broker-cut.ts'

type BackupDeps = CutDeps & { readonly logs: Pick<LogStore, 'state'> }

interface Session {
  readonly cut: BrokerCut
  readonly end: () => void
  expiry: Timer
}

const maxSessions = 16

/** The cuts of all connections. A connection is identified by the signal that is aborted when it closes. */
export class Backups {
  readonly #deps: BackupDeps
  readonly #sessions = new Map<AbortSignal, Session>()

  constructor(deps: BackupDeps) {
    this.#deps = deps
  }

  /** Starts a cut, which replaces the connection's previous cut. Throws ApiError. */
  begin(connection: AbortSignal): BrokerCut {
    this.#sessions.get(connection)?.end()
    if (connection.aborted) throw cutExpired()
    if (this.#sessions.size >= maxSessions)
      throw new ApiError('THROTTLING_QUOTA_EXCEEDED', `${maxSessions} backups are already running`)
    const end = (): void => {
      session.expiry.cancel()
      session.cut.close()
      this.#sessions.delete(connection)
      connection.removeEventListener('abort', end)
    }
    const session = { cut: new BrokerCut(this.#deps), end, expiry: this.#deps.clock.after(cutExpiryMs, end) }
    this.#sessions.set(connection, session)
    connection.addEventListener('abort', end)
    return session.cut
  }

  /** Returns the connection's cut, and postpones its expiry. Throws ApiError. */
  cutOf(connection: AbortSignal): BrokerCut {
    const session = this.#sessions.get(connection)
    if (session === undefined) throw cutExpired()
    session.expiry.cancel()
    session.expiry = this.#deps.clock.after(cutExpiryMs, session.end)
    return session.cut
  }

  /** Whether retention and compaction must skip a partition. */
  suspendsCleanup(partition: Partition): boolean {
    // On a full disk, abort all backups, so that retention can free space.
    if (this.#deps.logs.state === 'full') this.close()
    for (const { cut } of this.#sessions.values()) if (cut.unread.has(partition)) return true
    return partition.config.restoreId !== undefined
  }

  /** Ends all cuts. */
  close(): void {
    for (const { end } of this.#sessions.values()) end()
  }
}
