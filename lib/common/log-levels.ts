/** The levels of a node's loggers, which can be changed at run time. */

/** The log levels, from the most verbose to silent. Nothing is logged at `trace`, so it is the same as `debug`. */
const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const

/** A log level. */
export type LogLevel = (typeof logLevels)[number]

/** The loggers of a node. The level of `root` never turns off the audit log. */
export const loggerNames = ['root', 'audit'] as const

/** The name of a logger. */
export type LoggerName = (typeof loggerNames)[number]

/** Whether a logger with this name exists. */
export function isLoggerName(name: unknown): name is LoggerName {
  return loggerNames.some((known) => known === name)
}

/** The current level of each logger. */
export class LogLevels {
  #root: LogLevel
  #audit: LogLevel | undefined

  constructor(root: LogLevel) {
    this.#root = root
  }

  of(name: LoggerName): LogLevel {
    if (name === 'root') return this.#root
    return this.#audit ?? (this.isEnabled('root', 'info') ? this.#root : 'info')
  }

  /** Sets the level of a logger. Undefined restores the default of `audit`. */
  set(name: LoggerName, level: LogLevel | undefined): void {
    if (name === 'audit') this.#audit = level
    else this.#root = level ?? this.#root
  }

  /** Whether the logger writes lines of this level. */
  isEnabled(name: LoggerName, level: LogLevel): boolean {
    return logLevels.indexOf(level) >= logLevels.indexOf(this.of(name))
  }
}
