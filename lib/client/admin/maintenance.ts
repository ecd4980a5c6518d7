/** Maintenance mode, which only Samsa supports. All functions throw ResponseError and ClientError. */
import type { Millis, NodeId } from '../../common/ids.ts'
import { maintenanceConfig, maintenanceNodes } from '../../common/maintenance.ts'
import type { Cluster } from '../cluster.ts'
import { alterListConfig, type ConfigResource, describeConfigs } from './configs.ts'

const wholeCluster: ConfigResource = { type: 'broker', name: '' }

/** Returns the nodes that are in maintenance mode, or none if a broker of an earlier release responds. */
export async function describeMaintenance(cluster: Cluster, timeoutMs: Millis): Promise<readonly NodeId[]> {
  const [config] = await describeConfigs(cluster, wholeCluster, timeoutMs, [maintenanceConfig])
  return maintenanceNodes(config?.value)
}

/** Enables or disables maintenance mode for a node. This function is idempotent. */
export function setMaintenance(
  cluster: Cluster,
  id: NodeId,
  action: 'enable' | 'disable',
  timeoutMs: Millis,
  validateOnly = false,
): Promise<void> {
  const operation = action === 'enable' ? 'append' : 'subtract'
  const change = { name: maintenanceConfig, operation, member: String(id) } as const
  return alterListConfig(cluster, wholeCluster, change, timeoutMs, validateOnly)
}
