/** Errors of stream programs, and dead-letter records. */
import { messageOf } from '../../../common/errors.ts'
import type { About } from './graph.ts'
import type { OutputRecord, StateValue } from './types.ts'
import type { Problem } from './warnings.ts'

/** The program cannot start, for example because a topic is missing, a name is used twice, or a join is invalid. */
export class ProgramError extends Error {
  override readonly name = 'ProgramError'
}

/** A step throws this error to undo its record's effects. The record counts as failed, and the program continues. */
export class SkipError extends Error {
  override readonly name = 'SkipError'
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.summary)
    this.problem = problem
  }
}

/** The program stopped because it could not process a record. `cause` is the original error. */
export class RecordError extends Error {
  override readonly name = 'RecordError'
  readonly topic: string
  readonly partition: number
  /** The record's offset, or -1 if the failed value is a window result and not an input record. */
  readonly offset: number

  constructor({ topic, partition, offset }: About, cause: unknown) {
    const source = offset < 0 ? `A result of "${topic}"` : `Record ${offset} of partition ${partition} of "${topic}"`
    super(`${source}: ${messageOf(cause)}`, { cause })
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
}

/** Builds a dead-letter record: the original record plus the error headers that Kafka Streams uses (KIP-1034). */
export function deadLetter(errorTopic: string, about: About, value: StateValue | null, cause: unknown): OutputRecord {
  const { key, time, headers, topic, partition, offset } = about
  const reasons: readonly (readonly [string, string])[] = [
    ['exception', cause instanceof Error ? cause.name : typeof cause],
    ['message', messageOf(cause)],
    ['topic', topic],
    ['partition', String(partition)],
    ['offset', String(offset)],
  ]
  return {
    topic: errorTopic,
    partition: undefined,
    key,
    value: typeof value === 'string' ? Buffer.from(value) : value,
    timestamp: time,
    headers: [...headers, ...reasons.map(([name, text]) => [`__streams.errors.${name}`, text] as const)],
  }
}
