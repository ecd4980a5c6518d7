/** The logger of a node: JSON lines, or coloured text for a terminal. */
import type { Writable } from 'node:stream'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Logger } from '../../../common/deps.ts'
import type { LogDestination } from './log-file.ts'

/** The log levels, from the most verbose to silent. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'fatal' | 'silent'

/** Options of a logger. The default destination is stdout. */
export type LoggerOptions = { readonly level: LogLevel } & (
  | { readonly pretty: false; readonly destination?: LogDestination }
  | { readonly pretty: true; readonly destination?: Writable }
)

/** Creates a logger. pino is loaded on the first call, because most commands log nothing. */
export async function createLogger(given: LoggerOptions): Promise<Logger> {
  const { level } = given
  if (level === 'silent') return silentLogger
  const { default: pino } = await import('pino')
  const options = { level, base: {}, timestamp: pino.stdTimeFunctions.isoTime }
  const limit = new LogLimit(maxLinesPerMessage)
  if (!given.pretty) return rateLimited(pino(options, given.destination ?? process.stdout), limit)
  const { default: prettyStream } = await import('pino-pretty')
  const destination = given.destination ?? process.stdout
  const stream = prettyStream({ destination, colorize: true, ignore: 'hostname,pid', translateTime: 'SYS:HH:MM:ss.l' })
  return rateLimited(pino(options, stream), limit)
}

/**
 * The maximum number of lines per message and minute. A persistent problem such as a full disk, or a failover of
 * thousands of partitions, would otherwise flood the log.
 */
const maxLinesPerMessage = 100

function rateLimited(logger: Logger, limit: LogLimit): Logger {
  const limited =
    (level: 'info' | 'warn' | 'error') =>
    (fields: object, message: string): void => {
      const admitted = limit.admit(fields, message, performance.now())
      if (admitted !== undefined) logger[level](admitted, message)
    }
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: limited('info'),
    warn: limited('warn'),
    error: limited('error'),
    fatal: (fields, message) => logger.fatal(fields, message),
    child: (fields) => rateLimited(logger.child(fields), limit),
  }
}

const nothing = (): void => undefined

/** A logger that discards everything. */
export const silentLogger: Logger = {
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
  fatal: nothing,
  child: () => silentLogger,
}
