/** The logger of a node: JSON lines, or coloured text for a terminal. */
import type { Writable } from 'node:stream'
import { singleLine } from '../../../common/single-line.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Logger } from '../../../common/deps.ts'
import { isLoggerName, type LoggerName, type LogLevel, LogLevels } from '../../../common/log-levels.ts'
import type { LogDestination } from './log-file.ts'
import { RecentLog } from './recent-log.ts'

/** Options of a logger. The default destination is stdout. */
export type LoggerOptions = { readonly level: LogLevel } & (
  | { readonly pretty: false; readonly destination?: LogDestination }
  | { readonly pretty: true; readonly destination?: Writable }
)

/** The state that a logger shares with its children. */
export interface LogControl {
  readonly levels: LogLevels
  readonly recent: RecentLog
}

/** A logger whose level can be changed, and whose newest lines can be read. */
export interface ControlledLogger extends Logger {
  readonly control: LogControl
}

/** Creates a logger. pino is loaded on the first call, because most commands log nothing. */
export async function createLogger(given: LoggerOptions): Promise<ControlledLogger> {
  const { default: pino } = await import('pino')
  const destination = given.pretty ? await prettyDestination(given.destination) : (given.destination ?? process.stdout)
  const control = { levels: new LogLevels(given.level), recent: new RecentLog() }
  const write = (line: string): void => {
    control.recent.add(line)
    destination.write(line)
  }
  // The wrapper filters by level, so that a change also applies to the existing child loggers.
  const logger = pino({ level: 'debug', base: {}, timestamp: pino.stdTimeFunctions.isoTime }, { write })
  return filtered(logger, 'root', control, new LogLimit(maxLinesPerMessage))
}

async function prettyDestination(destination: Writable = process.stdout): Promise<LogDestination> {
  const { default: prettyStream } = await import('pino-pretty')
  return prettyStream({
    destination,
    colorize: true,
    ignore: 'hostname,pid',
    translateTime: 'SYS:HH:MM:ss.l',
    messageFormat: (line, key) => singleLine(String(line[key])),
  })
}

/**
 * The maximum number of lines per message and minute. A persistent problem such as a full disk, or a failover of
 * thousands of partitions, would otherwise flood the log.
 */
const maxLinesPerMessage = 100

function filtered(logger: Logger, name: LoggerName, control: LogControl, limit: LogLimit): ControlledLogger {
  const unlimited =
    (level: 'debug' | 'warn' | 'fatal') =>
    (fields: object, message: string): void => {
      if (control.levels.isEnabled(name, level)) logger[level](fields, message)
    }
  const limited =
    (level: 'info' | 'warn' | 'error') =>
    (fields: object, message: string): void => {
      if (!control.levels.isEnabled(name, level)) return
      const admitted = limit.admit(fields, message, performance.now())
      if (admitted !== undefined) logger[level](admitted, message)
    }
  return {
    control,
    debug: unlimited('debug'),
    info: limited('info'),
    // The audit log limits the denials of each principal, so that one client cannot hide another's denials.
    warn: name === 'audit' ? unlimited('warn') : limited('warn'),
    error: limited('error'),
    fatal: unlimited('fatal'),
    child: (fields) =>
      filtered(
        logger.child(fields),
        'name' in fields && isLoggerName(fields.name) ? fields.name : name,
        control,
        limit,
      ),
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
