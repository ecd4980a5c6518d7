/** Runs the three nodes of Samsa or Kafka on the hosts, with their default timeouts. */
import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../../lib/client/cluster.ts'
import type { NodeId } from '../../../lib/common/ids.ts'
import { type Child, runChild, startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { classPath } from '../apache-kafka.ts'
import { hostOf, type Hosts, ids } from './hosts.ts'
import { Volume } from './volumes.ts'

export const bootstrap = ids.map((id) => `${hostOf(id)}:9092`).join(',')

/** Creates a client that bootstraps from these nodes. */
export function clientOf(...nodes: readonly NodeId[]): Cluster {
  const addresses = nodes.map((id) => ({ host: hostOf(id), port: 9092 }))
  return new Cluster({ bootstrap: addresses, clientId: 'benchmark', requestTimeoutMs: 60_000 }, clientDeps())
}

/** Starts Kafka from the jars in `kafkaLibs`, or else the Samsa of `program`. All nodes are brokers. */
export async function startNodes(
  hosts: Hosts,
  { program, kafkaLibs, voters = ids }: { program: string; kafkaLibs?: string; voters?: readonly NodeId[] },
) {
  const folder = await temporaryFolder()
  const children = new Map<NodeId, Child>()
  const volumes = new Map(ids.map((id) => [id, new Volume(join(folder, `volume-${id}`))]))
  const fileOf = (id: NodeId) => join(folder, `${id}.properties`)
  const bootFileOf = (id: NodeId) => join(folder, `${id}.boot`)
  const boot = (id: NodeId) => writeFile(bootFileOf(id), `${randomUUID()}\n`)
  const java = ['-Xmx1g', ...classPath(kafkaLibs ?? '')]
  const start = async (id: NodeId): Promise<void> => {
    const command =
      kafkaLibs === undefined
        ? [process.execPath, resolve(program), 'node', 'start', '--config', fileOf(id)]
        : ['java', ...java, 'kafka.Kafka', fileOf(id)]
    // Each command on a host has its own mount namespace.
    const withBootId = ['sh', '-c', 'mount -n --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', bootFileOf(id)]
    children.set(id, await startChild('ip', hosts.on(id, ...withBootId, ...command)))
  }
  for (const id of ids) {
    await boot(id)
    const isVoter = voters.includes(id)
    const lines = [
      `node.id=${id}`,
      `process.roles=${isVoter ? 'broker,controller' : 'broker'}`,
      `listeners=PLAINTEXT://${hostOf(id)}:9092${isVoter || kafkaLibs === undefined ? `,CONTROLLER://${hostOf(id)}:9093` : ''}`,
      'controller.listener.names=CONTROLLER',
      `controller.quorum.voters=${voters.map((voter) => `${voter}@${hostOf(voter)}:9093`).join(',')}`,
      `log.dirs=${join(folder, `volume-${id}`, 'data')}`,
      'min.insync.replicas=2',
      ...(kafkaLibs === undefined ? ['chaos.enabled=true'] : []),
    ]
    await writeFile(fileOf(id), lines.join('\n'))
    const format = [
      'kafka.tools.StorageTool',
      'format',
      '--cluster-id',
      'c2Ftc2EtYmVuY2htYXJrcw',
      '--config',
      fileOf(id),
    ]
    if (kafkaLibs !== undefined) await runChild('java', ['-XX:TieredStopAtLevel=1', ...java, ...format])
  }
  await Promise.all(ids.map(start))
  return {
    start,
    /** Gives the host a new boot id for the next start. Its disk loses nothing. */
    boot,
    async kill(id: NodeId): Promise<void> {
      children.get(id)?.process.kill('SIGKILL')
      await children.get(id)?.ended
    },
    volumes,
    signal: (id: NodeId, signal: NodeJS.Signals) => void children.get(id)?.process.kill(signal),
    logOf: (id: NodeId) => `${children.get(id)?.stdout()}${children.get(id)?.stderr()}`,
    async end(): Promise<void> {
      for (const volume of volumes.values()) volume.thaw()
      for (const child of children.values()) child.process.kill('SIGKILL')
      await Promise.all([...children.values()].map(({ ended }) => ended))
      for (const volume of volumes.values()) volume.unmount()
      await removeFolder(folder)
    },
  }
}

export type Nodes = Awaited<ReturnType<typeof startNodes>>
