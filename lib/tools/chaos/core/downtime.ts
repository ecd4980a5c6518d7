/** Measures how long each fault made partitions unavailable to producers and consumers. */
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { ChaosEvent } from './events.ts'

/** Downtime is attributed to a fault for this long after it was healed, or until the next fault. */
const aftermathMs: Millis = 5000

/** A fault with the downtime that it caused. */
export interface FaultReport {
  readonly id: number
  readonly kind: string
  readonly nodes: readonly NodeId[]
  readonly peers?: readonly NodeId[]
  readonly what: string
  readonly atMs: Millis
  /** The time at which the fault was healed; undefined if it was still active at the end of the history. */
  readonly healedMs: Millis | undefined
  /** The id of the fault that this mild fault accompanied. */
  readonly beside: number | undefined
  /** The longest time between two acknowledgements in any partition. */
  readonly unwritableMs: Millis
  /** The longest time between two reads at the end of any partition. */
  readonly unreadableMs: Millis
}

/**
 * The summary of one kind of fault. The times exclude accompanying faults, and are undefined if all faults of the kind
 * were accompanying faults.
 */
export interface KindReport {
  readonly kind: string
  readonly count: number
  readonly medianMs: Millis | undefined
  readonly worstMs: Millis | undefined
  readonly worstReadMs: Millis | undefined
}

interface Fault {
  readonly id: number
  readonly kind: string
  readonly nodes: readonly NodeId[]
  readonly peers?: readonly NodeId[]
  readonly what: string
  readonly atMs: Millis
  readonly beside: number | undefined
  healedMs: Millis | undefined
}

/** The name prefix of the readers that tail the log. */
export const followingReader = 'follow'

/** Collects the times of acknowledgements and reads. */
export class Downtime {
  readonly #acks = new Map<number, Millis[]>()
  readonly #reads = new Map<number, Millis[]>()
  readonly #faults: Fault[] = []
  #longestMs = 0

  /** The longest time so far between two acknowledgements in any partition. */
  get longestMs(): Millis {
    return this.#longestMs
  }

  add(event: ChaosEvent): void {
    switch (event.e) {
      case 'acked':
        this.#longestMs = Math.max(this.#longestMs, addTime(this.#acks, event.partition, event.t))
        return
      case 'read':
      case 'same':
        if (event.reader.startsWith(followingReader)) addTime(this.#reads, event.partition, event.t)
        return
      case 'fault':
        this.#faults.push({
          id: event.id,
          kind: event.kind,
          nodes: event.nodes,
          ...(event.peers && { peers: event.peers }),
          what: event.what,
          atMs: event.t,
          beside: event.beside,
          healedMs: undefined,
        })
        return
      case 'healed':
        for (const fault of this.#faults) if (fault.id === event.id) fault.healedMs ??= event.t
        return
      default:
        return
    }
  }

  /** Returns a report for each fault, in the order of injection. */
  faults(): readonly FaultReport[] {
    return this.#faults.map((fault, index) => {
      const nextAt =
        this.#faults.slice(index + 1).find((next) => next.atMs > (fault.healedMs ?? Infinity))?.atMs ?? Infinity
      // Downtime that starts shortly before the next fault is most likely caused by that fault.
      const until = Math.min((fault.healedMs ?? Infinity) + aftermathMs, nextAt - 250)
      return {
        ...fault,
        unwritableMs: longestGap(this.#acks, fault.atMs, until),
        unreadableMs: longestGap(this.#reads, fault.atMs, until),
      }
    })
  }
}

/** Summarizes the faults by kind, in alphabetical order. */
export function byKind(faults: readonly FaultReport[]): readonly KindReport[] {
  const kinds = [...new Set(faults.map(({ kind }) => kind))].sort()
  return kinds.map((kind) => {
    const ofKind = faults.filter((fault) => fault.kind === kind)
    const alone = ofKind.filter(({ beside }) => beside === undefined)
    const times = alone.map(({ unwritableMs }) => unwritableMs).sort((a, b) => a - b)
    const readTimes = alone.map(({ unreadableMs }) => unreadableMs).sort((a, b) => a - b)
    return {
      kind,
      count: ofKind.length,
      medianMs: times[(times.length - 1) >>> 1],
      worstMs: times.at(-1),
      worstReadMs: readTimes.at(-1),
    }
  })
}

/** Adds a time and returns the time since the previous one. */
function addTime(times: Map<number, Millis[]>, partition: number, time: Millis): Millis {
  const partitionTimes = times.get(partition)
  if (partitionTimes === undefined) {
    times.set(partition, [time])
    return 0
  }
  const before = partitionTimes.at(-1) as Millis
  if (time > before) partitionTimes.push(time)
  return time - before
}

/**
 * Returns the longest interval between consecutive times that starts before `until`. Time before `from` is not counted.
 */
function longestGap(times: ReadonlyMap<number, readonly Millis[]>, from: Millis, until: Millis): Millis {
  let longest = 0
  for (const partitionTimes of times.values()) {
    for (let i = 1; i < partitionTimes.length; i++) {
      const start = partitionTimes[i - 1] as Millis
      const end = partitionTimes[i] as Millis
      if (start < until && end > from) longest = Math.max(longest, end - Math.max(start, from))
    }
  }
  return longest
}
