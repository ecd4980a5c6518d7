/** The contents of the report that chaos runs and application tests share. Times count from the start of the run. */
import { timelineEntry } from '../../../client/events/event-text.ts'
import type { ReportChart } from '../../../common/chaos-charts.ts'
import type { Millis, NodeId, Timestamp } from '../../../common/ids.ts'
import { type MetadataEvent, partitionChangesOf } from '../../../common/metadata-events.ts'
import { duration } from '../../../common/quantities.ts'
import type { Result } from '../core/verdict.ts'

export type Tone = 'good' | 'warn' | 'bad' | 'plain' | 'accent'

/** Something that has happened. A moment has no end. */
export interface Span {
  readonly kind: 'fault' | 'pause' | 'running' | 'election' | 'leader'
  readonly from: Millis
  readonly to?: Millis
  readonly text: string
}

export interface Lane {
  readonly name: string
  readonly spans: readonly Span[]
}

export interface Report {
  readonly title: string
  readonly result: Result
  /** The sentences that explain the result. */
  readonly reasons: readonly string[]
  readonly warnings: readonly string[]
  readonly figures: readonly { readonly label: string; readonly value: string; readonly tone?: Tone }[]
  readonly durationMs: Millis
  readonly lanes: readonly Lane[]
  readonly charts: readonly ReportChart[]
  /** The faults and the reactions to them, oldest first. */
  readonly events: readonly { readonly at: Millis; readonly text: string; readonly tone: Tone }[]
  /** The failed records, worst first. */
  readonly failures: readonly { readonly kind: string; readonly text: string }[]
  /** The settings, the files and the commands of the run, by their labels. */
  readonly facts: Readonly<Record<string, string | undefined>>
}

/** A fault of any kind of run. */
export interface ReportedFault {
  readonly nodes: readonly NodeId[]
  readonly what: string
  readonly from: Millis
  readonly to: Millis
}

/** Returns a lane for each node, and the list of events. */
export function clusterTimeline(
  nodes: readonly { readonly id: NodeId; readonly rack?: string | undefined }[],
  faults: readonly ReportedFault[],
  changes: readonly MetadataEvent[],
  startedAt: Timestamp,
): Pick<Report, 'lanes' | 'events'> {
  const entries = changes.map((event) => ({
    ...timelineEntry(event, Infinity),
    at: event.timestamp - startedAt,
    event,
    winners: winnersOf(event),
  }))
  const others = [...faults.flatMap((fault) => fault.nodes), ...entries.flatMap(({ winners }) => winners)]
  const ids = [...new Set([...nodes.map(({ id }) => id), ...others])].sort((a, b) => a - b)
  const lanes = ids.map((id): Lane => {
    const rack = nodes.find((node) => node.id === id)?.rack
    const suffered = faults.filter((fault) => fault.nodes.includes(id))
    const won = entries.filter(({ winners }) => winners.includes(id))
    return {
      name: `node ${id}${rack === undefined ? '' : ` (${rack})`}`,
      spans: [
        ...suffered.map(({ from, to, what }): Span => ({ kind: 'fault', from, to, text: what })),
        ...won.map(({ at, text, event }): Span => ({
          kind: event.kind === 'election' ? 'election' : 'leader',
          from: at,
          text,
        })),
      ],
    }
  })
  const injected = faults.map(({ from, to, what }) => {
    return { at: from, text: `Fault for ${duration(to - from)}: ${what}`, tone: 'bad' } as const
  })
  const reactions = entries.map(({ at, text, tone }) => ({ at, text, tone }))
  return { lanes, events: [...injected, ...reactions].sort((a, b) => a.at - b.at) }
}

/** Returns the nodes that have become the controller or a leader. */
function winnersOf(event: MetadataEvent): readonly NodeId[] {
  if (event.kind === 'election') return event.nodeId === null ? [] : [event.nodeId]
  if (event.kind !== 'leader') return []
  const moved = partitionChangesOf(event).filter(
    ({ before, after }) => after.leader >= 0 && after.leader !== before?.leader,
  )
  return [...new Set(moved.map(({ after }) => after.leader))]
}

/** A chart has at most this many points, so that the report of a long run stays small. */
const maxPoints = 600

/** Measures the rate of a load, and the pauses of each of its streams, such as a partition. */
export class Progress {
  readonly #durationMs: Millis
  readonly #stepMs: Millis
  readonly #counts: number[]
  readonly #pausesMs: Millis[]
  readonly #lastAt = new Map<number, Millis>()

  constructor(durationMs: Millis) {
    this.#durationMs = durationMs
    this.#stepMs = 500 * Math.max(1, Math.ceil(durationMs / 500 / maxPoints))
    this.#counts = Array<number>(Math.floor(durationMs / this.#stepMs) + 1).fill(0)
    this.#pausesMs = [...this.#counts]
  }

  add(stream: number, at: Millis, count: number): void {
    const [since, last] = [this.#lastAt.get(stream) ?? at, Math.floor(Math.min(at, this.#durationMs) / this.#stepMs)]
    this.#lastAt.set(stream, Math.max(since, at))
    this.#counts[last] = (this.#counts[last] ?? 0) + count
    // A pause grows through each step that it covers.
    for (let step = Math.floor(since / this.#stepMs); step <= last; step++)
      this.#pausesMs[step] = Math.max(this.#pausesMs[step] ?? 0, Math.min(at, (step + 1) * this.#stepMs) - since)
  }

  /** Returns the charts, which end with the last complete step of the load, or with its only step. */
  charts(rateTitle: string, pauseTitle: string): readonly ReportChart[] {
    const steps = this.#counts.findLastIndex((count) => count > 0)
    const chartOf = (title: string, unit: ReportChart['unit'], values: readonly number[]): ReportChart => {
      const ends = values
        .slice(0, steps < 0 ? 0 : Math.max(1, steps))
        .map((value, step) => [Math.min((step + 1) * this.#stepMs, this.#durationMs), Math.round(value)] as const)
      // A line needs two points.
      const points = [...ends.slice(0, 1).map(([, value]) => [0, value] as const), ...ends]
      return { title, unit, durationMs: this.#durationMs, points }
    }
    const rates = this.#counts.map((count) => (count * 1000) / this.#stepMs)
    return [chartOf(rateTitle, 'count', rates), chartOf(pauseTitle, 'ms', this.#pausesMs)]
  }
}
