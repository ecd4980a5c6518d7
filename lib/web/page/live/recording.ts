/** Records the events of the last few minutes, so that users can rewind the live view or save it. */
import { maxRecentEvents } from '../../../client/events/event-text.ts'
import { type Moment, momentsBetween, withHistory } from './moments.ts'
import { emptyPicture, type LiveEvent, nextPicture, type Picture } from './picture.ts'

/** The contents of a saved recording. `first` is the snapshot before the first event. */
export interface SavedRecording {
  readonly first: SavedPicture
  readonly events: readonly LiveEvent[]
}

/** A snapshot in a form that can be serialized as JSON. */
export type SavedPicture = Omit<Picture, 'topics' | 'partitions'> & {
  readonly topics: readonly (readonly [string, NonNullable<ReturnType<NonNullable<Picture['topics']>['get']>>])[]
  readonly partitions: readonly (readonly [string, NonNullable<ReturnType<Picture['partitions']['get']>>])[]
}

interface Step {
  readonly event: LiveEvent
  readonly picture: Picture
  readonly size: number
}

/** Keeps the newest events, up to about `maxSize` characters in total. */
export class Recording {
  readonly #maxSize: number
  #first: Picture
  #steps: Step[] = []
  #size = 0
  #moments: readonly Moment[] = []
  /**
   * The time of the first snapshot with partitions. Users cannot rewind to earlier snapshots, which were taken while
   * the UI was loading.
   */
  #fullSince = 0

  constructor(maxSize: number, first: Picture = emptyPicture) {
    this.#maxSize = maxSize
    this.#first = first
  }

  /** The newest snapshot. */
  get picture(): Picture {
    return this.#steps.at(-1)?.picture ?? this.#first
  }

  /** The timeline entries, oldest first. */
  get moments(): readonly Moment[] {
    return this.#moments
  }

  /** The times of the oldest and the newest snapshot. */
  get range(): { readonly from: number; readonly to: number } {
    return { from: Math.max(this.#steps[0]?.picture.at ?? this.picture.at, this.#fullSince), to: this.picture.at }
  }

  /** Records an event. `size` is the length of its JSON text. */
  add(event: LiveEvent, size: number): void {
    const before = this.picture
    const picture = nextPicture(before, event)
    this.#steps.push({ event, picture, size })
    this.#size += size
    if (before.partitions.size === 0 && picture.partitions.size > 0) this.#fullSince = picture.at
    if (event.kind === 'history') this.#moments = withHistory(this.#moments, event.data)
    const moments = event.kind === 'events' ? event.data.events : momentsBetween(before, picture)
    if (moments.length > 0) this.#moments = [...this.#moments, ...moments]
    if (this.#size > this.#maxSize) this.#evict()
  }

  /** Evicts the oldest quarter of the events in one go, so that eviction is rare. */
  #evict(): void {
    let gone = 0
    while (this.#size > this.#maxSize * 0.75 && gone < this.#steps.length - 1) this.#size -= this.#steps[gone++]!.size
    this.#first = this.#steps[gone - 1]?.picture ?? this.#first
    this.#steps = this.#steps.slice(gone)
    const { from } = this.range
    const newest = this.#moments.length - maxRecentEvents
    this.#moments = this.#moments.filter(({ at }, index) => at >= from || index >= newest)
  }

  /** Returns the snapshot at a time, or the oldest snapshot if the time is earlier. */
  pictureAt(at: number): Picture {
    let low = 0
    let high = this.#steps.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#steps[middle]!.picture.at <= at) low = middle + 1
      else high = middle
    }
    return this.#steps[low - 1]?.picture ?? this.#steps[0]?.picture ?? this.#first
  }

  /** Exports the newest events, up to about `maxSize` characters in total. */
  save(maxSize: number): SavedRecording {
    let first = this.#steps.length
    for (let size = 0; first > 0 && size + this.#steps[first - 1]!.size <= maxSize;) size += this.#steps[--first]!.size
    const { topics, partitions, ...picture } = this.#steps[first - 1]?.picture ?? this.#first
    return {
      first: { ...picture, topics: [...(topics ?? [])], partitions: [...partitions] },
      events: this.#steps.slice(first).map(({ event }) => event),
    }
  }

  /** Restores a saved recording. */
  static open({ first: { topics, partitions, ...picture }, events }: SavedRecording): Recording {
    const recording = new Recording(Infinity, {
      ...picture,
      topics: new Map(topics),
      partitions: new Map(partitions),
    })
    for (const event of events) recording.add(event, 0)
    return recording
  }
}
