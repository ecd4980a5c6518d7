/** The faults between a broker and its clients, their limits, and their descriptions. */
import type { ErrorName } from './errors.ts'
import type { Millis } from './ids.ts'
import { bytes, duration } from './quantities.ts'

/** The effects that a client fault can have on a request. */
export const clientEffects = ['slow', 'silence', 'refuse', 'error'] as const

/** The effect of a client fault. */
export type ClientEffect = (typeof clientEffects)[number]

/** A fault that affects the requests of clients. A selector that is null or empty matches every request. */
export interface ClientFault {
  readonly kind: 'client'
  readonly effect: ClientEffect
  readonly clientId: string | null
  /** Kafka's names of the selected APIs. */
  readonly apis: readonly string[]
  readonly topic: string | null
  readonly group: string | null
  /** The fraction of the selected requests that is affected, from 0 to 1. */
  readonly share: number
  /** The seed of the choices for `share` and `jitterMs`. */
  readonly seed: number
  /** The time after which the node removes the fault, or null if it lasts until it is healed. */
  readonly durationMs: Millis | null
  /** `slow` delays each response by `delayMs`, plus or minus up to `jitterMs`. */
  readonly delayMs: Millis
  readonly jitterMs: Millis
  /** The bandwidth of each connection for `slow`, or null if it is unlimited. */
  readonly bytesPerSecond: number | null
  /** The error that the effect `error` returns. */
  readonly error: ErrorName | null
}

/** The fields of a fault that affects every request and has no parameters. */
export const plainClientFault: Omit<ClientFault, 'effect'> = {
  kind: 'client',
  clientId: null,
  apis: [],
  topic: null,
  group: null,
  share: 1,
  seed: 1,
  durationMs: null,
  delayMs: 0,
  jitterMs: 0,
  bytesPerSecond: null,
  error: null,
}

/** The client ids of the tools that inject, show and remove faults. No client fault affects their requests. */
export const toolClientIds = { control: 'samsa-control', chaos: 'samsa-chaos', http: 'samsa-http' } as const

/** The client id of ordinary commands. Unlike the ids above, it is subject to client faults. */
export const cliClientId = 'samsa-cli'

/** The maximum of `durationMs`: one day. */
export const maxClientFaultMs: Millis = 86_400_000

/** Returns the identity of a fault. A fault replaces an earlier one with the same effect and the same selectors. */
export function clientFaultKey({ effect, clientId, apis, topic, group }: ClientFault): string {
  return JSON.stringify([effect, clientId, apis.toSorted(), topic, group])
}

/** Validates a fault. Returns an error message, or undefined if the fault is valid. */
export function clientFaultProblem(fault: ClientFault, maxDelayMs: Millis): string | undefined {
  const { effect, clientId, share, durationMs, delayMs, jitterMs, bytesPerSecond, error, apis } = fault
  const isSlowed = delayMs !== 0 || jitterMs !== 0 || bytesPerSecond !== null
  if (isToolClient(clientId)) return `the client id "${clientId}" belongs to a tool that faults never affect`
  if (!(share > 0 && share <= 1)) return 'the share must be above 0% and at most 100%'
  if (durationMs !== null && !(durationMs > 0 && durationMs <= maxClientFaultMs))
    return 'the duration must be above 0 and at most one day'
  if (![delayMs, jitterMs].every((ms) => ms >= 0 && ms <= maxDelayMs))
    return `the delay and the jitter must be between 0 and ${maxDelayMs} ms`
  if (bytesPerSecond !== null && !(bytesPerSecond >= 1)) return 'the bandwidth must be at least 1 byte per second'
  if (isSlowed !== (effect === 'slow'))
    return isSlowed ? `"${effect}" has no delay, jitter or bandwidth` : '"slow" needs a delay, a jitter or a bandwidth'
  if (effect !== 'error') return error === null ? undefined : `"${effect}" returns no error`
  if (error === null || error === 'NONE') return '"error" needs the name of a Kafka error'
  // Clients handle an error only in the responses in which Kafka can return it.
  return apis.length === 0 ? '"error" needs the APIs whose requests fail, such as Produce' : undefined
}

/** Returns whether a client id belongs to one of the tools that faults never affect. */
export function isToolClient(clientId: string | null): boolean {
  return Object.values(toolClientIds).some((id) => id === clientId)
}

/** Describes a fault, as in `silence for Produce requests of client "shop"`. */
export function describeClientFault(fault: ClientFault): string {
  const { clientId, apis, topic, group, share, durationMs } = fault
  const words = [
    `${effectText(fault)} for`,
    share < 1 && `${Number((share * 100).toPrecision(3))}% of`,
    apis.length === 0 ? 'client requests' : `${apis.join(', ')} requests`,
    clientId !== null && `of client "${clientId}"`,
    topic !== null && `on topic "${topic}"`,
    group !== null && `in group "${group}"`,
    durationMs !== null && `(lasts ${duration(durationMs)})`,
  ]
  return words.filter(Boolean).join(' ')
}

function effectText({ effect, delayMs, jitterMs, bytesPerSecond, error }: ClientFault): string {
  if (effect !== 'slow') return { silence: 'silence', refuse: 'refused connections', error: `error ${error}` }[effect]
  const limits = [
    delayMs + jitterMs > 0 && `+${duration(delayMs)}${jitterMs > 0 ? ` ± ${duration(jitterMs)}` : ''}`,
    bytesPerSecond !== null && `${bytes(bytesPerSecond)}/s`,
  ]
  return `slow responses (${limits.filter(Boolean).join(', ')})`
}
