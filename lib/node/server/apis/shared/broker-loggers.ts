/**
 * Changes log levels through the config resource BROKER_LOGGER (KIP-412). As in Kafka, a change applies to one broker,
 * and lasts until that broker restarts.
 */
import { isLoggerName, type LogLevel } from '../../../../common/log-levels.ts'
import type { ItemError } from '../../../controller/item-error.ts'
import type { ConfigChange } from '../../../controller/requests.ts'
import type { Services } from '../../handler.ts'

const levelNames: readonly string[] = ['DEBUG', 'ERROR', 'FATAL', 'INFO', 'TRACE', 'WARN']

/** Applies all changes, or none if one of them is invalid. Returns the error in that case. */
export function alterLoggers(
  { logLevels }: Services,
  changes: readonly ConfigChange[],
  validateOnly: boolean,
): ItemError | undefined {
  const problem = changes.map(changeProblem).find((error) => error !== undefined)
  if (problem !== undefined) return problem
  if (logLevels === undefined) return { error: 'INVALID_REQUEST', message: 'This node was started without a log.' }
  for (const { name, operation, value } of validateOnly ? [] : changes)
    if (isLoggerName(name)) logLevels.set(name, operation === 'set' ? (value?.toLowerCase() as LogLevel) : undefined)
  return undefined
}

function changeProblem({ name, operation, value }: ConfigChange): ItemError | undefined {
  if (operation === 'append' || operation === 'subtract') {
    const message = `${operation.toUpperCase()} operation is not allowed for the BROKER_LOGGER resource`
    return { error: 'INVALID_REQUEST', message }
  }
  if (!isLoggerName(name)) return { error: 'INVALID_CONFIG', message: `Logger ${name} does not exist!` }
  if (operation === 'delete')
    return name === 'root'
      ? { error: 'INVALID_REQUEST', message: 'Removing the log level of the root logger is not allowed' }
      : undefined
  if (levelNames.includes(value ?? '')) return undefined
  return {
    error: 'INVALID_CONFIG',
    message: `Cannot set the log level of ${name} to ${value} as it is not a supported log level. Valid log levels are ${levelNames.join(', ')}`,
  }
}
