/** The state that all views share: the recording, the time being shown, and the connection. */
import { useEffect, useState } from 'preact/hooks'
import type { PartitionHistory } from '../http/api/topics.ts'
import { Connection, type Subscription } from './live/connection.ts'
import type { Moment } from './live/moments.ts'
import type { Picture } from './live/picture.ts'
import { Recording, type SavedRecording } from './live/recording.ts'
import { clusterPath } from './console.ts'

const keptCharacters = 16_000_000

/** Holds the shared state, and notifies views of changes at most once per frame. */
class Store {
  readonly recording: Recording
  /** The connection, or undefined in a saved recording, which plays without a cluster. */
  readonly connection: Connection | undefined
  readonly #listeners = new Set<() => void>()
  #isScheduled = false
  /** The time being shown, or undefined for the live state. */
  #shownAt: number | undefined

  constructor(saved: SavedRecording | undefined) {
    if (saved === undefined) {
      this.recording = new Recording(keptCharacters)
      const add = (event: Parameters<Recording['add']>[0], size: number): void => {
        this.recording.add(event, size)
        this.changed()
      }
      this.connection = new Connection(clusterPath, add, () => this.changed())
    } else {
      this.recording = Recording.open(saved)
      this.connection = undefined
      this.#shownAt = this.recording.range.from
    }
  }

  get shownAt(): number | undefined {
    return this.#shownAt
  }

  /** Rewinds to a time in the recording, or returns to the live state for undefined. */
  show(at: number | undefined): void {
    this.#shownAt = at
    this.changed()
  }

  /** Fetches a partition's history and adds it to the timeline. */
  async explain(topic: string, partition: number): Promise<void> {
    const path = `/api/topics/${encodeURIComponent(topic)}/partitions/${partition}/history`
    const data = await this.connection?.request<PartitionHistory>('GET', path)
    if (data === undefined) return
    this.recording.add({ kind: 'history', data }, JSON.stringify(data).length)
    this.changed()
  }

  get picture(): Picture {
    if (this.#shownAt !== undefined) return this.recording.pictureAt(this.#shownAt)
    const { picture } = this.recording
    // While no node responds, the health of the cluster is unknown.
    return this.connection?.isLost === true ? { ...picture, assessment: undefined } : picture
  }

  get moments(): readonly Moment[] {
    return this.recording.moments
  }

  changed(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    requestAnimationFrame(() => {
      this.#isScheduled = false
      for (const listener of this.#listeners) listener()
    })
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}

declare global {
  /** Defined only in a saved recording. */
  var samsaRecording: SavedRecording | undefined
}

/** The web UI's single store. */
export const store = new Store(globalThis.samsaRecording)

/** Returns the store, and re-renders the component after each change. */
export function useStore(): Store {
  const [, draw] = useState(0)
  useEffect(() => store.subscribe(() => draw((count) => count + 1)), [])
  return store
}

/** Subscribes to live data while the component is mounted. */
export function useWatch(subscription: Subscription): void {
  useEffect(
    () => store.connection?.watch(subscription),
    [subscription.topics, subscription.partitions, subscription.group],
  )
}
