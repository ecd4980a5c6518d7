/** Formats the JSON log of a node (pino) as short lines. */
import { styled, type Style } from '../shared/output.ts'
import { clockTime } from '../../../common/quantities.ts'
import { singleLine } from '../../../common/single-line.ts'

/** A log line and its timestamp. */
export interface LogLine {
  /** Milliseconds since the epoch. */
  readonly time: number
  readonly text: string
}

const levels: ReadonlyMap<number, readonly [string, Style]> = new Map([
  [10, ['trace', 'dim']],
  [20, ['debug', 'dim']],
  [30, ['info ', 'green']],
  [40, ['warn ', 'yellow']],
  [50, ['error', 'red']],
  [60, ['fatal', 'red']],
])

/** Parses a line. A line without a timestamp, such as part of a stack trace, inherits the previous line's. */
export function parseLine(text: string, previousTime: number): LogLine {
  const fields = objectOf(text)
  const time =
    typeof fields?.['time'] === 'string' ? Date.parse(fields['time']) : Number(fields?.['time'] ?? Number.NaN)
  return { time: Number.isFinite(time) ? time : previousTime, text }
}

/** Formats a line as time, node, level, message and remaining fields. A line that is not JSON is kept unchanged. */
export function prettyLine({ text, time }: LogLine, nodeId: number): string {
  const fields = objectOf(text)
  const node = styled(`node ${nodeId}`, 'bold')
  if (fields === undefined) return `${' '.repeat(12)} ${node} ${text}`
  const { level, time: _, msg, nodeId: own, err, ...rest } = fields
  const [name, style] = levels.get(Number(level)) ?? [textOf(level), 'bold']
  const fieldsToShow = own === undefined || own === nodeId ? rest : { nodeId: own, ...rest }
  const shown = Object.entries(fieldsToShow).map(([key, value]) => styled(` ${key}=${textOf(value)}`, 'dim'))
  return `${Number.isNaN(time) ? ' '.repeat(12) : clockTime(time)} ${node} ${styled(name, style)} ${textOf(msg)}${shown.join('')}${errorText(err)}`
}

/** Adds the key `node` to a line of JSON, because the lines of several nodes are merged. */
export function jsonLine({ text }: LogLine, nodeId: number): string {
  return text.startsWith('{"') ? `{"node":${nodeId},${text.slice(1)}` : text
}

/** Whether a line is a warning or worse. A line that is not JSON comes from a failure, such as a stack trace. */
export function isWarning({ text }: LogLine): boolean {
  return !(Number(objectOf(text)?.['level']) < 40)
}

function objectOf(text: string): Readonly<Record<string, unknown>> | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    return JSON.parse(text) as Readonly<Record<string, unknown>>
  } catch {
    return undefined // The line is incomplete, for example because the node was killed.
  }
}

function textOf(value: unknown): string {
  return singleLine(typeof value === 'string' ? value : (JSON.stringify(value) ?? ''))
}

function errorText(err: unknown): string {
  if (typeof err !== 'object' || err === null) return ''
  const { message, stack } = err as { readonly message?: unknown; readonly stack?: unknown }
  const text = typeof stack === 'string' ? stack : textOf(message)
  return `\n${text
    .split('\n')
    .map((line) => `${' '.repeat(13)}${singleLine(line)}`)
    .join('\n')}`
}
