/** A deliberately naive model of a share partition. It keeps one entry for each offset, and has no ranges. */

export type Status = 'available' | 'acquired' | 'acknowledged' | 'archiving' | 'archived'

export interface Entry {
  status: Status
  count: number
  excused: number
  isShared?: boolean
  member?: string | undefined
  deadlineMs?: number
}

export interface ModelRules {
  readonly lockDurationMs: number
  readonly deliveryLimit: number
  readonly maxLocks: number
}

/** The codes with which the states are stored. An acquired record is stored as available. */
const codes = { available: 0, acquired: 0, acknowledged: 2, archiving: 3, archived: 4 }
const isFinished = (entry: Entry | undefined) => entry?.status === 'acknowledged' || entry?.status === 'archived'

export class Model {
  readonly entries = new Map<number, Entry>()
  readonly counts = { deadLettered: 0, discarded: 0, expired: 0 }
  start = 0
  end = 0

  readonly rules: ModelRules

  constructor(rules: ModelRules) {
    this.rules = rules
  }

  /** Replaces the model with a stored state, as a new leader does. */
  load(state): void {
    this.entries.clear()
    this.start = this.end = state.startOffset
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount, excusedCount } of state.stateBatches) {
      const status = Object.keys(codes).find((name) => codes[name] === deliveryState) as Status
      for (let offset = firstOffset; offset <= lastOffset; offset++)
        this.#set(offset, { status, count: deliveryCount, excused: excusedCount })
    }
    for (const name of Object.keys(this.counts)) this.counts[name] = state[name]
    this.#advance()
  }

  entry(offset: number): Entry {
    return this.entries.get(offset) ?? { status: 'available', count: 0, excused: 0 }
  }

  /** The state that must be stored, with one batch for each offset. */
  stored() {
    const batches = []
    for (let offset = this.start; offset < this.end; offset++) {
      const { status, count, excused } = this.entry(offset)
      const deliveryCount = status === 'acquired' ? count - 1 : count
      if (codes[status] !== 0 || deliveryCount > 0) batches.push([offset, codes[status], deliveryCount, excused])
    }
    return { startOffset: this.start, batches, ...this.counts }
  }

  nextFetchOffset(): number | undefined {
    for (let offset = this.start; offset < this.end; offset++)
      if (this.entry(offset).status === 'available') return offset
    return this.end - this.start < this.rules.maxLocks ? this.end : undefined
  }

  /** Walks through the batches offset by offset. Returns pairs of an offset and its delivery count. */
  acquire(member: string, request, nowMs: number): [number, number][] {
    const { batches, from, isExact, hasOtherRecords, isShared } = request
    if (isShared && [...this.entries.values()].some(({ status, excused }) => status === 'available' && excused >= 2))
      return []
    const windowEnd = Math.max(this.end, this.start + this.rules.maxLocks)
    const [taken, skipped]: [[number, number][], number[]] = [[], []]
    let [limit, isolatedCount] = [request.maxRecords, -1]
    // A stretch is either a batch or a gap between batches. Limits are checked at the start of each stretch, and also
    // at every offset if the request has exact limits.
    let stretch: unknown
    for (let offset = Math.max(from, this.start); offset <= (batches.at(-1)?.lastOffset ?? -1); offset++) {
      const next = batches.find(({ lastOffset }) => lastOffset >= offset)
      const isHidden = next.firstOffset > offset || next.isHidden
      const current = next.firstOffset > offset ? `hole before ${next.firstOffset}` : next
      if (current !== stretch && (taken.length >= limit || offset >= windowEnd)) break
      stretch = current
      const { status, count } = this.entry(offset)
      if (status !== 'available') continue
      if (isHidden) {
        skipped.push(offset)
        continue
      }
      if (offset === this.end && offset >= windowEnd) break
      if (isolatedCount >= 0 && offset >= this.end) break
      if (isolatedCount >= 0 && count !== isolatedCount) continue
      const threshold = Math.max(2, Math.ceil(this.rules.deliveryLimit / 2))
      if (isolatedCount < 0 && count >= threshold) {
        if (taken.length > 0 || hasOtherRecords) break
        const usual = Math.min(limit, this.end - this.start)
        const portion = count >= this.rules.deliveryLimit - 1 ? 1 : usual >> (count - threshold + 1)
        limit = Math.min(limit, Math.max(1, portion))
        isolatedCount = count
      }
      if ((isExact || isolatedCount >= 0) && (taken.length >= limit || offset >= windowEnd)) break
      taken.push([offset, count + 1])
    }
    const deadlineMs = nowMs + this.rules.lockDurationMs
    for (const [offset, count] of taken)
      this.#set(offset, { ...this.entry(offset), status: 'acquired', count, member, deadlineMs, isShared })
    for (const offset of skipped) this.#set(offset, { ...this.entry(offset), status: 'archived' })
    this.#advance()
    return taken
  }

  acknowledge(member: string, acks, nowMs: number): string {
    const changes: [number, string][] = []
    for (const { firstOffset, lastOffset, type, deliveryCount } of acks) {
      if (deliveryCount !== undefined && firstOffset < this.start) return 'INVALID_RECORD_STATE'
      if (lastOffset >= this.end) return 'INVALID_REQUEST'
      for (let offset = Math.max(firstOffset, this.start); offset <= lastOffset; offset++) {
        const { member: holder, count } = this.entry(offset)
        if (holder !== member || (deliveryCount ?? count) !== count || changes.some(([other]) => other === offset))
          return 'INVALID_RECORD_STATE'
        changes.push([offset, type])
      }
    }
    for (const [offset, type] of changes) {
      const entry = this.entry(offset)
      if (type === 'renew') entry.deadlineMs = nowMs + this.rules.lockDurationMs
      else if (type === 'release') this.#release(entry, entry.count - entry.excused)
      else
        this.#set(offset, {
          status: { accept: 'acknowledged', gap: 'archived', reject: 'archiving' }[type],
          count: entry.count,
          excused: entry.excused,
        })
    }
    this.#advance()
    return 'NONE'
  }

  releaseWhere(isAffected: (entry: Entry) => boolean): void {
    for (const entry of this.entries.values()) {
      if (entry.status !== 'acquired' || !isAffected(entry)) continue
      if (entry.isShared) entry.excused++
      this.#release(entry, entry.isShared ? 0 : entry.count)
    }
  }

  archive(offset: number, outcome: 'deadLettered' | 'discarded'): void {
    if (this.entry(offset).status !== 'archiving') return
    this.entry(offset).status = 'archived'
    this.counts[outcome]++
    this.#advance()
  }

  deleteBelow(offset: number): void {
    for (; this.start < offset; this.start++) {
      if (!isFinished(this.entries.get(this.start))) this.counts.expired++
      this.entries.delete(this.start)
    }
    this.end = Math.max(this.end, this.start)
    this.#advance()
  }

  #release(entry: Entry, attempts: number): void {
    entry.status = attempts >= this.rules.deliveryLimit ? 'archiving' : 'available'
    entry.member = undefined
  }

  #set(offset: number, entry: Entry): void {
    this.entries.set(offset, entry)
    this.end = Math.max(this.end, offset + 1)
  }

  #advance(): void {
    while (isFinished(this.entries.get(this.start))) this.entries.delete(this.start++)
  }
}
