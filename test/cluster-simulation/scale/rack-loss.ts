/**
 * A cluster in three racks loses the rack of its active controller to a power failure, and regains it. Code takes no
 * simulated time, so the scenario shows the cost of the protocols in messages, and not whether the CPUs keep up.
 */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import type { Millis, NodeId } from '../../../lib/common/ids.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import type { MetadataImage, PartitionImage } from '../../../lib/node/metadata/image.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { random, SimulatedCluster, type SimulatedNode } from '../cluster.ts'
import { current } from '../releases.ts'
import { replicationConfigs, type Shape } from '../shape.ts'
import type { Process } from '../world/process.ts'
import { World } from '../world/world.ts'

/** The messages from other nodes that each running node has received during a phase. */
export interface Phase {
  readonly durationMs: Millis
  readonly meanPerSecond: number
  readonly maxPerSecond: number
}

export interface RackLossResult {
  /** The brokers that were fenced while they were running. */
  readonly fencedHealthy: readonly NodeId[]
  readonly idle: Phase
  /** The phase from the power failure until every partition has a live leader and ISR. */
  readonly failover: Phase
  /** The phase from the return of the rack until all replicas are in sync and all preferred replicas lead. */
  readonly recovery: Phase
}

const partitionsPerTopic = 10
const idleMs: Millis = 5000
/** The time limit of each phase. */
const limitMs: Millis = 120_000
const checkMs: Millis = 100
const rackOf = (id: NodeId): string => `rack-${id % 3}`

export class Scenario {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly fencedHealthy: NodeId[] = []
  readonly #received = new Map<string, number>()
  #failure: Error | undefined

  /** `nodes` is the roles of each node, or the number of brokers, of which the first three are voters. */
  constructor(seed: number, nodes: number | Shape['roles'], configs: Readonly<Record<string, string>> = {}) {
    const fail = (who: string, error: unknown): void => void (this.#failure ??= new Error(who, { cause: error }))
    this.world = new World(seed, (owner, error) => fail(owner.name, error))
    const roles =
      typeof nodes === 'number' ? Array.from({ length: nodes }, (_, at) => (at < 3 ? 'both' : 'broker')) : nodes
    const shape: Shape = { roles, replicas: 3 }
    this.cluster = new SimulatedCluster(
      this.world,
      shape,
      { ...replicationConfigs(shape), ...configs },
      () => undefined,
      {
        ended: ({ id }, error) => fail(`node ${id} ended`, error),
        loggedError: ({ id }, line, error) => fail(`node ${id} logged ${line}`, error),
      },
    )
    this.cluster.racks = this.cluster.nodes.map(({ id }) => rackOf(id))
    const countPeerMessage = (): void => {
      const { name } = this.world.events.current
      this.#received.set(name, (this.#received.get(name) ?? 0) + 1)
    }
    Object.assign(globalThis, { countPeerMessage })
  }

  /** Runs the simulation until the condition holds, and returns the traffic in that time. */
  async until(what: string, condition: () => boolean): Promise<Phase> {
    const { events } = this.world
    const startedAt = events.now
    this.#received.clear()
    do {
      const checkAt = events.now + checkMs
      await events.run(() => events.now >= checkAt)
      if (this.#failure !== undefined) throw this.#failure
      if (events.now - startedAt > limitMs) throw new Error(`not in time: ${what}`)
    } while (!condition())
    const durationMs = events.now - startedAt
    const rates = this.cluster.nodes
      .filter(({ running }) => running !== undefined)
      .map(({ machine }) => (1000 * (this.#received.get(machine.name) ?? 0)) / durationMs)
    const meanPerSecond = rates.reduce((sum, rate) => sum + rate, 0) / rates.length
    return { durationMs, meanPerSecond, maxPerSecond: Math.max(...rates) }
  }

  /** Runs `work` in a process, and simulates until it has a result. */
  async run<T>(process: Process, work: () => Promise<T>): Promise<T> {
    let [result, isSettled] = [undefined, false]
    const start = (): void => void (result = work()).catch(() => undefined).then(() => (isSettled = true))
    this.world.events.after(0, start, process)
    await this.until('the result', () => isSettled)
    return result
  }

  pass(ms: Millis): Promise<Phase> {
    const end = this.world.events.now + ms
    return this.until('time passes', () => this.world.events.now >= end)
  }

  /** Whether all partitions satisfy the condition, in the metadata of all the given nodes. */
  everywhere(nodes: readonly SimulatedNode[], condition: (partition: PartitionImage) => boolean): boolean {
    const holds = ({ topicsById }: MetadataImage): boolean =>
      [...topicsById.values()].every(({ partitions }) => partitions.every(condition))
    return nodes.every(({ running }) => running !== undefined && holds(running.quorum.image))
  }

  /** Records every running broker that the witness sees being fenced. */
  watchFencing({ running }: SimulatedNode): void {
    let before = running?.quorum.image
    running?.quorum.subscribe((delta, image) => {
      for (const id of delta.brokers) {
        const isFenced = image.brokers.get(id)?.fenced === true && before?.brokers.get(id)?.fenced === false
        if (isFenced && this.cluster.nodes[id - 1]?.machine.isUp === true) this.fencedHealthy.push(id)
      }
      before = image
    })
  }

  async createPartitions(partitions: number): Promise<void> {
    let isDone = false
    const create = async (): Promise<void> => {
      const client = chaosClient(this.cluster.brokers, { connect: connectTcp, clock: systemClock, random })
      const topics = Array.from({ length: partitions / partitionsPerTopic }, (_, n) => ({
        ...{ name: `topic-${n}`, partitions: partitionsPerTopic, replicationFactor: 3, configs: {} },
      }))
      for (let at = 0; at < topics.length; at += 100)
        throwError(await createTopics(client, topics.slice(at, at + 100), limitMs))
      client.close()
      isDone = true
    }
    this.world.start('client', this.world.machine('client'), () => void create())
    await this.until('the topics are created', () => isDone)
  }
}

/** Runs the scenario with three replicas of each partition. Throws if a node fails, or if a phase does not end. */
export async function loseRack(seed: number, nodeCount: number, partitions: number): Promise<RackLossResult> {
  await current.loadCodecs()
  const scenario = new Scenario(seed, nodeCount)
  const { cluster, world, fencedHealthy } = scenario
  const { nodes } = cluster
  try {
    cluster.startAll()
    await scenario.until('all nodes are ready', () => nodes.every(({ running }) => running !== undefined))
    const rack = rackOf(nodes[0]?.running?.quorum.leader ?? 1)
    const [lost, surviving] = [
      nodes.filter(({ id }) => rackOf(id) === rack),
      nodes.filter(({ id }) => rackOf(id) !== rack),
    ]
    scenario.watchFencing(surviving[0] as SimulatedNode)
    await scenario.createPartitions(partitions)
    await scenario.pass(idleMs)
    const idle = await scenario.pass(idleMs)
    for (const node of lost) cluster.losePower(node, 0)
    const failover = await scenario.until('the failover', () =>
      scenario.everywhere(
        surviving,
        ({ leader, isr }) => leader >= 0 && isr.length === 2 && isr.every((id) => rackOf(id) !== rack),
      ),
    )
    await scenario.pass(idleMs)
    for (const node of lost) cluster.start(node)
    const recovery = await scenario.until('the recovery', () =>
      scenario.everywhere(nodes, ({ leader, isr, replicas }) => leader === replicas[0] && isr.length === 3),
    )
    return { fencedHealthy, idle, failover, recovery }
  } finally {
    world.end()
  }
}
