/** The configs that `samsa node start` takes from its container: environment variables and the host name. */
import { readFileSync } from 'node:fs'
import type { Logger } from '../../../common/deps.ts'
import { configVariables, readImageEnvironment, withVariableNames } from '../../kafka-env/image-environment.ts'
import type { ConfigEntry } from '../../../config/parse.ts'

/** The entries of the config file after the environment has been applied. */
export interface AppliedEnvironment {
  readonly entries: Map<string, ConfigEntry>
  /** Logs one warning if there are variables without an effect. */
  report(logger: Logger): void
  /** Adds the responsible variables to a config error. */
  explain(problem: string): string
}

/** Applies the variables of Kafka's container images. Throws ConfigError. */
export function applyEnvironment(file: ReadonlyMap<string, ConfigEntry>): AppliedEnvironment {
  const { entries, irrelevant, unknown } = readImageEnvironment(process.env, file, (path) => readFileSync(path, 'utf8'))
  return {
    entries,
    report(logger) {
      if (irrelevant.length + unknown.length > 0)
        logger.warn({ irrelevant, unknown }, 'ignoring environment variables that are not configs of Samsa')
    },
    explain: (problem) => withVariableNames(problem, entries),
  }
}

/** Leaves the variables of Kafka's container images unapplied. */
export function ignoreEnvironment(file: ReadonlyMap<string, ConfigEntry>): AppliedEnvironment {
  return {
    entries: new Map(file),
    report(logger) {
      const variables = configVariables(process.env)
      if (variables.length > 0)
        logger.warn({ variables }, "ignoring Kafka's environment variables; start with --kafka-env to apply them")
    },
    explain: (problem) => problem,
  }
}
