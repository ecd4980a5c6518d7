/** Reads config files of connectors and workers. */
import { type ConnectorFile, parseConnectorFile } from '../../connect/config.ts'
import { ConfigError } from '../../connect/types.ts'
import { usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'

/** A config and the path of its file. */
export interface NamedConfig extends ConnectorFile {
  readonly path: string
}

/** Reads a connector or worker config. `-` is standard input. Throws Failure. */
export async function readConnectorFile(path: string): Promise<NamedConfig> {
  const text = await readText(path)
  return { path, ...valid(() => parseConnectorFile(path, text)) }
}

/** Runs `work`, and converts a ConfigError to a usage failure. */
export function valid<T>(work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof ConfigError ? usageFailure(error.message) : error
  }
}
