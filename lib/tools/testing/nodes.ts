/** The nodes of a test cluster, which run in this process and keep their data in memory. */
import { type Address, formatAddress } from '../../common/address.ts'
import type { Fault } from '../../common/faults.ts'
import type { Millis, NodeId, Timestamp, TopicId } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import { usageFailure } from '../common/failure.ts'
import { planCluster } from '../local-cluster/cluster-layout.ts'
import { withPorts } from '../local-cluster/node-ports.ts'
import {
  type AdvertisedAddresses,
  advertisedAddresses,
  configsOf,
  peerAddress,
  peerListener,
  type PlannedCluster,
  rejectReservedKeys,
  testSettings,
} from '../local-cluster/node-config.ts'
import { holdPorts } from '../local-cluster/port-reservations.ts'
import { nodesByRack, withRacks } from '../local-cluster/racks.ts'
import { PortSearch } from '../local-cluster/port-search.ts'
import { type BrokerConfig, explicit, resolveConfig } from '../../config/resolve.ts'
import { separateStore } from '../../node/start/disk/copied-data.ts'
import type { LogLevel } from '../../common/log-levels.ts'
import { createLogger, silentLogger } from '../../node/start/process/logger.ts'
import { systemClock, systemRandom } from '../../common/system-deps.ts'
import { delay } from '../../io/delay.ts'
import { replayed } from '../../node/membership/quorum-wait.ts'
import { startNode } from '../../node/start/start.ts'
import { StartError } from '../../common/start-error.ts'
import type { RunningNode } from '../../node/start/types.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import { ForcedErrors } from './forced-errors.ts'
import { GroupSessions } from './group-sessions.ts'
import { Pause, withPauses } from './pause.ts'
import { SkippedTime, TestAgingClock } from './time.ts'
import { checkAddresses, withAdvertisedPorts } from '../local-cluster/advertised-listeners.ts'
import { type TimeSpan, withPeriod } from '../../common/data-age.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'

/** Maximum number of start attempts, in case another process takes a port before the node binds it. */
const maxStarts = 5

/** A placeholder for the data directory. Nothing is written there. */
const directory = 'memory'

/** The faults that simulate a hung node. To its peers, a hung node looks the same as an isolated node. */
const hanging: Fault = { kind: 'cut', peers: 'all', direction: 'both' }

/** Broker configs by name. */
export type Settings = Readonly<Record<string, string | number | boolean>>

/** The first client port, the addresses for clients in containers, and the racks. */
type Layout = Pick<PlannedCluster, 'advertise' | 'host'> & {
  readonly port?: number
  readonly racks?: readonly string[] | undefined
}

/** A snapshot of a test cluster's disks, settings and skipped time. */
export class SavedNodes {
  readonly settings: readonly string[]
  readonly disks: ReadonlyMap<NodeId, MemoryDisk>
  readonly skipped: SkippedTime
  readonly periods: readonly TimeSpan[]
  readonly savedAt: Timestamp = systemClock.now()
  readonly racks: readonly string[] | undefined

  constructor(
    { settings, nodes }: PlannedCluster,
    disks: ReadonlyMap<NodeId, MemoryDisk>,
    skipped: SkippedTime,
    periods: readonly TimeSpan[],
  ) {
    this.settings = settings
    this.racks = nodes[0]?.rack === undefined ? undefined : [...nodesByRack(nodes).keys()]
    this.disks = disks
    this.skipped = skipped
    this.periods = periods
  }

  get nodes(): number {
    return this.disks.size
  }
}

