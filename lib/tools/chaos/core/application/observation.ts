/** Indexes the events of a run against an application, so that the timeline of a record can be reconstructed. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type {
  ApplicationEvent,
  ApplicationRunEvent,
  CommitEvent,
  ComparedEvent,
  DeliveredEvent,
  EffectEvent,
  GoneEvent,
  InputEvent,
  JudgedEvent,
  MembersEvent,
  PointEvent,
  ProcessEvent,
  ResultEvent,
  SettingsEvent,
  StepEvent,
} from './events.ts'

/** An injected fault. */
export interface SeenFault {
  readonly id: number
  readonly t: Millis
  /** The kind of a random fault, or the name of a crash point. */
  readonly kind: string
  readonly what: string
  readonly nodes: readonly number[]
  /** Whether this mild fault only accompanies another fault. */
  readonly isCompanion: boolean
  /** The time at which the fault was healed; Infinity while it is active. */
  healedAt: Millis
}

/** An output record, or a line that the `--result` command printed. */
export interface Output {
  /** The index in `Observation.destinations`. */
  readonly destination: number
  /** The application wrote the output between these times. */
  readonly from: Millis
  readonly to: Millis
  /** Undefined for a line of the `--result` command. */
  readonly record: ResultEvent | undefined
}

/** The name of the destination that the `--result` command reads. */
export const commandDestination = '--result'

/** The name that stands for the input topic if the input is sent with `--send`. No topic can have this name. */
export const requestSource = 'accepted requests'

/** How long it can take to notice that a broker has stopped reporting requests. */
const gapDelayMs: Millis = 3000

/** Formats a partition as `orders/3`. */
export function placeName({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}/${partition}`
}

/** Formats the location of a record as `orders/3 @17`. */
export function recordName(record: InputEvent | ResultEvent): string {
  return record.topic === requestSource ? `request ${record.offset + 1}` : `${placeName(record)} @${record.offset}`
}

/** Returns the earliest time at which the application can have read a record. */
export function sentAt(input: InputEvent): Millis {
  return input.sent ?? input.t
}

/** Collects events in the order of the history. */
export class Observation {
  begun: ApplicationEvent | undefined
  judged: JudgedEvent | undefined
  compared: ComparedEvent | undefined
  /** The input records. Within a partition, they are in offset order. */
  readonly inputs = new Map<string, InputEvent>()
  lastInput: InputEvent | undefined
  readonly results = new Map<string, ResultEvent[]>()
  /** The times at which the lines of the `--result` command first appeared, by id. */
  readonly rows = new Map<string, { readonly since: Millis; readonly t: Millis }[]>()
  readonly processes: ProcessEvent[] = []
  readonly faults: SeenFault[] = []
  readonly gone: GoneEvent[] = []
  readonly rebalances: MembersEvent[] = []
  /** The commits of all groups, by partition. */
  readonly commits = new Map<string, CommitEvent[]>()
  readonly steps: StepEvent[] = []
  settings: SettingsEvent | undefined
  readonly effects: EffectEvent[] = []
  readonly points: PointEvent[] = []
  /** The deliveries of input records, by partition. */
  readonly deliveries = new Map<string, DeliveredEvent[]>()
  readonly gaps: Millis[] = []
  /** The number of lines that the `--result` command printed for each id at the end of the run. */
  #printed: Map<string, number> | undefined

  add(event: ApplicationRunEvent): void {
    // Ignore events after the end of the run, when the application is stopped and its offsets may be deleted.
    if (this.judged !== undefined && event.e !== 'compared') return
    switch (event.e) {
      case 'application':
        this.begun = event
        return
      case 'input':
        this.inputs.set(event.id, event)
        this.lastInput = event
        return
      case 'result':
        addTo(this.results, event.id, event)
        return
      case 'rows':
        for (const id of event.ids) addTo(this.rows, id, event)
        return
      case 'printed':
        this.#printed = new Map()
        for (const id of event.ids) this.#printed.set(id, (this.#printed.get(id) ?? 0) + 1)
        return
      case 'commit': {
        const name = placeName(event)
        if (event.offset >= 0) addTo(this.commits, name, event)
        else this.commits.set(name, this.commits.get(name)?.filter(({ group }) => group !== event.group) ?? [])
        return
      }
      case 'members':
        return void this.rebalances.push(event)
      case 'gone':
        return void this.gone.push(event)
      case 'process':
        return void this.processes.push(event)
      case 'step':
        return void this.steps.push(event)
      case 'point':
        return void this.points.push(event)
      case 'effect':
        return void this.effects.push(event)
      case 'settings':
        this.settings = event
        return
      case 'delivered':
        return addTo(this.deliveries, placeName(event), event)
      case 'gap':
        return void this.gaps.push(event.t)
      case 'fault':
        return void this.faults.push({ ...event, isCompanion: event.beside !== undefined, healedAt: Infinity })
      case 'healed': {
        const fault = this.faults.find(({ id }) => id === event.id)
        if (fault !== undefined) fault.healedAt = event.t
        return
      }
      case 'judged':
        this.judged = event
        return
      case 'compared':
        this.compared = event
        return
      case 'trouble':
    }
  }

  /** The output topics, followed by the `--result` command if there is one. */
  get destinations(): readonly string[] {
    const { out = [], hasCommand = out.length === 0 } = this.begun ?? {}
    return hasCommand ? [...out, commandDestination] : out
  }

  /** Returns the outputs of an input record. Within a destination, they are in the order of reading. */
  outputsOf(input: InputEvent): readonly Output[] {
    const { out = [] } = this.begun ?? {}
    const records = (this.results.get(input.id) ?? []).map((record) => ({
      destination: out.indexOf(record.topic),
      from: record.sent === record.t ? sentAt(input) : record.sent,
      to: record.sent,
      record,
    }))
    const rows = this.rows.get(input.id) ?? []
    const length = this.#printed === undefined ? rows.length : (this.#printed.get(input.id) ?? 0)
    if (length === 0) return records
    const lines = Array.from({ length }, (_, index) => ({
      destination: out.length,
      from: Math.max(rows[index]?.since ?? 0, sentAt(input)),
      to: rows[index]?.t ?? this.judged?.t ?? 0,
      record: undefined,
    }))
    return [...records, ...lines]
  }

  /** Returns the times at which the brokers sent an input record to the application. */
  deliveriesOf(input: InputEvent): readonly Millis[] {
    return this.deliveriesAt(placeName(input), input.offset)
  }

  /** Like `deliveriesOf`, for the record at an offset of a partition. */
  deliveriesAt(name: string, at: Offset): readonly Millis[] {
    const deliveries = this.deliveries.get(name) ?? []
    return deliveries.filter(({ offset, count }) => offset <= at && at < offset + count).map(({ t }) => t)
  }

  /** Returns whether the history contains all deliveries of a period. Histories of version 0.2.0 contain none. */
  hasAllDeliveries(from: Millis, to: Millis): boolean {
    return this.deliveries.size > 0 && !this.gaps.some((t) => t >= from && t <= to + gapDelayMs)
  }

  /** Returns the times at which outputs were read, in order. */
  outputTimes(): readonly Millis[] {
    const times: Millis[] = []
    for (const outputs of [...this.results.values(), ...this.rows.values()]) for (const { t } of outputs) times.push(t)
    return times.sort((a, b) => a - b)
  }
}
