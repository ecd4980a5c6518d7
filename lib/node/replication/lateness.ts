/**
 * Judges one source of delays, such as a peer or a disk, by how much of the recent time it was late. A limit for a
 * single wait would either fire at every pause for garbage collection, or miss a disk that takes a second for each
 * write.
 */
import type { Standing, Verdict } from '../../common/health/reports.ts'
import type { Millis } from '../../common/ids.ts'

/** A wait is late after this time. A shorter delay cannot be distinguished from distance. */
export const lateAfterMs: Millis = 250

/** The limits of a verdict. */
export interface LatenessLimits {
  readonly windowMs: Millis
  /** The late time within the window from which the source is slow. */
  readonly slowMs: Millis
  /** The late time within the window below which the source is good. */
  readonly goodMs: Millis
}

/** Returns limits that grow with `broker.session.timeout.ms`, which states how long a pause the operator expects. */
export function latenessLimits(sessionTimeoutMs: Millis): LatenessLimits {
  const scale = Math.max(1, sessionTimeoutMs / 2000)
  return { windowMs: 3000 * scale, slowMs: 1250 * scale, goodMs: 600 * scale }
}

/**
 * A slow source stays slow until it has been on time for a probation. The probation doubles with each relapse, so that
 * a fault that comes and goes rarely delays writes. It is capped, because partitions have fewer copies meanwhile.
 */
const firstProbationMs: Millis = 5000
const maxProbationMs: Millis = 40_000
const relapseMs: Millis = 60_000

/** A time during which the source was late, and the length of the wait at its end. */
interface LateTime {
  readonly from: Millis
  to: Millis
  waitMs: Millis
}

/** The recent lateness of one source. All times must come from the same monotonic clock. */
export class Lateness {
  readonly #limits: LatenessLimits
  /** Disjoint times in ascending order, which end within the window. */
  #late: LateTime[] = []
  #lateUntil: Millis = -Infinity
  #slowUntil: Millis = -Infinity
  #probationMs = firstProbationMs
  /** The longest wait in the window at the last time at which the source was late. */
  #waitMs: Millis = 0

  constructor(limits: LatenessLimits) {
    this.#limits = limits
  }

  /** Records a wait that began at `since`, and has just ended or still lasts. Overlapping waits count once. */
  waited(since: Millis, now: Millis): void {
    this.late(since + lateAfterMs, now, now - since)
  }

  /** Records that the source was late from `from` until now, in a wait of `waitMs`. */
  late(from: Millis, now: Millis, waitMs: Millis): void {
    if (from >= now) return
    const { windowMs, slowMs } = this.#limits
    this.#late = this.#late.filter(({ to }) => to > now - windowMs)
    const last = this.#late.at(-1)
    if (last !== undefined && from <= last.to) Object.assign(last, { to: now, waitMs: Math.max(last.waitMs, waitMs) })
    else this.#late.push({ from, to: now, waitMs })
    this.#lateUntil = now
    this.#waitMs = Math.max(...this.#late.map((time) => time.waitMs))
    const isSlow = now < this.#slowUntil
    // A slow peer gets no records to acknowledge, so less evidence must suffice to show that its fault lasts.
    if (this.#lateMs(now) < (isSlow ? lateAfterMs : slowMs)) return
    if (!isSlow) {
      const isRelapse = now - this.#slowUntil < relapseMs
      this.#probationMs = isRelapse ? Math.min(maxProbationMs, 2 * this.#probationMs) : firstProbationMs
    }
    this.#slowUntil = now + this.#probationMs
  }

  standing(now: Millis): Standing {
    if (now < this.#slowUntil) return 'slow'
    return this.isOnTime(now) ? 'good' : 'undecided'
  }

  /** Whether the source is good, or would be good without its probation. */
  isOnTime(now: Millis): boolean {
    return now - this.#lateUntil > lateAfterMs && this.#lateMs(now) < this.#limits.goodMs
  }

  verdict(now: Millis): Verdict {
    const standing = this.standing(now)
    const isRecent = standing === 'slow' || now - this.#lateUntil < this.#limits.windowMs
    return {
      standing,
      waitMs: isRecent ? Math.round(this.#waitMs) : 0,
      lateAgoMs: this.#lateUntil === -Infinity ? -1 : Math.round(now - this.#lateUntil),
    }
  }

  #lateMs(now: Millis): Millis {
    const start = now - this.#limits.windowMs
    return this.#late.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, start)), 0)
  }
}
