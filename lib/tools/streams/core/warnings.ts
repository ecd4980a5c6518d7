/** Warnings about records that a program drops, with their remedies. */
import { duration, plural } from '../../../common/quantities.ts'
import type { About } from './graph.ts'

/** A kind of warning. A program has a fixed number of these, so equal warnings can be added up. */
export interface Problem {
  /** The text that follows the number of records. */
  readonly summary: string
  readonly remedy: string
}

/** The records that had one problem. */
export interface Warning extends Problem {
  readonly count: number
  readonly first: Pick<About, 'topic' | 'partition' | 'offset'>
  /** The largest distance of one of the records behind stream time, or 0 if that is not the problem. */
  readonly behindMs: number
}

/** A reason for which an operator finds records late, and the topic that receives them. */
export interface Lateness extends Problem {
  readonly topic: string | undefined
}

/** Describes records that arrive after the grace period. */
export function afterGrace(name: string, graceMs: number, topic: string | undefined): Lateness {
  const keep = topic === undefined ? 'To keep them in a topic, set "late".' : `They are in topic "${topic}".`
  return {
    topic,
    summary: `arrived too late for "${name}"`,
    remedy: `To include such records, increase "grace" (now ${duration(graceMs)}). ${keep}`,
  }
}

/** Describes records whose window has emitted its final result because the input was quiet. */
export function afterIdleResult(name: string, topic: string | undefined): Lateness {
  return {
    topic,
    summary: `missed a final result that "${name}" emitted while the input was quiet`,
    remedy: 'To wait for such records, use program(name, { strict: true }), or increase "idleAfter".',
  }
}

/** Formats a warning for the user. It never contains a record's key or value. */
export function warningText({ count, summary, remedy, first, behindMs }: Warning): string {
  const { topic, partition, offset } = first
  const place = offset < 0 ? `a result of "${topic}"` : `offset ${offset} of ${topic}/${partition}`
  const behind = behindMs > 0 ? `, ${count > 1 ? 'up to ' : ''}${duration(behindMs)} behind stream time` : ''
  return `Warning: ${plural(count, 'record')} ${summary} (${count > 1 ? 'first: ' : ''}${place}${behind}). ${remedy}`
}

/** The minimum interval between two messages about the same problem. */
const repeatMs = 30_000

/** Adds up warnings. A problem is reported immediately, and then periodically with the number of further records. */
export class WarningLog {
  readonly #pending = new Map<string, Warning>()
  readonly #reportedAt = new Map<string, number>()

  add(warnings: readonly Warning[]): void {
    for (const warning of warnings) {
      const { summary, remedy, count, behindMs } = warning
      const earlier = this.#pending.get(summary)
      const sum = earlier && {
        summary,
        remedy,
        first: earlier.first,
        count: earlier.count + count,
        behindMs: Math.max(earlier.behindMs, behindMs),
      }
      this.#pending.set(summary, sum ?? warning)
    }
  }

  /** Removes and returns all pending warnings. */
  take(): readonly Warning[] {
    const warnings = [...this.#pending.values()]
    this.#pending.clear()
    return warnings
  }

  /** Removes the warnings that are due at this time, and returns their messages. At Infinity, all of them are due. */
  due(now: number): readonly string[] {
    const due = [...this.#pending.values()].filter(
      ({ summary }) => now >= (this.#reportedAt.get(summary) ?? -Infinity) + repeatMs,
    )
    for (const { summary } of due) {
      this.#pending.delete(summary)
      this.#reportedAt.set(summary, now)
    }
    return due.map(warningText)
  }
}
