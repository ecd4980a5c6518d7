/** Tracks the topics that a running mirror leaves out because of a failure, and decides when to retry them. */
import type { Millis } from '../../../common/ids.ts'
import { type Action, obstacleTo } from '../../mirror/migration-state.ts'
import { writeParkingNote } from '../../mirror/parking-notes.ts'
import { idOf, type Migration } from '../../mirror/read-migrations.ts'
import type { Route } from '../../mirror/route.ts'
import { isTemporary, type TopicFailure } from '../../mirror/topic-failure.ts'
import type { SelectedTopic, Selection } from './selection.ts'

/** A retry rebalances the mirror's group, which briefly pauses the other topics. */
const retryMs = { temporary: 30_000, other: 600_000 }

interface Entry {
  readonly failure: TopicFailure
  /** The failure holds until this time, unless either topic is replaced. Without it, each selection decides again. */
  readonly retry?: { readonly at: Millis; readonly attempt: string }
}

/** Returns the reason why a topic cannot be copied. A copy that has diverged stays parked across restarts. */
export function copyObstacle(action: Action, topic: Migration): TopicFailure | undefined {
  return obstacleTo(action, topic) ?? (topic.parked?.remedy === 'reset' ? topic.parked : undefined)
}

export class ParkedTopics {
  readonly #route: Route
  readonly #timeoutMs: Millis
  #entries = new Map<string, Entry>()

  constructor(route: Route, timeoutMs: Millis) {
    this.#route = route
    this.#timeoutMs = timeoutMs
  }

  get failures(): readonly TopicFailure[] {
    return Array.from(this.#entries.values(), ({ failure }) => failure)
  }

  has({ name }: Migration): boolean {
    return this.#entries.has(name)
  }

  /** Applies a new selection, and returns the topics that are not parked. */
  update({ topics, failures }: Selection, action: Action): readonly SelectedTopic[] {
    const entries = new Map<string, Entry>(failures.map((failure) => [failure.topic, { failure }]))
    for (const topic of topics) {
      const [failure, entry] = [copyObstacle(action, topic), this.#entries.get(topic.name)]
      if (failure !== undefined) entries.set(topic.name, { failure })
      else if (entry?.retry?.attempt === this.#attemptOf(topic) && this.#now() < entry.retry.at)
        entries.set(topic.name, entry)
    }
    this.#entries = entries
    return topics.filter((topic) => !this.has(topic))
  }

  park(topic: Migration, failure: TopicFailure): void {
    const at = this.#now() + (isTemporary(failure) ? retryMs.temporary : retryMs.other)
    this.#entries.set(topic.name, { failure, retry: { at, attempt: this.#attemptOf(topic) } })
  }

  /** Makes the notes in the target agree with this process. Throws KafkaError. */
  async publish(topics: readonly Migration[]): Promise<void> {
    for (const topic of topics) {
      const entry = this.#entries.get(topic.name)
      // Other failures follow from the state, so `status` finds them without a note.
      if (topic.state === 'missing' || (entry !== undefined && entry.retry === undefined)) continue
      if (entry?.failure.message !== topic.parked?.message)
        await writeParkingNote(this.#route, topic, entry?.failure, this.#timeoutMs)
    }
  }

  #attemptOf({ name, reservation, marks }: Migration): string {
    return [reservation, idOf(this.#route.target, this.#route.rename(name)), marks.length].join()
  }

  #now(): Millis {
    return this.#route.source.deps.clock.monotonic()
  }
}
