/**
 * Runs a cluster of real processes. Each node is started with `samsa node start --config FILE`, listens on free ports,
 * and keeps its data in a temporary folder.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { patientDetectors } from './failure-detectors.ts'
import { keepingRecords } from './retention.ts'
import { nodeFlags } from '../../lib/node/start/process/garbage-collection.ts'
import { systemRandom } from '../../lib/common/system-deps.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { createTopics } from '../../lib/protocol/schemas/19-create-topics.ts'
import { type Child, type Ending, startChild, withoutSignals } from './children.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { escapeProperty } from '../../lib/config/parse.ts'
import { program, removeFolder, temporaryFolder } from './node-process.ts'
import { until, within } from './waiting.ts'
import { Wire } from './wire.ts'
import { holdPorts, portsOf } from '../../lib/tools/local-cluster/port-reservations.ts'

export interface ClusterOptions {
  /** Roles of nodes 1, 2, …. The default is three combined nodes. The controllers are the initial voters. */
  readonly roles?: readonly string[]
  /** The timeouts of the failure detectors. The default is `patientDetectors`. */
  readonly detectors?: Readonly<Record<string, string>>
  /** Additional configs for every node. */
  readonly set?: Readonly<Record<string, string>>
  /** Returns additional configs for one node. */
  readonly setOf?: (id: number) => Readonly<Record<string, string>>
  /** Returns an additional client listener for one node, as NAME://host:port. */
  readonly listenerOf?: (id: number) => string
  /** Arguments to Node.js itself, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[]
  /** The executable of Node.js. */
  readonly runtime?: string
  /** An alternative executable that accepts the same arguments. */
  readonly program?: string
}

/** The result of creating a topic: its id, or an error code and message. */
export type Creation = { readonly topicId: string } | { readonly code: number; readonly message: string }

/** A node of the cluster, which may be running or stopped. */
export class ClusterNode {
  readonly id: number
  readonly roles: string
  readonly port: number
  readonly peerPort: number
  readonly folder: string
  readonly clientListeners: readonly string[]
  readonly #config: string
  readonly #runtime: string
  readonly #nodeArgs: readonly string[]
  readonly #program: string
  #voters: string | undefined
  #child: Child | undefined
  #wire: Wire | undefined

  constructor(
    id: number,
    roles: string,
    ports: { readonly port: number; readonly peerPort: number },
    folder: string,
    options: ClusterOptions,
  ) {
    this.id = id
    this.roles = roles
    this.port = ports.port
    this.peerPort = ports.peerPort
    this.folder = folder
    const listeners = [`PLAINTEXT://127.0.0.1:${this.port}`, ...(options.listenerOf ? [options.listenerOf(id)] : [])]
    this.clientListeners = roles.includes('broker') ? listeners : []
    this.#runtime = options.runtime ?? process.execPath
    this.#nodeArgs = options.nodeArgs ?? []
    this.#program = options.program ?? program
    this.#config = join(folder, `node-${id}.properties`)
  }

  get dataDir(): string {
    return join(this.folder, `data-${this.id}`)
  }

  get running(): boolean {
    return this.#child !== undefined && this.#child.ending() === undefined
  }

  /** The id of the current or most recent process. Undefined before the first start. */
  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** The output of the current or most recent process. */
  get log(): string {
    return this.#child === undefined ? '' : this.#child.stdout() + this.#child.stderr()
  }

  /** Whether the node's latest logged role change has left it without a leader of the metadata quorum. */
  get hasLostQuorumLeader(): boolean {
    const roleChanges = this.log.split('\n').filter((line) => line.includes('leader of the metadata quorum'))
    return /"msg":"(resigned|lost|no longer) /.test(roleChanges.at(-1) ?? '')
  }

  async configure(lines: Readonly<Record<string, string>>, voters: string | undefined): Promise<void> {
    this.#voters = voters
    await writeFile(
      this.#config,
      Object.entries(lines)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    )
  }

