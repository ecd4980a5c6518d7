/** Selects the schema to which a query resolves the values of a topic. */
import type { Reading } from '../../schema/types.ts'
import { isNotFound, type RegistryClient, subjectPath, type VersionJson } from './registry-client.ts'
import { RegistryResponseError } from './errors.ts'
import { SchemaError } from '../../schema/errors.ts'
import { messageOf } from '../../common/errors.ts'

/** A version of a topic's value subject. */
export interface QueryReading extends Reading {
  readonly version: number
}

/**
 * Loads the pinned version, or else the latest one. Returns undefined if the subject does not exist or may not be read,
 * in which case values stay as they were written. Rejects if the registry is unavailable.
 */
export async function queryReading(
  registry: RegistryClient,
  topic: string,
  warn: (text: string) => void,
  pinned?: number,
): Promise<QueryReading | undefined> {
  const subject = `${topic}-value`
  try {
    const json = await (pinned === undefined
      ? registry.version(subject)
      : registry.request<VersionJson>('GET', `${subjectPath(subject)}/versions/${pinned}?deleted=true`))
    return { version: json.version, schema: await registry.parse(json, subject), keepsWritten: true }
  } catch (error) {
    const isDenied = error instanceof RegistryResponseError && error.status === 403
    if (!isNotFound(error) && !isDenied && !(error instanceof SchemaError)) throw error
    if (pinned !== undefined || !isNotFound(error))
      warn(
        `the defaults and renames of subject "${subject}" do not apply, because its schema cannot be loaded. ${messageOf(error)}`,
      )
    return undefined
  }
}
