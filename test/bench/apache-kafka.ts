/** Downloads Apache Kafka with Maven, and runs a cluster of combined KRaft nodes on the loopback interface. */
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { escapeProperty } from '../../lib/config/parse.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { type Child, runChild, startChild } from '../support/children.ts'
import { installJars } from '../support/maven.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'
import type { Cluster } from './clusters.ts'
import { connectTo } from './target.ts'
import type { TlsListeners } from './tls-listeners.ts'

export const kafkaVersion = '4.4.0'
const clusterId = 'c2Ftc2EtYmVuY2htYXJrcw'

/** The heap size and garbage collector options that Kafka's start scripts use. */
const brokerOptions = [
  '-Xms1g',
  '-Xmx1g',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
]

/** Returns the Maven coordinates of Kafka's modules, with a logger. */
export const kafkaArtifacts = (modules: readonly string[], version = kafkaVersion): readonly string[] => [
  ...modules.map((module) => `org.apache.kafka:${module}:${version}`),
  ...['core', 'slf4j-impl'].map((module) => `org.apache.logging.log4j:log4j-${module}:2.25.3`),
]

/** Returns the folder of Kafka's jars, which are downloaded once. Returns undefined if Java or Maven is missing. */
export function installKafka(artifacts?: readonly string[], version = kafkaVersion): Promise<string | undefined> {
  return installJars(
    ['kafka', version, ...(artifacts ?? [])].join('-'),
    kafkaArtifacts(artifacts ?? ['kafka_2.13'], version),
  )
}

/** Returns the arguments that put all jars of a folder on Java's class path. */
export const classPath = (libs: string): readonly string[] => ['-cp', join(resolve(libs), '*')]

type Configs = Readonly<Record<string, string>>

interface KafkaNode {
  readonly id: number
  readonly address: string
  readonly controllerAddress: string
  readonly configFile: string
}

function configOf(node: KafkaNode, nodes: readonly KafkaNode[], set: Configs, tls?: TlsListeners): string {
  const listeners = [`PLAINTEXT://${node.address}`, `CONTROLLER://${node.controllerAddress}`]
  if (tls !== undefined) listeners.push(tls.listenerOf(node.id))
  return Object.entries({
    'node.id': node.id,
    'process.roles': 'broker,controller',
    listeners: listeners.join(','),
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': nodes.map(({ id, controllerAddress }) => `${id}@${controllerAddress}`).join(','),
    'log.dirs': escapeProperty(`${node.configFile}.data`),
    'offsets.topic.replication.factor': Math.min(3, nodes.length),
    'transaction.state.log.replication.factor': Math.min(3, nodes.length),
    'transaction.state.log.min.isr': Math.min(2, nodes.length),
    // By default, the files of a deleted topic would be removed a minute later, during another measurement.
    'log.segment.delete.delay.ms': 250,
    ...tls?.nodeConfigs,
    ...set,
  })
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
}

/** Returns the number of brokers in a node's Metadata response, or 0 if the node does not respond yet. */
async function countBrokers(address: string): Promise<number> {
  const wire = await connectTo(address).catch(() => undefined)
  if (wire === undefined) return 0
  const response = await wire.request(metadata, 12, { topics: [] }).catch(() => undefined)
  wire.close()
  return response?.brokers.length ?? 0
}

/** Starts a new cluster from the jars in `libs`, and waits until every node knows all brokers. */
export async function startKafka(libs: string, count: number, set: Configs = {}, tls?: TlsListeners): Promise<Cluster> {
  const folder = await temporaryFolder()
  const nodes: KafkaNode[] = []
  for (let id = 1; id <= count; id++) {
    const [address, controllerAddress] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
    nodes.push({ id, address, controllerAddress, configFile: join(folder, `node-${id}.properties`) })
  }
  const children = new Map<number, Child>()
  const format = async (node: KafkaNode): Promise<void> => {
    await writeFile(node.configFile, configOf(node, nodes, set, tls))
    const args = ['kafka.tools.StorageTool', 'format', '--cluster-id', clusterId, '--config', node.configFile]
    const { code, stdout, stderr } = await runChild('java', ['-XX:TieredStopAtLevel=1', ...classPath(libs), ...args])
    if (code !== 0) throw new Error(`Kafka could not format the storage of node ${node.id}:\n${stdout}${stderr}`)
  }
  const start = async (id: number): Promise<void> => {
    const node = nodes[id - 1]
    if (node === undefined) throw new Error(`There is no Kafka node ${id}.`)
    const child = await startChild('java', [...brokerOptions, ...classPath(libs), 'kafka.Kafka', node.configFile])
    children.set(id, child)
    const isReady = async (): Promise<boolean> => {
      if (child.ending() !== undefined) throw new Error(`Kafka node ${id} exited:\n${child.stdout()}${child.stderr()}`)
      return (await countBrokers(node.address)) === count
    }
    await until(`Kafka node ${id} is ready`, isReady, 300_000)
  }
  const kill = async (id: number): Promise<void> => {
    children.get(id)?.process.kill('SIGKILL')
    await children.get(id)?.ended
  }
  const end = async (): Promise<void> => {
    await Promise.all(nodes.map(({ id }) => kill(id)))
    await removeFolder(folder)
  }
  try {
    await Promise.all(nodes.map(format))
    await Promise.all(nodes.map(({ id }) => start(id)))
  } catch (error) {
    await end()
    throw error
  }
  return {
    name: 'Kafka',
    addresses: nodes.map(({ address }) => address),
    tls,
    dataDirs: nodes.map(({ configFile }) => `${configFile}.data`),
    get pids() {
      return [...children.values()].map(({ pid }) => pid)
    },
    kill,
    start,
    end,
  }
}
