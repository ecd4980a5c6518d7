/**
 * A follower node of the replication benchmark. The arguments are the cluster id, the node id, the leader's address and
 * the number of partitions. Prints its CPU time whenever it reads "cpu" from stdin.
 */
import { startBenchNode } from './null-replicas.ts'

const [clusterId = '', nodeId = '', address = '', partitions = ''] = process.argv.slice(2)
await startBenchNode(Number(nodeId), clusterId, Number(partitions), 0, address)
process.stdin.on('data', () => {
  const { user, system } = process.cpuUsage()
  process.stdout.write(`${user + system}\n`)
})
process.stdin.on('end', () => process.exit(0))
