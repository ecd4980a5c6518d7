/** Lays out a new local cluster, or more nodes for one, with free ports. */
import { systemRandom } from '../../../common/system-deps.ts'
import { planCluster } from '../../local-cluster/cluster-layout.ts'
import { bootstrapText, type ClusterState, type LaidOutCluster } from '../../local-cluster/cluster-state.ts'
import { folderIdentity } from '../../local-cluster/folder-identity.ts'
import { kafkaTimingSettings } from '../../local-cluster/kafka-timing.ts'
import { withRacks } from '../../local-cluster/racks.ts'
import { withPorts } from '../../local-cluster/node-ports.ts'
import { defaultPort, findFreePorts, PortSearch } from '../../local-cluster/port-search.ts'
import { say } from '../shared/output.ts'
import { advertisedName } from '../../local-cluster/advertised-listeners.ts'

const defaultNodes = 3

/** The flags of `samsa up` that describe a cluster. */
export interface ClusterFlags {
  readonly dir: string
  readonly nodes?: number
  readonly controllers?: number
  readonly port?: number
  readonly host?: string | undefined
  readonly advertise?: string | undefined
  readonly secure?: true
  readonly racks?: readonly string[] | undefined
  readonly kafkaTiming?: boolean | undefined
  readonly set?: readonly (readonly [string, string])[]
}

/** Converts `--kafka-timing` and `--set` to the KEY=VALUE strings that the cluster state stores. */
export function settingsOf({ kafkaTiming, set = [] }: Pick<ClusterFlags, 'kafkaTiming' | 'set'>): readonly string[] {
  return [...(kafkaTiming === true ? kafkaTimingSettings : []), ...set.map((entry) => entry.join('='))]
}

/** Creates the state of a new cluster in `dir`, an absolute path, without starting it. */
export async function newCluster(dir: string, flags: ClusterFlags): Promise<ClusterState> {
  return { ...(await layOut(dir, flags)), folder: await folderIdentity(dir) }
}

/** Plans a new cluster. Unlike `newCluster`, it does not require the directory to exist. */
export async function layOut(dir: string, flags: ClusterFlags): Promise<LaidOutCluster> {
  const search = new PortSearch()
  const plan = planCluster(flags.nodes ?? Math.max(defaultNodes, flags.racks?.length ?? 0), flags.controllers)
  const brokers = plan.filter(({ roles }) => roles.includes('broker')).length
  const nodes = await withPorts(dir, plan, flags.port ?? (await portsNearDefault(brokers)), search)
  return {
    version: 2,
    bootstrap: bootstrapText(nodes),
    dir,
    clusterId: systemRandom.uuid(),
    settings: settingsOf(flags),
    host: flags.host,
    advertise: advertisedName(flags.advertise),
    ...(flags.secure === true ? { secure: true } : {}),
    nodes: withRacks(nodes, flags.racks),
  }
}

/** Returns the first of `count` consecutive client ports: Kafka's default port, or the next free range. */
async function portsNearDefault(count: number): Promise<number> {
  const first = (await findFreePorts(defaultPort, count)) ?? defaultPort
  if (first !== defaultPort)
    say(`Port ${defaultPort} or one of the following ports is in use, so the cluster uses port ${first} (see --port).`)
  return first
}
