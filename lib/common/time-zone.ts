/** Converts between UTC and local time, using the time zone database of Node.js. */

/** The cache granularity. UTC offsets, and the times at which they change, are multiples of 15 minutes. */
const quarterMs = 15 * 60_000
const dayMs = 86_400_000
const maxCachedOffsets = 10_000

/** A time zone. Times are in milliseconds since the Unix epoch, and a local time is represented as if it were UTC. */
export class TimeZone {
  readonly #format: Intl.DateTimeFormat
  /** Cached UTC offsets, keyed by 15-minute interval. */
  readonly #offsets = new Map<number, number>()

  /** Throws RangeError for an unknown time zone name. */
  constructor(name: string) {
    this.#format = new Intl.DateTimeFormat('en-US', { timeZone: name, timeZoneName: 'longOffset' })
  }

  toLocal(time: number): number {
    return time + this.#offsetAt(time)
  }

  /** Returns the first instant at which the local time is `local`, or the equivalent instant if DST skips that time. */
  fromLocal(local: number): number {
    const before = local - this.#offsetAt(local - dayMs)
    const after = local - this.#offsetAt(local + dayMs)
    const [first, last] = before < after ? [before, after] : [after, before]
    return this.toLocal(first) === local ? first : last
  }

  #offsetAt(time: number): number {
    const quarter = Math.floor(time / quarterMs)
    const cached = this.#offsets.get(quarter)
    if (cached !== undefined) return cached
    const [, sign, hours = '0', minutes = '0', seconds = '0'] =
      /GMT([+-])?(\d+)?(?::(\d+))?(?::(\d+))?$/.exec(this.#format.format(quarter * quarterMs)) ?? []
    const size = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000
    const offset = sign === '-' ? -size : size
    if (this.#offsets.size >= maxCachedOffsets) this.#offsets.clear()
    this.#offsets.set(quarter, offset)
    return offset
  }
}
