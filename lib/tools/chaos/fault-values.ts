/** Parses the arguments of faults: delays, loss rates, clock skews, errors and the sides of a split. */
import { type ErrorName, errorTable } from '../../common/errors.ts'
import { cpuSliceMs, maxFaultDelayMs, maxSkewMs } from '../../common/faults.ts'
import { parseDurationMs } from '../../common/time-text.ts'
import { usageFailure } from '../common/failure.ts'
import {
  type FaultKind,
  type FaultOption,
  type FaultParameters,
  faultTable,
  optionsOfFault,
} from '../../common/fault-table.ts'

/** The options of a fault, as flags or as the options of a test cluster. */
export type FaultOptions = Readonly<Partial<Record<FaultOption, string | boolean | undefined>>>

/** Parses the options that a fault has. `style` selects how an error names them. Throws Failure. */
export function parseFaultOptions(kind: FaultKind, given: FaultOptions, style: 'flags' | 'object'): FaultParameters {
  const { defaults, needs = {} } = faultTable[kind]
  const own = Object.fromEntries(optionsOfFault(kind).map((name) => [name, given[name] ?? defaults?.[name]]))
  const nameOf = (name: string): string => (style === 'flags' ? `--${name}` : `"${name}"`)
  const needed = Object.entries(needs)
  if (needed.length > 0 && needed.every(([name]) => own[name] === undefined)) {
    const names = needed.map(([name]) => nameOf(name))
    const examples = needed.map(([name, value]) =>
      style === 'flags' ? `--${name} ${value}` : `{ ${name}: '${value}' }`,
    )
    throw usageFailure(
      `${names.join(' or ')} is required.`,
      `For example: ${examples.join(', ')}${examples.length > 1 ? ', or both' : ''}.`,
    )
  }
  const { delay, loss, share, by, in: isIn = false, out: isOut = false, oneWay, reject } = own
  if (reject === true && (delay ?? loss) !== undefined) {
    const [rejecting, other] = ['reject', delay === undefined ? 'loss' : 'delay'].map(nameOf)
    throw usageFailure(`${rejecting} cannot be combined with ${other}.`, 'A rejecting link carries no messages.')
  }
  return {
    ...(delay !== undefined && { delayMs: parseDelay(String(delay)) }),
    ...(share !== undefined && { delayMs: parseCpuShare(String(share)) }),
    ...(loss !== undefined && { loss: parseLoss(String(loss)) }),
    ...(reject === true && { rejects: true }),
    ...(by !== undefined && { skewMs: parseSkew(String(by)) }),
    ...((isIn !== isOut || oneWay === true) && { direction: isIn === true ? 'in' : 'out' }),
  }
}

/** Returns the ends of a link from the nodes that its words select. Throws Failure. */
export function linkEnds(words: readonly string[], ids: readonly number[]): readonly [number, number] {
  const [first, second] = ids
  if (first !== undefined && second !== undefined && ids.length === 2 && first !== second) return [first, second]
  const subject = `${words.map((word) => `"${word}"`).join(' and ')} ${words.length === 1 ? 'selects' : 'select'}`
  throw usageFailure(`a link has two different nodes, but ${subject} ${ids.join(', ')}.`)
}

/** Parses `200ms`, `1.5s`, or plain milliseconds. Throws Failure. */
export function parseDelay(text: string): number {
  const ms = parseMs(text)
  if (ms !== undefined && ms >= 0 && ms <= maxFaultDelayMs) return ms
  throw usageFailure(
    `"${text}" is not a valid delay.`,
    `Use at most ${maxFaultDelayMs / 1000}s, such as 200ms or 1.5s.`,
  )
}

/** Parses `5%`, or a number from 0 to 1. Throws Failure. */
export function parseLoss(text: string): number {
  const loss = parseShare(text)
  if (loss >= 0 && loss <= 1) return loss
  throw usageFailure(`"${text}" is not a valid loss rate.`, 'Use a percentage such as 5%, or a number from 0 to 1.')
}

/** Parses the share of the time in which a node runs, and returns the length of its pauses. Throws Failure. */
function parseCpuShare(text: string): number {
  const share = parseShare(text)
  if (share >= 0.01 && share < 1) return Math.round(cpuSliceMs / share - cpuSliceMs)
  throw usageFailure(`"${text}" is not a valid share of the time.`, 'Use a percentage from 1% to 99%.')
}

/** Parses a positive time with a unit, such as `3s`, as the value of `flag`. Throws Failure. */
export function parseTimeLimit(flag: string, text: string): number {
  const ms = /\d\s*$/.test(text) ? undefined : parseMs(text)
  if (ms !== undefined && ms > 0) return ms
  throw usageFailure(`"${text}" is not a valid time for ${flag}.`, 'Use a time with a unit, such as 500ms, 3s or 1m.')
}

function parseShare(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(%?)$/.exec(text.trim())
  return match === null ? NaN : Number(match[1]) / (match[2] === '%' ? 100 : 1)
}

/** Parses `+30s`, `-500ms`, `0`. Throws Failure. */
export function parseSkew(text: string): number {
  const match = /^([+-]?)(.+)$/.exec(text.trim())
  const ms = parseMs(match?.[2] ?? '')
  if (ms !== undefined && ms <= maxSkewMs) return match?.[1] === '-' ? -ms : ms
  throw usageFailure(`"${text}" is not a valid clock skew.`, 'Use +30s, -500ms, +2h, or 0 to correct the clock.')
}

/** Parses `1,2/3`. Throws Failure. */
export function parseSides(text: string): readonly (readonly number[])[] {
  const groups = text
    .split('/')
    .map((group) => group.split(',').map((id) => (/^\s*\d{1,10}\s*$/.test(id) ? Number(id) : NaN)))
  const ids = groups.flat()
  if (groups.length < 2 || ids.some((id) => Number.isNaN(id)))
    throw usageFailure(
      `"${text}" does not name the sides of a split.`,
      'Use the node ids of each side, with a slash between the sides, such as 1,2/3.',
    )
  const duplicate = ids.find((id, index) => ids.indexOf(id) !== index)
  if (duplicate !== undefined)
    throw usageFailure(`node ${duplicate} is named twice.`, 'A node can be on one side only.')
  return groups
}

/** Parses a duration. A plain number is in milliseconds. */
function parseMs(text: string): number | undefined {
  const ms = parseDurationMs(text.trim().replace(/\d$/, '$&ms'))
  return ms === undefined ? undefined : Math.round(ms)
}

/** Parses the name of a Kafka error. Throws Failure. */
export function parseErrorName(text: string): ErrorName {
  const name = errorTable().find((entry) => entry.name === text)?.name
  if (name !== undefined && name !== 'NONE') return name
  throw usageFailure(
    `"${text}" is not the name of an error.`,
    'Use a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.',
  )
}
