/** Stops a long-lived encoder from writing an id that a recreated registry has assigned to another schema. */
import type { Clock } from '../../common/deps.ts'
import { SchemaError } from '../../schema/errors.ts'
import type { RegistryClient } from './registry-client.ts'
import { schemaLifetimeMs } from './schema-lookups.ts'

/**
 * Returns a function to call before each use of the id, which throws SchemaError once the id names another schema.
 * Encoding is synchronous, so the confirmation runs in the background. An unavailable registry stops no producer.
 */
export async function watchId(
  registry: RegistryClient,
  id: number,
  subject: string,
  clock: Clock,
): Promise<() => void> {
  const { schema } = await registry.byId(id, subject)
  let isReplaced = false
  let confirmAt = clock.monotonic() + schemaLifetimeMs
  const confirm = async (): Promise<void> => {
    confirmAt = Infinity
    const current = await registry.byId(id, subject).catch(() => undefined)
    if (current !== undefined) isReplaced = current.schema !== schema
    confirmAt = clock.monotonic() + schemaLifetimeMs
  }
  return () => {
    if (clock.monotonic() >= confirmAt) void confirm()
    if (isReplaced)
      throw new SchemaError(
        `The id ${id} of subject "${subject}" now names another schema, so the registry was probably recreated. Open a new schema codec.`,
      )
  }
}
