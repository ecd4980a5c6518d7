/** Builds a client fault from the options that the command line and the test clusters share. */
import { type ClientFault, clientEffects, plainClientFault } from '../../common/client-faults.ts'
import { enumeration } from '../../common/enumeration.ts'
import { faultProblem } from '../../common/faults.ts'
import { nearest } from '../../common/nearest.ts'
import { apis } from '../../protocol/apis.ts'
import { canName } from '../../protocol/request-names.ts'
import type { ApiSchema } from '../../protocol/schema.ts'
import { usageFailure } from '../common/failure.ts'
import { byteCount, durationMs } from '../common/values.ts'
import { parseDelay, parseErrorName, parseLoss } from './fault-values.ts'

/** The parameters and selectors of a client fault, as the user writes them. */
export interface ClientFaultOptions {
  readonly delay?: string | undefined
  readonly jitter?: string | undefined
  readonly bandwidth?: string | undefined
  readonly error?: string | undefined
  readonly clientId?: string | undefined
  /** Comma-separated names of APIs. */
  readonly api?: string | undefined
  readonly topic?: string | undefined
  readonly group?: string | undefined
  readonly share?: string | undefined
  readonly for?: string | undefined
  readonly seed?: number | undefined
}

/** Returns the fault. Throws Failure if it is invalid, or could never select a request of one of its APIs. */
export function parseClientFault(name: string, options: ClientFaultOptions): ClientFault {
  const effect = clientEffects.find((known) => known === name)
  if (effect === undefined)
    throw usageFailure(`"${name}" is not a client fault.`, `The faults are ${enumeration(clientEffects)}.`)
  const { clientId = null, topic = null, group = null, seed = plainClientFault.seed } = options
  const schemas = options.api?.split(',').map((api) => parseApi(api.trim())) ?? []
  for (const resource of ['topic', 'group'] as const) {
    const unrelated = options[resource] === undefined ? undefined : schemas.find((api) => !canName(api, resource))
    if (unrelated !== undefined)
      throw usageFailure(`${unrelated.name} requests name no ${resource}.`, 'Select them by client id instead.')
  }
  const fault: ClientFault = {
    ...plainClientFault,
    effect,
    clientId,
    apis: schemas.map((schema) => schema.name),
    topic,
    group,
    seed,
    share: parseValue(options.share, parseLoss, 'share', '10%') ?? 1,
    durationMs: parseValue(options.for, durationMs, 'duration', '30s'),
    delayMs: parseDelay(options.delay ?? '0'),
    jitterMs: parseDelay(options.jitter ?? '0'),
    bytesPerSecond: parseValue(options.bandwidth?.replace(/\/s$/, ''), byteCount, 'bandwidth', '100kB'),
    error: options.error === undefined ? null : parseErrorName(options.error),
  }
  const problem = faultProblem(fault)
  if (problem !== undefined) throw usageFailure(`invalid client fault: ${problem}.`)
  return fault
}

/** Returns the API with Kafka's name for it. Throws Failure. */
export function parseApi(name: string): ApiSchema {
  const api = apis.find((schema) => schema.name === name)
  if (api !== undefined) return api
  const names = apis.map((schema) => schema.name)
  const near = nearest(name, names)
  throw usageFailure(
    `there is no API "${name}".`,
    near === undefined ? `Use one of ${names.join(', ')}.` : `Did you mean "${near}"?`,
  )
}

function parseValue(text: string | undefined, parse: (text: string) => number, name: string, example: string) {
  try {
    return text === undefined ? null : parse(text)
  } catch {
    throw usageFailure(`"${text}" is not a valid ${name}.`, `Use a value such as ${example}.`)
  }
}
