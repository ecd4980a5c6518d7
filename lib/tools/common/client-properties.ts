/** Reads files of Kafka client properties, as the Java client or librdkafka spells them. */
import { readFileSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { decodeTextFile } from '../../common/text-file.ts'
import { parseProperties } from '../../config/parse.ts'
import { readFailure, usageFailure } from './failure.ts'

/** Client properties by key. */
export type ClientProperties = Readonly<Record<string, string>>

/** A line that only librdkafka understands. Its files have no escapes, so a backslash belongs to the value. */
const literalLine = /^[ \t]*(sasl\.(?:username|password)|ssl\.(?:ca|certificate|key)\.location)[ \t]*=[ \t]*(.*)$/gm

/** The contents of the pipes that were read, such as `<(command)`, because a second read would find them empty. */
const pipes = new Map<string, Buffer>()

/** Reads a properties file, or a file that it refers to. Throws Failure. */
export function readClientFile(path: string): Buffer {
  try {
    const bytes = pipes.get(path) ?? readFileSync(path)
    if (!statSync(path).isFile()) pipes.set(path, bytes)
    return bytes
  } catch (error) {
    throw readFailure(path, error)
  }
}

/** Reads a properties file, unless the caller already has its `bytes`. Throws Failure. */
export function readClientProperties(path: string, bytes = readClientFile(path)): ClientProperties {
  const { text } = decodeTextFile(bytes)
  const { entries, problems } = parseProperties(basename(path), text.replaceAll(literalLine, ''))
  if (problems.length > 0) throw usageFailure(`invalid client config ${path}:`, problems.join('\n'))
  return Object.fromEntries([
    ...[...entries].map(([key, { value }]) => [key, value] as const),
    ...[...text.matchAll(literalLine)].map(([, key = '', value = '']) => [key, value.trimEnd()] as const),
  ])
}

/** Returns the bootstrap addresses, if the properties have any. */
export function bootstrapIn(properties: ClientProperties): string | undefined {
  return properties['bootstrap.servers'] || properties['metadata.broker.list'] || undefined
}
