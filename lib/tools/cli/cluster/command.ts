/** Registers `samsa cluster` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'
import {
  declareDecommission,
  declareDisableMaintenance,
  declareEnableMaintenance,
  declareRebalance,
  declareSafeToStop,
} from './flags.ts'

export function addCluster(program: CliCommand): void {
  const cluster = program
    .command('cluster')
    .description('describe and rebalance a cluster, and maintain and remove nodes')
  const load = () => import('./cluster.ts')
  cluster
    .command('describe')
    .description('show brokers, controllers and the state of partitions')
    .clientOptions()
    .examples('samsa cluster describe --bootstrap 127.0.0.1:9092')
    .handler(async () => (await load()).clusterDescribe)
  declareSafeToStop(cluster).handler(async () => (await import('./safe-to-stop.ts')).clusterSafeToStop)
  const maintenance = cluster
    .command('maintenance')
    .description('prepare a node for a restart, and return it to service')
  declareEnableMaintenance(maintenance).handler(async () => (await import('./maintenance.ts')).enableMaintenance)
  declareDisableMaintenance(maintenance).handler(async () => (await import('./maintenance.ts')).disableMaintenance)
  declareRebalance(cluster).handler(async () => (await import('./rebalance.ts')).clusterRebalance)
  declareDecommission(cluster).handler(async () => (await import('./decommission.ts')).clusterDecommission)
  cluster
    .command('enable-share-groups')
    .description(
      'enable share groups in a cluster that was created with an earlier release, once all nodes are upgraded',
    )
    .dryRunOption()
    .clientOptions()
    .examples('samsa cluster enable-share-groups')
    .handler(async () => (await import('./features.ts')).enableShareGroups)
  cluster
    .command('finalize-upgrade')
    .description('enable the current store format and streams groups once all nodes are upgraded')
    .dryRunOption()
    .clientOptions()
    .examples('samsa cluster finalize-upgrade')
    .handler(async () => (await import('./features.ts')).finalizeUpgrade)
  cluster
    .command('unregister')
    .description('unregister a broker that has been removed permanently')
    .argument('<broker>', 'id of the broker', integer(0))
    .dryRunOption()
    .clientOptions()
    .examples('samsa cluster unregister 4')
    .handler(async () => (await load()).clusterUnregister)
}
