/**
 * Keeps a store usable while its disk is full. After a failed write, the index must be reopened (see
 * reopenable-database.ts), which needs space. The reserve is therefore released first, and all writes except appends
 * resume. Appends resume as soon as the space can be reserved again.
 */
import type { Clock, Logger, Timer } from '../../lib/common/deps.ts'
import type { Millis } from '../../lib/common/ids.ts'
import type { NodeLogStore } from './log-store.ts'
import type { ReopenableDatabase } from '../leveldb/reopenable-database.ts'
import { storageError } from '../leveldb/database.ts'
import type { SpaceReserve } from '../disk/disk-reserve.ts'

/** The store components that the recovery controls. */
export interface FullDiskParts {
  readonly index: ReopenableDatabase
  readonly logs: NodeLogStore
  readonly reserve: SpaceReserve
  readonly clock: Clock
  readonly logger: Logger
}

/** The retry interval while the disk is full. */
const retryMs: Millis = 1000
/** Reserving space is delayed so that it does not slow down node startup. */
const reserveDelayMs: Millis = 1000
/** Appends resume only if this much space is free in addition to the reserve. */
const spareBytes = 12 << 20

/** Maintains the disk reserve of a store, and recovers the store after its disk has filled up. */
export class FullDiskRecovery {
  readonly #parts: FullDiskParts
  #timer: Timer | undefined
  #running: Promise<void> = Promise.resolve()
  #closed = false

  constructor(parts: FullDiskParts) {
    this.#parts = parts
    this.#schedule(reserveDelayMs, () => this.#reserve())
    // The disk may have filled up while the store was opening. The recovery then replaces the step above.
    parts.logs.onHalt(() => this.#schedule(0, () => this.#recover()))
  }

  /** Waits for the current step and stops. */
  async close(): Promise<void> {
    this.#closed = true
    this.#timer?.cancel()
    await this.#running
  }

  #schedule(delayMs: Millis, step: () => Promise<void>): void {
    this.#timer?.cancel()
    this.#timer = this.#parts.clock.after(delayMs, () => {
      this.#running = this.#running.then(() => (this.#closed ? undefined : step()))
    })
  }

  async #reserve(): Promise<void> {
    const { reserve, logger } = this.#parts
    try {
      if (await reserve.hold(0)) return
      logger.warn({}, 'low disk space: cannot reserve space for recovery from a full disk')
    } catch (error) {
      logger.warn({ error: String(error) }, 'could not reserve disk space')
    }
  }

  async #recover(): Promise<void> {
    const { logs, reserve, logger } = this.#parts
    if (logs.state !== 'full') return
    try {
      if (logs.isHalted && (await reserve.release())) await this.#reopen()
      if (!logs.isHalted && (await reserve.hold(spareBytes)) && logs.resume()) {
        logger.info({}, 'disk has space again: accepting appends')
        return
      }
    } catch (error) {
      const failure = storageError(error, 'reopening the store on a full disk')
      if (failure.kind !== 'full') return logs.fail(failure)
    }
    this.#schedule(retryMs, () => this.#recover())
  }

  async #reopen(): Promise<void> {
    const { index, logs } = this.#parts
    if (index.failure !== undefined) await index.reopen()
    logs.restart()
  }
}
