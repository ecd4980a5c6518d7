/** The environment variables with which a program connects to a local cluster. */
import { clientConfigPath } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { advertisedAddresses, configsOf } from '../../local-cluster/node-config.ts'
import { adminUser, appUser, authorityPath } from '../../local-cluster/security-files.ts'

/** Environment variables for the bootstrap address that clients and frameworks read. */
export const addressVariables = [
  'KAFKA_BROKERS',
  'KAFKA_BOOTSTRAP_SERVERS',
  'SPRING_KAFKA_BOOTSTRAP_SERVERS',
  'SAMSA_BOOTSTRAP',
]

/** Returns the variables of a cluster. `more` lists additional variables to set to the bootstrap address. */
export async function clusterVariables(state: ClusterState, more: readonly string[] = []): Promise<NodeJS.ProcessEnv> {
  const urls = state.nodes.flatMap((node) => configsOf(state, node).get('samsa.http.listener') || [])
  const advertised = advertisedAddresses(state)
  return {
    ...Object.fromEntries([...addressVariables, ...more].map((name) => [name, state.bootstrap])),
    SAMSA_DIR: state.dir,
    ...(process.env['SAMSA_PROFILE'] === undefined ? {} : { SAMSA_PROFILE: '' }),
    ...(urls.length === 0 ? {} : { SCHEMA_REGISTRY_URL: urls[0], SCHEMA_REGISTRY_URLS: urls.join() }),
    ...(advertised && {
      SAMSA_ADVERTISED_BOOTSTRAP: advertised.bootstrap,
      SAMSA_ADVERTISED_REGISTRY_URL: advertised.schemaRegistryUrl,
    }),
    ...(state.secure === true ? await securityVariables(state.dir) : {}),
  }
}

async function securityVariables(dir: string): Promise<NodeJS.ProcessEnv> {
  const { passwordOf } = await import('../user/settings.ts')
  return {
    KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_SASL_MECHANISM: 'SCRAM-SHA-512',
    KAFKA_SASL_USERNAME: appUser,
    KAFKA_SASL_PASSWORD: await passwordOf(dir, appUser),
    KAFKA_SSL_CA_LOCATION: authorityPath(dir),
    KAFKA_CLIENT_PROPERTIES: clientConfigPath(dir, appUser),
    SAMSA_COMMAND_CONFIG: clientConfigPath(dir, adminUser),
  }
}
