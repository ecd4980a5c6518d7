/** The registry of built-in connectors. */
import { fileSink } from './connectors/files/sink.ts'
import { fileSource } from './connectors/files/source.ts'
import { httpSink } from './connectors/http-sink.ts'
import { postgresChanges } from './connectors/postgres-changes.ts'
import { searchSink } from './connectors/search-sink.ts'
import { sqlSink } from './connectors/sql-sink.ts'
import type { Config } from './settings.ts'
import type { Connector } from './types.ts'

/** The built-in connectors. Their definitions load no packages; `open` imports libraries on demand. */
export const connectors: readonly Connector[] = [fileSource, fileSink, sqlSink, postgresChanges, httpSink, searchSink]

/**
 * Returns the values of `connector.class` that select a connector: Samsa's name, the Java classes, and Kafka Connect's
 * short forms of each class (without the package, and without the "Connector" suffix).
 */
export function namesOf({ name, classes }: Connector): readonly string[] {
  const short = classes.map((className) => className.slice(className.lastIndexOf('.') + 1))
  return [name, ...classes, ...short, ...short.map((className) => className.replace(/Connector$/, ''))]
}

/** Finds a connector by any of its names. */
export function findConnector(name: string): Connector | undefined {
  return connectors.find((connector) => namesOf(connector).includes(name))
}

/** Returns whether a config is for a source or a sink. */
export function kindOf(config: Config): Connector['kind'] | 'unknown' {
  return findConnector(config['connector.class'] ?? '')?.kind ?? 'unknown'
}
