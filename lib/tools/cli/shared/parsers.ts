/** Parsers for arguments and option values. Each throws InvalidValue for invalid input. */
import { integer, InvalidValue } from '../../common/values.ts'
import { longestTimeoutMs, parseDurationMs } from '../../../common/time-text.ts'

/** Parses a whole number with an optional sign. */
export function signedInteger(text: string): number {
  const value = Number(text)
  if (/^[+-]?\d+$/.test(text) && Number.isSafeInteger(value)) return value
  throw new InvalidValue('Expected a whole number, such as 100 or -100.')
}

/** Parses a duration into seconds, which is also the unit of a plain number. */
export function seconds(text: string): number {
  const ms = parseDurationMs(text)
  const value = ms === undefined ? Number(text) : ms / 1000
  if (value > 0 && value < Infinity) return value
  throw new InvalidValue('Expected a number of seconds greater than 0, or a duration such as 500ms, 30s or 5m.')
}

/** Parses a duration that a timer can hold into milliseconds, which is also the unit of a plain number. */
export function milliseconds(text: string): number {
  const ms = parseDurationMs(text)
  return integer(1, longestTimeoutMs)(ms === undefined ? text : String(Math.round(ms)))
}

/** Collects integers from repeated options and comma-separated lists. */
export function integers(min: number): (text: string, previous?: readonly number[]) => readonly number[] {
  const parse = integer(min)
  return (text, previous = []) => [...previous, ...text.split(',').map((part) => parse(part.trim()))]
}

/** Collects arguments without duplicates. */
export function distinct(text: string, previous: readonly string[] = []): readonly string[] {
  return previous.includes(text) ? previous : [...previous, text]
}

/** Collects names from repeated options and comma-separated lists. */
export function names(text: string, previous: readonly string[] = []): readonly string[] {
  const more = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
  if (more.length === 0) throw new InvalidValue('Expected a name.')
  return [...previous, ...more]
}

/** Like `names`, but accepts only the names in `allowed`, ignoring case. */
export function namesAmong(
  allowed: readonly string[],
): (text: string, previous?: readonly string[]) => readonly string[] {
  return (text, previous) => {
    const all = names(text, previous)
    const unknown = all.find((name) => !allowed.some((candidate) => candidate.toLowerCase() === name.toLowerCase()))
    if (unknown !== undefined) throw new InvalidValue(`Expected ${allowed.join(', ')}, not "${unknown}".`)
    return all
  }
}

/** A topic, or one partition of it. */
export interface TopicOrPartition {
  readonly topic: string
  readonly partition: number | undefined
}

/** Parses `TOPIC` or `TOPIC/PARTITION`. */
export function topicOrPartition(text: string): TopicOrPartition {
  const match = /^([^/]+)(?:\/(\d{1,9}))?$/.exec(text)
  if (match?.[1] === undefined) throw new InvalidValue('Expected TOPIC or TOPIC/PARTITION, such as orders or orders/3.')
  return { topic: match[1], partition: match[2] === undefined ? undefined : Number(match[2]) }
}

/** Parses `TOPIC/PARTITION`. */
export function topicPartition(text: string): { readonly topic: string; readonly partition: number } {
  const match = /^([^/]+)\/(\d{1,9})$/.exec(text)
  if (match?.[1] === undefined) throw new InvalidValue('Expected TOPIC/PARTITION, such as orders/3.')
  return { topic: match[1], partition: Number(match[2]) }
}

/** A topic and some of its partitions. `partitions` is undefined if all are selected. */
export interface TopicPartitions {
  readonly topic: string
  readonly partitions: readonly number[] | undefined
}

/** Collects `TOPIC` or `TOPIC:PARTITION,PARTITION…` from repeated options. */
export function topicPartitions(text: string, previous: readonly TopicPartitions[] = []): readonly TopicPartitions[] {
  const match = /^([^:]+)(?::(\d{1,9}(?:,\d{1,9})*))?$/.exec(text.trim())
  if (match?.[1] === undefined)
    throw new InvalidValue('Expected TOPIC or TOPIC:PARTITION,PARTITION…, such as orders or orders:0,3.')
  const partitions = match[2] === undefined ? undefined : [...new Set(match[2].split(',').map(Number))]
  return [...previous, { topic: match[1], partitions }]
}

/** Collects KEY=VALUE from repeated options. */
export function keyValue(
  text: string,
  previous: readonly (readonly [string, string])[] = [],
): readonly (readonly [string, string])[] {
  const separator = text.indexOf('=')
  if (separator <= 0) throw new InvalidValue('Expected KEY=VALUE.')
  return [...previous, [text.slice(0, separator).trim(), text.slice(separator + 1)]]
}

/** Collects names of environment variables from repeated options. */
export function variableNames(text: string, previous: readonly string[] = []): readonly string[] {
  if (/^[A-Za-z_]\w*$/.test(text)) return [...previous, text]
  throw new InvalidValue('Expected the name of an environment variable, such as KAFKA_URL.')
}

/** Converts the value of `--wait [seconds]` to milliseconds. Without a number, the wait is unlimited. */
export function waitLimitMs(wait: number | true | undefined): number {
  return wait === undefined ? 0 : wait === true ? Infinity : wait * 1000
}
