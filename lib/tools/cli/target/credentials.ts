/** Converts client properties to everything that a client needs besides the addresses of the brokers. */
import type { ClientDeps } from '../../../client/deps.ts'
import { clientDepsOf } from '../../common/client-config.ts'
import type { ClientProperties } from '../../common/client-properties.ts'
import { withPemStores } from '../../common/tls-properties.ts'

/** `place` names the file or profile in error messages. `registry` replaces `schema.registry.url`. Throws Failure. */
export async function credentialsOf(
  properties: ClientProperties,
  place: string,
  registry = properties['schema.registry.url'],
): Promise<ClientDeps> {
  const usesTls = /ssl$/i.test(properties['security.protocol'] ?? '')
  const deps = clientDepsOf(usesTls ? await withPemStores(properties) : properties, place)
  return { ...deps, registry: await registryOf(properties, registry) }
}

/** The settings are checked at their first use, so that they cannot fail a command that needs no schemas. */
export async function registryOf(
  properties: ClientProperties,
  urls: string | undefined,
): Promise<ClientDeps['registry']> {
  if (!urls) return undefined
  const { registryTransportOf } = await import('../../common/registry-properties.ts')
  return (timeoutMs) => registryTransportOf(urls, properties, timeoutMs)
}
