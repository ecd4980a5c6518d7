/**
 * Retry logic for requests that change the cluster. Brokers forward these requests to the controller, except that
 * brokers older than Kafka 3 respond with NOT_CONTROLLER.
 */
import type { ErrorName } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import type { Subject } from '../subject.ts'
import { ResponseError, responseError, ClientError } from '../errors.ts'

/** The result or the error of one item of a request. */
export type Outcome<T> = { readonly name: string } & (
  | { readonly result: T; readonly error?: undefined }
  | { readonly result?: undefined; readonly error: ResponseError }
)

/** Throws the first error among the outcomes, if there is one. */
export function throwError(outcomes: readonly { readonly error?: ResponseError | undefined }[]): void {
  for (const { error } of outcomes) if (error !== undefined) throw error
}

/** One attempt at a change. */
export interface Attempt {
  /** Remaining time for all attempts. */
  readonly timeoutMs: Millis
  /** An earlier attempt got no response, so it may have succeeded. */
  readonly mayBeDone: boolean
}

/** The connection of one attempt. */
export type AttemptConnection = Pick<Connection, 'address' | 'supports' | 'request'>

/**
 * Begins a call, and returns a function that begins its next attempt. Once the controller has decided an attempt, it
 * rejects the earlier ones, which a paused broker or a slow network may deliver long after the call has returned.
 */
export function beginCall({ deps }: Cluster): (connection: Connection) => AttemptConnection {
  const id = deps.random.uuid()
  let attempts = 0
  return (connection) => {
    const call = { id, attempt: attempts++ }
    return {
      address: connection.address,
      supports: (api, minVersion) => connection.supports(api, minVersion),
      request: (api, input, settings) => connection.request(api, input, { ...settings, call }),
    }
  }
}

/** Extra time for the response after the broker's own timeout. */
const responseGraceMs = 1000

/** Response timeout for a change request. */
export function responseTimeout({ timeoutMs }: Attempt): { readonly timeoutMs: Millis } {
  return { timeoutMs: timeoutMs + responseGraceMs }
}

/**
 * Runs a change, and retries it on other brokers after transient errors. `run` must be idempotent, because a change can
 * take effect even if the broker dies before it responds. Throws ResponseError and ClientError.
 */
export async function retryChange<T>(
  cluster: Cluster,
  timeoutMs: Millis,
  run: (connection: AttemptConnection, attempt: Attempt) => Promise<T>,
): Promise<T> {
  const { clock } = cluster.deps
  const deadline = clock.monotonic() + timeoutMs
  const attemptOn = beginCall(cluster)
  let mayBeDone = false
  let controllerOnly = false
  return cluster.retry(
    timeoutMs,
    async () => {
      const connection = await (controllerOnly ? controllerOf(cluster) : cluster.anyBroker())
      try {
        const attempt = { timeoutMs: Math.max(1, Math.round(deadline - clock.monotonic())), mayBeDone }
        return await cluster.awaitWhileListed(connection, run(attemptOn(connection), attempt))
      } catch (error) {
        if (error instanceof ClientError && (error.kind === 'closed' || error.kind === 'timeout')) mayBeDone = true
        if (error instanceof ResponseError && error.error === 'REQUEST_TIMED_OUT') mayBeDone = true
        if (error instanceof ResponseError && error.error === 'NOT_CONTROLLER') controllerOnly = !controllerOnly
        throw error
      }
    },
    isRetriableChange,
  )
}

async function controllerOf(cluster: Cluster): Promise<Connection> {
  const { controllerId } = await cluster.metadata([])
  return controllerId < 0 ? cluster.anyBroker() : cluster.broker(controllerId)
}

function isRetriableChange(error: unknown): boolean {
  if (error instanceof ClientError)
    return error.kind === 'connect' || error.kind === 'closed' || error.kind === 'unreachable'
  return (
    error instanceof ResponseError &&
    (error.error === 'NOT_CONTROLLER' || error.error === 'BROKER_NOT_AVAILABLE' || error.error === 'REQUEST_TIMED_OUT')
  )
}

/** Converts the error code of one item in a response to an outcome. */
export function outcome<T>(
  name: string,
  code: number,
  detail: string | null,
  broker: string,
  result: T,
  resource: Subject = {},
): Outcome<T> {
  return code === 0 ? { name, result } : { name, error: responseError(code, broker, detail, resource) }
}

/** Throws the first error that means that the whole request must be retried. */
export function throwIfUndecided(outcomes: readonly Outcome<unknown>[]): void {
  for (const { error } of outcomes)
    if (error !== undefined && (error.error === 'NOT_CONTROLLER' || error.error === 'REQUEST_TIMED_OUT')) throw error
}

/**
 * Corrects errors caused by an earlier attempt whose response was lost, such as TOPIC_ALREADY_EXISTS for a topic that
 * this client created. An item that failed with `repeated` is treated as successful if `confirm` returns a result.
 */
export async function confirmRepeated<T>(
  outcomes: readonly Outcome<T>[],
  { mayBeDone }: Attempt,
  repeated: ErrorName,
  confirm: (name: string) => Promise<T | undefined>,
): Promise<readonly Outcome<T>[]> {
  if (!mayBeDone) return outcomes
  return Promise.all(
    outcomes.map(async (item) => {
      const result = item.error?.error === repeated ? await confirm(item.name) : undefined
      return result === undefined ? item : { name: item.name, result }
    }),
  )
}
