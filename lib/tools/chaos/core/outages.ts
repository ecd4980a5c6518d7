/** Finds the pauses of a run's clients that exceed `--max-outage`. */
import type { Millis } from '../../../common/ids.ts'
import { followingReader } from './downtime.ts'
import { type ChaosEvent, finalReader } from './events.ts'

/** An activity that must make progress on its own, such as the writes to one partition. */
export interface Activity {
  /** The topic, unless it is the main topic of the run. */
  readonly topic?: string
  /** The partition, or -1 if the activity spans several. */
  readonly partition: number
  /** Describes the lack of progress, such as "no write was acknowledged". */
  readonly lack: string
}

/** The progress of all activities. */
export class Outages {
  readonly #limitMs: Millis
  readonly #progressAt = new Map<string, Millis>()
  /** The start of the first failed attempt since the last progress. */
  readonly #failingSince = new Map<string, Millis>()

  constructor(limitMs: Millis) {
    this.#limitMs = limitMs
  }

  /** Records a failed attempt, so that the pause continues into the next attempt. */
  failed(activity: Activity, began: Millis): void {
    if (!this.#failingSince.has(keyOf(activity))) this.#failingSince.set(keyOf(activity), began)
  }

  /** Records progress, and describes the outage that it ends. An activity that is sometimes idle must pass `began`. */
  progressed(activity: Activity, now: Millis, began?: Millis): string | undefined {
    if (this.#limitMs === Infinity) return undefined
    const key = keyOf(activity)
    const last = this.#progressAt.get(key)
    const wantedSince = Math.min(began ?? last ?? now, this.#failingSince.get(key) ?? now)
    const sinceMs = Math.max(wantedSince, last ?? -Infinity)
    this.#progressAt.set(key, Math.max(now, sinceMs))
    this.#failingSince.delete(key)
    if (now - sinceMs <= this.#limitMs) return undefined
    const start = (sinceMs / 1000).toFixed(1)
    return `${activity.lack} for ${Math.round(now - sinceMs)} ms, from ${start} s into the run`
  }
}

function keyOf({ topic = '', partition, lack }: Activity): string {
  return `${topic}/${partition} ${lack}`
}

/** Returns the activity whose progress an event of the history shows, if any. */
export function activityOf(event: ChaosEvent): Activity | undefined {
  if (event.e === 'acked') return { partition: event.partition, lack: 'no write was acknowledged' }
  if ((event.e === 'read' || event.e === 'same') && event.reader.startsWith(followingReader))
    return { partition: event.partition, lack: `the consumer "${event.reader}" received no record` }
  if (event.e === 'copies' && event.reader !== finalReader)
    return { partition: event.partition, lack: `no committed transaction of stage ${event.stage} was read` }
  return undefined
}
