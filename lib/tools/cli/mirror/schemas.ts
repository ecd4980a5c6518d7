/** Sets up the comparison or the copy of a mirror's schemas. */
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import { mayHaveSchemas } from '../../../client/schemas/registry-presence.ts'
import { usageFailure } from '../../common/failure.ts'
import { CarriedSchemas } from '../../common/schema-copies/carried-schemas.ts'
import { SchemaTransfer } from '../../common/schema-copies/schema-transfer.ts'
import type { Route } from '../../mirror/route.ts'
import type { MirrorFlags } from './flags.ts'

/** Throws Failure if `--copy-schemas` cannot reach the registries of both clusters. */
export async function requireRegistries({ source, target }: Route, timeoutMs: number): Promise<void> {
  for (const [side, cluster] of Object.entries({ source, target }))
    if (cluster.deps.registry === undefined && !(await cluster.retry(timeoutMs, () => cluster.anyBroker())).isSamsa)
      throw usageFailure(
        `--copy-schemas needs the schema registry of the ${side}.`,
        'Set schema.registry.url in its client config.',
      )
}

/** Creates the transfer, which sends no request until a record has a schema id. */
export function schemaTransfer(
  route: Route,
  flags: MirrorFlags,
  timeoutMs: number,
  say: (text: string) => void,
): SchemaTransfer {
  let schemas: CarriedSchemas | undefined
  const source = async (): Promise<CarriedSchemas> =>
    schemas !== undefined || flags.copySchemas === true || (await mayHaveSchemas(route.source))
      ? (schemas ??= new CarriedSchemas([], openRegistry(route.source, undefined, timeoutMs)))
      : new CarriedSchemas([])
  return new SchemaTransfer({
    ...route,
    source,
    mode: flags.copySchemas === true ? 'copy' : 'compare',
    advice: `Mirror the topic "_schemas" into an empty registry, or copy the topic again with --copy-schemas${flags.keepOffsets === true ? ' instead of --keep-offsets' : ''}.`,
    warn: (text) => say(`samsa: warning: ${text}`),
    timeoutMs,
  })
}