  /** Starts the process, without waiting until it is ready. */
  async begin(): Promise<void> {
    const voters = this.#voters === undefined ? [] : ['--initial-voters', this.#voters]
    this.#voters = undefined
    const args = [...nodeFlags, ...this.#nodeArgs, this.#program, 'node', 'start', '--config', this.#config, ...voters]
    this.#child = await startChild(this.#runtime, args, { env: { ...process.env, NO_COLOR: '1' } })
  }

  async ready(limitMs?: number): Promise<void> {
    await until(
      `node ${this.id} is ready`,
      () => {
        if (!this.running) throw new Error(`node ${this.id} ended:\n${this.log}`)
        return this.log.includes('node is ready')
      },
      limitMs,
    )
  }

  /** Starts or restarts the node, and waits until it is ready. */
  async start(): Promise<void> {
    await this.begin()
    await this.ready()
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.process.kill(signal)
  }

  /** Sends SIGKILL, and resolves when the process has exited. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#gone()
  }

  /** Sends SIGTERM, and resolves with the exit status. */
  async stop(limitMs?: number): Promise<Ending> {
    this.signal('SIGTERM')
    return this.#gone(limitMs)
  }

  async #gone(limitMs?: number): Promise<Ending> {
    this.#wire?.close()
    this.#wire = undefined
    return this.#child === undefined
      ? { code: 0, signal: null }
      : within(`node ${this.id} ends\n${this.log}`, this.#child.ended, limitMs)
  }

  /** Deletes the node's data directory. */
  async wipe(): Promise<void> {
    await rm(this.dataDir, { recursive: true, force: true })
  }

  /** Returns a cached connection to the node, and reconnects if it has closed. Throws if the connection fails. */
  async wire(): Promise<Wire> {
    if (this.#wire === undefined || this.#wire.socket.destroyed) this.#wire = await Wire.open(this.port)
    return this.#wire
  }

  /** Creates a topic through this node. Throws if the connection closes before the response arrives. */
  async create(name: string, timeoutMs = 60_000, replicationFactor = 1, partitions = 1): Promise<Creation> {
    const wire = await this.wire()
    const topics = [{ name, numPartitions: partitions, replicationFactor, assignments: [], configs: [] }]
    const [topic] = (await wire.request(createTopics, 7, { topics, timeoutMs, validateOnly: false })).topics
    if (topic === undefined) throw new Error('CreateTopics answered for no topic')
    return topic.errorCode === 0
      ? { topicId: topic.topicId }
      : { code: topic.errorCode, message: topic.errorMessage ?? '' }
  }

  /** Returns this node's Metadata response for all topics. */
  async metadata() {
    return (await this.wire()).request(metadata, 12, { topics: null })
  }

  /** Ids of the topics that this node knows, by name. */
  async topics(): Promise<ReadonlyMap<string, string>> {
    const { topics } = await this.metadata()
    return new Map(topics.map(({ name, topicId }) => [name ?? '', topicId]))
  }
}

/** The nodes of one cluster. */
export class ClusterProcesses {
  readonly nodes: readonly ClusterNode[]
  readonly clusterId = systemRandom.uuid()
  readonly folder: string
  readonly #heldPorts: Promise<() => void>
  readonly #set: (id: number) => Readonly<Record<string, string>>

  constructor(folder: string, nodes: readonly ClusterNode[], set: (id: number) => Readonly<Record<string, string>>) {
    this.folder = folder
    this.nodes = nodes
    this.#set = set
    this.#heldPorts = holdPorts(portsOf(nodes))
  }

  node(id: number): ClusterNode {
    const node = this.nodes.find((one) => one.id === id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  /** Writes the config files. Nodes that are not initial voters join the existing cluster. */
  async configure(): Promise<void> {
    const controllers = this.nodes.filter(({ roles }) => roles.includes('controller'))
    const bootstrap = controllers.map(({ peerPort }) => `127.0.0.1:${peerPort}`).join(',')
    const voters = controllers.map(({ id, peerPort }) => `${id}@127.0.0.1:${peerPort}:${systemRandom.uuid()}`).join(',')
    for (const node of this.nodes) {
      await node.configure(
        {
          'node.id': String(node.id),
          'process.roles': node.roles,
          listeners: [...node.clientListeners, `CONTROLLER://127.0.0.1:${node.peerPort}`].join(','),
          'controller.listener.names': 'CONTROLLER',
          'controller.quorum.bootstrap.servers': bootstrap,
          'controller.quorum.auto.join.enable': 'true',
          'cluster.id': this.clusterId,
          'log.dirs': escapeProperty(node.dataDir),
          ...this.#set(node.id),
        },
        controllers.includes(node) ? voters : undefined,
      )
    }
  }

  /** The running node that has logged becoming the active controller with the highest epoch. */
  get controller(): ClusterNode {
    const epochs = this.nodes
      .filter(({ running }) => running)
      .map((node) => ({ node, epoch: lastActiveEpoch(node.log) }))
    const [newest] = epochs.sort((a, b) => b.epoch - a.epoch)
    if (newest === undefined || newest.epoch < 0) throw new Error('nobody has been active')
    return newest.node
  }

  /** Kills all nodes and removes the folder. */
  async end(): Promise<void> {
    if (!withoutSignals) for (const node of this.nodes) node.signal('SIGCONT')
    await Promise.all(this.nodes.map((node) => node.kill()))
    await this.#heldPorts.then((release) => release())
    await removeFolder(this.folder)
  }
}

function lastActiveEpoch(log: string): number {
  const found = [...log.matchAll(/"epoch":(\d+),[^\n]*this node is the active controller/g)].at(-1)
  return found === undefined ? -1 : Number(found[1])
}

/** Starts a cluster and waits until every node is ready. */
export async function startCluster(options: ClusterOptions = {}): Promise<ClusterProcesses> {
  const {
    roles = ['broker,controller', 'broker,controller', 'broker,controller'],
    detectors = patientDetectors,
    set = {},
    setOf = () => ({}),
  } = options
  const folder = await temporaryFolder()
  const nodes: ClusterNode[] = []
  for (const [i, role] of roles.entries())
    nodes.push(new ClusterNode(i + 1, role, { port: await freePort(), peerPort: await freePort() }, folder, options))
  const cluster = new ClusterProcesses(folder, nodes, (id) => keepingRecords({ ...detectors, ...set, ...setOf(id) }))
  await cluster.configure()
  await Promise.all(nodes.map((node) => node.begin()))
  try {
    await Promise.all(nodes.map((node) => node.ready()))
  } catch (error) {
    // The other nodes would keep the test process alive until its timeout.
    await cluster.end()
    throw error
  }
  return cluster
}
