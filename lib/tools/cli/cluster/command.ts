/** Registers `samsa cluster` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'

export function addCluster(program: CliCommand): void {
  const cluster = program.command('cluster').description('describe a cluster, and unregister brokers')
  const load = () => import('./cluster.ts')
  cluster
    .command('describe')
    .description('show brokers, controllers and the state of partitions')
    .clientOptions()
    .examples('samsa cluster describe --bootstrap 127.0.0.1:9092')
    .handler(async () => (await load()).clusterDescribe)
  cluster
    .command('unregister')
    .description('unregister a broker that has been removed permanently')
    .argument('<broker>', 'id of the broker', integer(0))
    .dryRunOption()
    .clientOptions()
    .examples('samsa cluster unregister 4')
    .handler(async () => (await load()).clusterUnregister)
}
