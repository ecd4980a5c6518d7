/** Crash points at the requests that an application sends to a dependency, such as a database or an HTTP endpoint. */
import type { Phase } from '../../../../common/request-steps.ts'

/** The fault at a request to a dependency. An HTTP status exists only `before` a request. */
export type CallAction = 'kill' | 'stop' | 'drop' | 'outage' | 'delay' | '429' | '500'

/** A crash point such as `after-DATABASE_URL.2:kill`. Requests are numbered from the arrival of new input. */
export type CallPoint = `${Phase}-${string}.${number}:${CallAction}`

const pattern = /^(before|after)-(\w+)\.([1-9]\d{0,3}):(kill|stop|drop|outage|delay|429|500)$/

/** The highest request number that a run plans. */
const maxCalls = 12

/** The number of extra requests that are assumed for each batch, such as BEGIN and COMMIT. */
const batchCalls = 3

/** Returns whether a string is the name of a crash point at a dependency. */
export function isCallPoint(text: string): text is CallPoint {
  return pattern.test(text) && !/^after-.*:\d+$/.test(text)
}

/** Splits a crash point into its parts. */
export function splitCallPoint(point: CallPoint) {
  const [, phase, dependency = '', number, action] = pattern.exec(point) ?? []
  return { phase: phase as Phase, dependency, number: Number(number), action: action as CallAction }
}

/** Estimates how many requests a single record causes, from the totals of a run. */
export function callsPerRecord(requests: number, records: number): number {
  const mean = requests / Math.max(1, records)
  const isUnbatched = mean > 0.5 && Math.abs(mean - Math.round(mean)) < 0.05
  return Math.min(maxCalls, isUnbatched ? Math.round(mean) : Math.ceil(mean) + batchCalls)
}

/** Returns the quick points that expose the most common mistakes. */
export function firstCallPoints(dependency: string, calls: number): readonly CallPoint[] {
  const [first, second] = [`${dependency}.1`, `${dependency}.2`] as const
  return [
    `before-${first}:kill`,
    `after-${first}:kill`,
    `before-${first}:500`,
    `before-${first}:drop`,
    ...(calls > 1 ? [`after-${second}:kill` as const] : []),
    `before-${first}:429`,
    `before-${first}:stop`,
  ]
}

/** Returns the points that take several seconds, because they outlast retries and timeouts. */
export function slowCallPoints(dependency: string): readonly CallPoint[] {
  return [`before-${dependency}.1:outage`, `after-${dependency}.1:delay`]
}

/** Returns whether the action of a crash point needs a dependency that speaks HTTP without TLS. */
export function isHttpStatus(action: string): action is '429' | '500' {
  return action === '429' || action === '500'
}

/** Returns the points around each of the requests that a record causes. */
export function numberedCallPoints(dependency: string, calls: number): readonly CallPoint[] {
  const names = Array.from({ length: calls }, (_, index) => `${dependency}.${index + 1}` as const)
  return [
    ...names.flatMap((call) => [`after-${call}:kill`, `after-${call}:drop`, `before-${call}:drop`] as const),
    ...names.flatMap((call) => [`before-${call}:kill`, `before-${call}:delay`] as const),
  ]
}

const actionTexts: Readonly<Record<CallAction, string>> = {
  kill: 'the application was killed',
  stop: 'the application was asked to stop',
  drop: 'the connection was cut',
  outage: 'all connections were cut, and new ones refused,',
  delay: 'the connection stalled',
  429: 'the proxy responded with HTTP 429',
  500: 'the proxy responded with HTTP 500',
}

/** Describes what happened at a crash point. */
export function describeCallPoint(point: CallPoint): string {
  const { phase, dependency, number, action } = splitCallPoint(point)
  return `${actionTexts[action]} ${phase} request ${number} reached ${dependency}${phase === 'after' ? ', before the response' : ''}`
}
