/**
 * The time of another program's output. Several tasks write to each partition of that topic, and they can be hours
 * apart in a backlog, so the times of its records prove nothing. Time markers in the topic would be visible to its
 * other consumers, so each task commits its marker with its offsets instead. A reader fetches the markers and then the
 * topic's end offsets, and applies the combined marker when it has processed the records before those offsets.
 */
import type { Input, Plan, Subtopology } from './types.ts'
import type { Upstream } from './graph.ts'
import { TaskTime } from './task-time.ts'
import { timeOf, timeText } from './time.ts'

/** Returns the other program that writes an input, if it is known. */
export function upstreamOf({ step }: Pick<Input, 'step'>): Upstream | undefined {
  return 'upstream' in step ? step.upstream : undefined
}

/** Returns the sub-topologies that write to a topic. */
export function partsWriting({ parts }: Plan, topic: string): readonly Subtopology[] {
  return parts.filter(({ graph }) => graph.some((step) => step.kind === 'to' && step.topic === topic))
}

/** Combines the markers of the tasks that write one input, by the rules for the writers of a repartition topic. */
export class UpstreamTime {
  readonly input: Input
  readonly #plan: Plan
  #time: TaskTime | undefined
  #writers = 0

  constructor(plan: Plan, input: Input) {
    this.#plan = plan
    this.input = input
  }

  /** Takes the last marker of each upstream task, which is undefined before that task's first commit. */
  combine(markers: readonly (string | undefined)[]): string {
    const { topic } = this.input
    if (this.#time === undefined || markers.length !== this.#writers)
      this.#time = new TaskTime(this.#plan, [{ ...this.input, writers: (this.#writers = markers.length) }], new Map())
    const time = this.#time
    // The second pass lets a quiet task see the times of the tasks after it.
    for (const [writer, marker = '-'] of [...markers.entries(), ...markers.entries()])
      time.applyMarker(topic, `${writer} ${marker}`)
    const lagMs = upstreamOf(this.input)?.lagMs ?? 0
    const limit = Math.min(...markers.map((marker) => timeOf(marker?.split(' ')[2] ?? '+')))
    return `0 ${timeText(time.now - lagMs)} ${time.quietMs} ${timeText(limit - lagMs)}`
  }
}
