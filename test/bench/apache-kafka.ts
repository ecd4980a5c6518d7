/** Downloads Apache Kafka with Maven, and runs a cluster of combined KRaft nodes on the loopback interface. */
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { escapeProperty } from '../../lib/config/parse.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { type Child, runChild, startChild } from '../support/children.ts'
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

const dependency = (artifact: string, version: string): string =>
  `<dependency><groupId>org.apache.kafka</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`

const pom = (artifacts: readonly string[], version: string): string => `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>samsa</groupId><artifactId>benchmark</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    ${artifacts.map((artifact) => dependency(artifact, version)).join('')}
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-core</artifactId><version>2.25.3</version></dependency>
    <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.3</version></dependency>
  </dependencies>
</project>
`

const isInstalled = (program: string): Promise<boolean> =>
  runChild(program, ['-version']).then(
    ({ code }) => code === 0,
    () => false,
  )

/** Returns the folder of Kafka's jars, which are downloaded once. Returns undefined if Java or Maven is missing. */
export async function installKafka(artifacts?: readonly string[], version = kafkaVersion): Promise<string | undefined> {
  const folder = resolve('node_modules/.cache', ['kafka', version, ...(artifacts ?? [])].join('-'))
  const libs = join(folder, 'libs')
  const marker = join(folder, 'complete')
  if (!(await isInstalled('java'))) return undefined
  if (existsSync(marker)) return libs
  if (!(await isInstalled('mvn'))) return undefined
  console.error(`Downloading Apache Kafka ${version} with Maven into ${libs}.`)
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'pom.xml'), pom(artifacts ?? ['kafka_2.13'], version))
  const args = ['--quiet', '--batch-mode', 'dependency:copy-dependencies', `-DoutputDirectory=${libs}`]
  const { code, stdout, stderr } = await runChild('mvn', args, { cwd: folder })
  if (code !== 0) throw new Error(`Maven could not download Kafka:\n${stdout}${stderr}`)
  await writeFile(marker, '')
  return libs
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
