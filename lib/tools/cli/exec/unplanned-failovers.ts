/** Explains a failed suite whose cluster has replaced a node that was only slow. */
import { existsSync } from 'node:fs'
import { nodeNames } from '../../../common/enumeration.ts'
import { eachLine, historiesPath } from '../../local-chaos/history-file.ts'
import { logPath, olderLogPath } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'

/** The controller's log lines about a broker that has lost its leaderships although it was connected. */
const failover = /"reason":"sessionTimeout".*"broker fenced"|"moved leaderships away from a slow broker"/

/** Returns a note if the logs show such a failover, and no command has injected a fault. */
export async function unplannedFailoverNote({ dir, nodes }: ClusterState): Promise<string | undefined> {
  if (nodes.length === 1 || existsSync(historiesPath(dir))) return undefined
  const ids = new Set<number>()
  const paths = nodes.flatMap(({ id }) => [olderLogPath(dir, id), logPath(dir, id)])
  for (const path of paths.filter((candidate) => existsSync(candidate)))
    await eachLine(path, (line) => {
      if (failover.test(line)) ids.add(Number(/"brokerId":(\d+)/.exec(line)?.[1]))
    })
  if (ids.size === 0) return undefined
  const slow = nodeNames([...ids].sort((a, b) => a - b))
  return `samsa: the cluster failed over because ${slow} responded too slowly, although "samsa chaos" injected no fault.\n  If the machine is busy, add --kafka-timing, which tolerates longer pauses.`
}
