/** Triggers: crash points for the user's own tests, which inject a fault into the next matching requests. */
import type { ClientDeps } from '../../client/deps.ts'
import { ResponseError } from '../../client/errors.ts'
import { enumeration } from '../../common/enumeration.ts'
import { type Release, retriableErrors, type Step, steps } from '../../common/request-steps.ts'
import { usageFailure } from '../common/failure.ts'
import { chaosClient } from './clients.ts'
import { commonActions, type RequestPoint, isRequestPoint, splitPoint } from './core/application/crash-points.ts'
import { removeAllMembers } from './eviction.ts'
import { parseErrorName } from './fault-values.ts'
import { type Broker, type InterceptedRequest, Interception } from './interception.ts'

/** The requests that a trigger applies to, and the parameters of its action. */
export interface TriggerOptions {
  readonly topic?: string | undefined
  /** Selects requests that name a group. For `rebalance` at other requests, it is the group to rebalance. */
  readonly group?: string | undefined
  readonly clientId?: string | undefined
  readonly times?: number | undefined
  /** The error for the action `error`, instead of a retriable one. */
  readonly error?: string | undefined
  /** Kills the application, for the action `kill`. The request is held until it resolves, and is then dropped. */
  readonly kill?: (() => unknown) | undefined
}

/** An armed trigger. */
export interface Trigger {
  /** Resolves with the affected requests once the trigger is used up or cancelled. Rejects if its action fails. */
  readonly done: Promise<readonly InterceptedRequest[]>
  cancel(): void
}

const stepsWithTopic: readonly Step[] = [
  'fetch',
  'produce',
  'offset-commit',
  'acknowledge',
  'add-partitions',
  'txn-offset-commit',
]
const stepsWithGroup: readonly Step[] = [
  'offset-commit',
  'acknowledge',
  'add-offsets',
  'txn-offset-commit',
  'join',
  'sync',
]

/** Returns the crash point of a trigger. Throws Failure if the trigger is invalid, or could never match. */
export function validateTrigger(point: string, { topic, group, times = 1, error, kill }: TriggerOptions): RequestPoint {
  if (!isRequestPoint(point) || !commonActions.some((action) => point.endsWith(`:${action}`)))
    throw usageFailure(
      `"${point}" is not a crash point.`,
      `Use before-STEP:ACTION or after-STEP:ACTION.\nThe steps are ${enumeration(steps)}.\nThe actions are ${enumeration(commonActions)}.`,
    )
  const { step, action } = splitPoint(point)
  if (!(times >= 1)) throw usageFailure(`times is ${times}, but must be at least 1.`)
  if (topic !== undefined && !stepsWithTopic.includes(step))
    throw usageFailure(`the requests of ${step} name no topic.`, 'Select them by client id instead.')
  const hasGroup = stepsWithGroup.includes(step)
  if (!hasGroup && action === 'rebalance' && group === undefined)
    throw usageFailure(`${point} needs the group to rebalance, because the requests of ${step} name none.`)
  if (!hasGroup && action !== 'rebalance' && group !== undefined)
    throw usageFailure(`the requests of ${step} name no group.`, 'Select them by topic or client id instead.')
  if (error !== undefined && action !== 'error') throw usageFailure(`${point} does not return an error.`)
  if (error !== undefined) parseErrorName(error)
  if ((kill !== undefined) !== (action === 'kill'))
    throw usageFailure(kill === undefined ? `${point} needs the process to kill.` : `${point} does not kill a process.`)
  return point
}

function matches(request: InterceptedRequest, step: Step, { topic, group, clientId }: TriggerOptions): boolean {
  return (
    (topic === undefined || request.partitions.some((partition) => partition.topic === topic)) &&
    (group === undefined || !stepsWithGroup.includes(step) || request.groupId === group) &&
    (clientId === undefined || request.clientId === clientId)
  )
}

/**
 * Arms a trigger on all brokers. A broker that is down gets it shortly after it starts. Throws Failure. Rethrows a
 * broker's error if that broker does not allow faults or no broker is reachable.
 */
export async function armTrigger(
  brokers: readonly Broker[],
  deps: ClientDeps,
  point: string,
  options: TriggerOptions,
): Promise<Trigger> {
  const { breakpoint, phase, step, action } = splitPoint(validateTrigger(point, options))
  const { times = 1, error, group, kill } = options
  const adminClient = chaosClient(brokers, deps)
  const faultOf = async (request: InterceptedRequest): Promise<Release> => {
    if (action === 'error') return error === undefined ? retriableErrors[step][phase] : parseErrorName(error)
    if (action === 'kill') await kill?.()
    if (action !== 'rebalance') return 'drop'
    await removeAllMembers(adminClient, group ?? request.groupId ?? '', null)
    return 'continue'
  }
  const hit: InterceptedRequest[] = []
  const faults = new Set<Promise<void>>()
  let [isOver, end] = [false, (): void => undefined]
  const ended = new Promise<void>((resolve) => (end = resolve))
  const cancel = (): void => {
    isOver = true
    end()
  }
  const onRequest = (request: InterceptedRequest): void => {
    if (isOver || !matches(request, step, options)) return request.release?.('continue')
    if (hit.push(request) >= times) cancel()
    const fault = faultOf(request).then(request.release)
    faults.add(fault)
    fault.then(() => faults.delete(fault), cancel)
  }
  const interception = new Interception(brokers, deps, { isTracing: false, onRequest })
  const close = async (): Promise<void> => {
    await interception.close()
    adminClient.close()
  }
  const errors = [...(await interception.open([breakpoint])).values()]
  const rejection = errors.find((each) => each instanceof ResponseError)
  if (rejection !== undefined || errors.length === brokers.length) {
    await close()
    throw rejection ?? errors[0]
  }
  const done = ended.then(() => Promise.all(faults)).finally(close)
  return { done: done.then(() => hit), cancel }
}
