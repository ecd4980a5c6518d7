/** Explains a failed suite whose cluster has replaced a node that was only slow. */
import { existsSync } from 'node:fs'
import { nodeNames } from '../../../common/enumeration.ts'
import { parseDocument } from '../../chaos/core/application/json-fields.ts'
import { eachLine } from '../../local-chaos/history-file.ts'
import { firstFaultTime } from '../../local-chaos/local-nodes.ts'
import { logPath, olderLogPath } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'

/** The controller's reasons for taking the leaderships from a broker that is still connected. */
const slownessReasons: readonly unknown[] = ['sessionTimeout', 'slowLeader']

/** Returns a note if the logs show such a failover before the first injected fault. */
export async function unplannedFailoverNote({ dir, nodes }: ClusterState): Promise<string | undefined> {
  if (nodes.length === 1) return undefined
  const firstFault = await firstFaultTime(dir)
  const ids = new Set<number>()
  const paths = nodes.flatMap(({ id }) => [olderLogPath(dir, id), logPath(dir, id)])
  for (const path of paths.filter((candidate) => existsSync(candidate)))
    await eachLine(path, (line) => {
      const { time, brokerId, reason } = (parseDocument(line) ?? {}) as Readonly<Record<string, unknown>>
      if (slownessReasons.includes(reason) && Date.parse(String(time)) < firstFault) ids.add(Number(brokerId))
    })
  if (ids.size === 0) return undefined
  const slow = nodeNames([...ids].sort((a, b) => a - b))
  return `samsa: the cluster failed over because ${slow} responded too slowly, although "samsa chaos" had injected no fault.\n  If the machine is busy, add --kafka-timing, which tolerates longer pauses.`
}