/** Starts, kills and restarts nodes. A restarted node keeps its data. */
export class TestNodes {
  readonly #plan: PlannedCluster
  readonly #saved: SavedNodes | undefined
  readonly #disks = new Map<NodeId, MemoryDisk>()
  readonly #registryUrls = new Map<NodeId, string>()
  readonly #configs = new Map<NodeId, BrokerConfig>()
  readonly #running = new Map<NodeId, RunningNode>()
  #skipped = new SkippedTime()
  #savedPeriods: readonly TimeSpan[] = []
  #releasePorts: (() => void) | undefined
  readonly #paused = new Map<NodeId, Pause>()
  readonly #agingClocks = new Map<NodeId, TestAgingClock>()
  /** The role by which each active fault has selected its node, keyed by the fault's repair and the node id. */
  readonly faultRoles = new Map<string, string | undefined>()
  #ended = new AbortController()
  /** The fatal errors of the nodes, oldest first. */
  readonly failures: { readonly node: NodeId; readonly error: Error }[] = []
  readonly errors = new ForcedErrors((topic) => this.#topicId(topic))
  readonly #sessions = new GroupSessions(() => systemClock.monotonic() + this.#skipped.totalMs)

  private constructor(plan: PlannedCluster, saved: SavedNodes | undefined) {
    this.#plan = plan
    this.#saved = saved
  }

  /** Starts a new cluster, or a copy of a saved one. */
  static async create(
    count: number,
    set: Settings,
    saved?: SavedNodes,
    { port = 0, racks = saved?.racks, ...names }: Layout = {},
  ): Promise<TestNodes> {
    if (!Number.isInteger(count) || count < 1)
      throw usageFailure(`nodes is ${count}, but must be a whole number of at least 1.`)
    if (!Number.isInteger(port) || port < 0 || port > 65_535)
      throw usageFailure(`port is ${port}, but must be a whole number up to 65535.`)
    const own = Object.entries(set).map(([key, value]) => [key, String(value)] as const)
    rejectReservedKeys(own)
    // WebAssembly compiles in the background meanwhile. The broker reports an error when it starts.
    loadCodecs().catch(() => undefined)
    await checkAddresses(names)
    const settings = [...(saved?.settings ?? testSettings.map(asText)), ...own.map(asText)]
    for (let start = 1; ; start++) {
      const search = new PortSearch()
      const planned = withRacks(await withPorts(directory, planCluster(count, undefined), port, search), racks)
      const plan = { clusterId: systemRandom.uuid(), nodes: planned, settings, ...names }
      const ids = planned.map(({ id }) => id)
      const nodes = new TestNodes(await withAdvertisedPorts(plan, ids, port === 0 ? 'any' : 'usual', search), saved)
      for (const { id, host } of planned)
        nodes.#registryUrls.set(id, `http://${formatAddress({ host, port: await search.takeNear(0) })}`)
      nodes.#releasePorts = await holdPorts(search.taken)
      try {
        await nodes.#startAfresh()
        return nodes
      } catch (error) {
        nodes.#releasePorts()
        if (start === maxStarts || !isPortTaken(error)) throw error
      }
    }
  }

  get ids(): readonly NodeId[] {
    return this.#plan.nodes.map(({ id }) => id)
  }

  get brokers(): readonly (Address & { readonly id: NodeId })[] {
    return this.#plan.nodes.map(({ id, host, port }) => ({ id, host, port: port ?? 0 }))
  }

  get addresses(): readonly string[] {
    return this.brokers.map(formatAddress)
  }

  get registryUrls(): readonly string[] {
    return this.ids.map(
      (id) => this.#configOf(id)['samsa.schema.registry.listener']?.replace('//0.0.0.0:', '//127.0.0.1:') ?? '',
    )
  }

  get advertised(): AdvertisedAddresses | undefined {
    return advertisedAddresses(this.#plan)
  }

  get running(): ReadonlyMap<NodeId, RunningNode> {
    return this.#running
  }

  /** A signal that is aborted when the cluster is stopped or reset. */
  get ended(): AbortSignal {
    return this.#ended.signal
  }

  isVoter(id: NodeId): boolean {
    return this.#plan.nodes.some((node) => node.id === id && node.directoryId !== null)
  }

  rackOf(id: NodeId): string | undefined {
    return this.#plan.nodes.find((node) => node.id === id)?.rack
  }

  /** Whether a paused node has faults other than its pause. */
  hasOtherFaults(id: NodeId): boolean {
    return this.#running.get(id)?.faults?.faults.some((fault) => fault !== hanging) ?? false
  }

  stateOf(id: NodeId): 'running' | 'paused' | 'gone' {
    return this.#paused.has(id) ? 'paused' : this.#running.has(id) ? 'running' : 'gone'
  }

  /** Starts the given nodes unless they are already running. If one fails to start, all nodes are killed. */
  async start(ids = this.ids): Promise<void> {
    const stop = new AbortController()
    const starting = ids.filter((id) => !this.#running.has(id)).map((id) => this.#start(id, stop.signal))
    try {
      await Promise.all(starting)
    } catch (error) {
      stop.abort()
      await Promise.allSettled(starting)
      await this.kill()
      throw error
    }
  }

  /** Kills nodes immediately, as in a crash. */
  async kill(ids = this.ids): Promise<void> {
    await this.#end(ids, (node) => node.kill())
  }

  /** Kills all nodes, and releases their ports. */
  async close(): Promise<void> {
    this.#ended.abort()
    await this.kill().finally(this.#releasePorts)
  }

  /** Shuts nodes down gracefully, so that they hand over the leadership of their partitions first. */
  async stop(ids: readonly NodeId[]): Promise<void> {
    await this.#end(ids, (node) => node.stop())
  }

  /** Makes nodes hang. They respond to neither clients nor peers, but their connections stay open. */
  pause(ids: readonly NodeId[]): void {
    for (const id of ids) {
      const node = this.#running.get(id)
      if (node === undefined || this.#paused.has(id)) continue
      this.#paused.set(id, new Pause())
      // The pause comes first, so that it does not replace an equal isolation, which `hasOtherFaults` must find.
      node.faults?.inject([hanging, ...node.faults.faults.filter(({ kind }) => kind === 'cut')])
    }
  }

  /** Resumes paused nodes and removes their faults. */
  resume(ids: readonly NodeId[]): void {
    for (const id of ids) {
      if (this.#paused.has(id)) this.#running.get(id)?.faults?.heal('all')
      this.#paused.get(id)?.end()
      this.#paused.delete(id)
    }
  }

  /** Removes the faults of these nodes, and of other nodes' links to them. Paused nodes stay paused. */
  heal(ids: readonly NodeId[]): void {
    for (const [id, { faults }] of this.#running) {
      faults?.heal(ids.includes(id) ? 'all' : ids)
      if (this.#paused.has(id)) faults?.inject([hanging])
    }
  }

  /** Restarts all nodes with the data that they had when the cluster was created. */
  async reset(): Promise<void> {
    this.#ended.abort()
    this.#ended = new AbortController()
    await this.kill()
    this.errors.clear()
    this.faultRoles.clear()
    await this.#startAfresh()
  }

  async #startAfresh(): Promise<void> {
    const { clusterId, nodes } = this.#plan
    const { disks = [], skipped, periods = [], savedAt = Infinity } = this.#saved ?? {}
    this.#disks.clear()
    this.#skipped = new SkippedTime(skipped)
    for (const [id, saved] of disks) {
      const disk = await saved.copy()
      await separateStore({ directory: undefined, ...disk }, { clusterId, nodes, peerListener })
      this.#disks.set(id, disk)
    }
    this.#savedPeriods = withPeriod(periods, { from: savedAt, to: systemClock.now() })
    await this.start()
  }

  /** Copies the disks of all nodes at the same instant, so that the snapshot includes every acknowledged record. */
  async save(): Promise<SavedNodes> {
    const copies = [...this.#disks].map(async ([id, disk]) => [id, await disk.copy()] as const)
    return new SavedNodes(
      this.#plan,
      new Map(await Promise.all(copies)),
      new SkippedTime(this.#skipped),
      this.#savedPeriods,
    )
  }

  /** Advances time for stored records, and for group members that are disconnected or have the given client id. */
  async advance(ms: Millis, silentClient: string | undefined): Promise<void> {
    const before = systemClock.now()
    while (systemClock.now() <= before) await delay(systemClock, 1)
    this.#skipped.skip(systemClock.now(), ms)
    // Sessions expire in the same turn, because a silent client's next heartbeat would otherwise renew its session.
    const expiring = this.#sessions.expire(silentClient)
    await Promise.all([expiring, ...[...this.#agingClocks.values()].map((clock) => clock.advance(ms))])
  }

  /** Waits until every node has applied the latest metadata that is known to any node. */
  async synchronize(): Promise<void> {
    const quorums = [...this.#running.values()].map(({ quorum }) => quorum)
    const endOffset = Math.max(...quorums.map(({ image }) => image.endOffset))
    await Promise.all(quorums.map((quorum) => replayed(quorum, endOffset, systemClock)))
  }

  #topicId(name: string): TopicId | undefined {
    const images = [...this.#running.values()].map(({ quorum }) => quorum.image)
    return images.find(({ topicsByName }) => topicsByName.has(name))?.topicsByName.get(name)?.topicId
  }

  async #start(id: NodeId, stop: AbortSignal): Promise<void> {
    const { clusterId, nodes } = this.#plan
    const disk = this.#disks.get(id) ?? new MemoryDisk()
    this.#disks.set(id, disk)
    const config = this.#configOf(id)
    const voters = nodes.flatMap((voter) =>
      voter.directoryId === null ? [] : [{ id: voter.id, directoryId: voter.directoryId, address: peerAddress(voter) }],
    )
    const node = await startNode({
      config,
      clusterId,
      storage: disk,
      // Only the initial voters bootstrap the cluster. The other nodes join it.
      ...(voters.some((voter) => voter.id === id) ? { initialVoters: voters } : {}),
      logger: await loggerOf(config),
      onFailure: (error) => {
        this.failures.push({ node: id, error })
        process.emitWarning(`Node ${id} of a test cluster failed: ${error.stack ?? error.message}`)
      },
      wrapApi: (api) => {
        const watched = this.#sessions.watch(id, api, config)
        return withPauses(this.errors.wrap(watched), () => this.#paused.get(id)?.ended)
      },
      agingClockOf: (clock) => {
        const agingClock = new TestAgingClock(clock, this.#skipped)
        this.#agingClocks.set(id, agingClock)
        return agingClock
      },
      savedPeriods: this.#savedPeriods,
      stop,
    })
    this.#running.set(id, node)
  }

  async #end(ids: readonly NodeId[], end: (node: RunningNode) => Promise<void>): Promise<void> {
    const ending = ids.flatMap((id) => this.#running.get(id) ?? [])
    this.resume(ids)
    for (const { nodeId } of ending) {
      this.#running.delete(nodeId)
      this.#agingClocks.get(nodeId)?.close()
      this.#agingClocks.delete(nodeId)
      this.#sessions.nodeEnded(nodeId)
    }
    await Promise.all(ending.map(end))
  }

  #configOf(id: NodeId): BrokerConfig {
    const node = this.#plan.nodes.find((planned) => planned.id === id)
    if (node === undefined) throw usageFailure(`there is no node ${id}: the nodes are ${this.ids.join(', ')}.`)
    const registry = ['samsa.schema.registry.listener', this.#registryUrls.get(id) ?? ''] as const
    const entries = [registry, ...configsOf(this.#plan, node)]
    const config =
      this.#configs.get(id) ?? resolveConfig(new Map(entries.map(([name, value]) => [name, { value, where: 'set' }])))
    this.#configs.set(id, config)
    return config
  }
}

function asText([key, value]: readonly [string, string]): string {
  return `${key}=${value}`
}

/** Returns a node's logger, which is silent unless the test sets a log level. */
async function loggerOf(config: BrokerConfig): Promise<Logger> {
  if (!config[explicit].has('samsa.log.level')) return silentLogger
  const level = config['samsa.log.level'] as LogLevel
  const logger = await createLogger({ level, pretty: false, destination: process.stderr })
  return logger.child({ node: config['node.id'] })
}

function isPortTaken(error: unknown): boolean {
  return error instanceof StartError && error.cause instanceof Error && 'code' in error.cause
    ? error.cause.code === 'EADDRINUSE'
    : false
}
