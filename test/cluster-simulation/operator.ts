/** A simulated operator, who reassigns replicas, moves leaders and performs rolling restarts. */
import { electLeaders } from '../../lib/client/admin/brokers.ts'
import { transferLeadership } from '../../lib/client/admin/quorum.ts'
import { alterReassignments, type TargetReplicas } from '../../lib/client/admin/reassignments.ts'
import type { Cluster } from '../../lib/client/cluster.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import type { Millis, NodeId } from '../../lib/common/ids.ts'
import { delay } from '../../lib/io/delay.ts'
import type { SimulatedCluster, SimulatedNode, Trace } from './cluster.ts'
import { mainTopic } from './plan.ts'
import type { Machine, Process } from './world/process.ts'
import type { World } from './world/world.ts'

const topics = [mainTopic, 'keys', 'queue', 'ledger', 'sequences', '__consumer_offsets', '__transaction_state']
const lookMs: Millis = 2500
/**
 * The number of consecutive polls without a pending move after which a reassignment counts as done. One poll is not
 * enough, because a node may still forward a request that has timed out.
 */
const mostCalmLooks = 4
/** How long a rolling restart waits for a node to start before it continues with the next one. */
const longestStartMs: Millis = 20_000

/** The operator of one simulation. */
export class Operator {
  readonly #world: World
  readonly #cluster: SimulatedCluster
  readonly #newClient: () => Cluster
  readonly #trace: Trace
  readonly #process: Process
  /** The target brokers of the reassignment. */
  #wanted: readonly NodeId[] = []
  /**
   * The last target that the controller has accepted for all partitions. Until then, an earlier request with an unknown
   * outcome can still take effect, even if the metadata shows the wanted replicas.
   */
  #accepted: readonly NodeId[] | undefined
  #isMoving = false
  #isRestarting = false
  /** Number of consecutive polls that found nothing to move. */
  #calmLooks = 0

  constructor(world: World, machine: Machine, cluster: SimulatedCluster, newClient: () => Cluster, trace: Trace) {
    this.#world = world
    this.#cluster = cluster
    this.#newClient = newClient
    this.#trace = trace
    this.#process = world.start('operator', machine, () => undefined)
  }

  /** Whether replicas are still being moved. */
  get isMoving(): boolean {
    return this.#isMoving
  }

  /** Moves all replicas to these brokers. */
  moveReplicas(brokers: readonly NodeId[]): void {
    this.#wanted = [...brokers]
    this.#trace('operator', `moves all replicas to ${brokers.join(', ')}`)
    this.#calmLooks = 0
    if (!this.#isMoving) this.#world.events.after(0, () => void this.#move(), this.#process)
    this.#isMoving = true
  }

  /** Elects the preferred leader of each partition, and transfers the quorum leadership to `controller`. */
  chooseLeaders(controller: NodeId): void {
    const choose = async (): Promise<void> => {
      const client = this.#newClient()
      const changes = [electLeaders(client, 'preferred', null, 3000), transferLeadership(client, controller, 3000)]
      await Promise.all(changes.map((change) => change.catch((error: unknown) => this.#failed(error))))
      client.close()
    }
    this.#world.events.after(0, () => void choose(), this.#process)
  }

  /** Begins a rolling restart in which each node is down for `pauseMs`, unless one is already in progress. */
  restartAll(pauseMs: Millis): void {
    if (!this.#isRestarting) this.#restart(this.#cluster.nodes, pauseMs)
  }

  #restart([node, ...others]: readonly SimulatedNode[], pauseMs: Millis): void {
    this.#isRestarting = node !== undefined
    if (node === undefined) return
    const start = (): void => {
      this.#cluster.start(node)
      this.#whenRunning(node, this.#world.events.now + longestStartMs, () => this.#restart(others, pauseMs))
    }
    this.#cluster.stop(node, () => void this.#world.events.after(pauseMs, start, this.#process))
  }

  #whenRunning(node: SimulatedNode, giveUpAt: Millis, next: () => void): void {
    const { events } = this.#world
    if (node.running !== undefined || events.now > giveUpAt) return next()
    events.after(500, () => this.#whenRunning(node, giveUpAt, next), this.#process)
  }

  async #move(): Promise<void> {
    const client = this.#newClient()
    while (this.#calmLooks < mostCalmLooks) {
      const wanted = this.#wanted
      const moves = await this.#missingMoves(client, wanted).catch((error: unknown) => this.#failed(error))
      this.#calmLooks = moves?.length === 0 && wanted === this.#wanted ? this.#calmLooks + 1 : 0
      if (moves !== undefined && moves.length > 0) {
        const results = await alterReassignments(client, moves, 5000).catch((error: unknown) => [{ error }])
        for (const { error } of results) if (error !== undefined) this.#failed(error)
        if (results.every(({ error }) => error === undefined)) this.#accepted = wanted
      }
      await delay(systemClock, lookMs)
    }
    client.close()
    this.#isMoving = false
  }

  #failed(error: unknown): undefined {
    this.#trace('operator', String(error))
  }

  async #missingMoves(client: Cluster, wanted: readonly NodeId[]): Promise<readonly TargetReplicas[]> {
    const { topics: found } = await client.metadata(topics)
    const isNew = wanted !== this.#accepted
    return found.flatMap(({ name, partitions }) =>
      partitions
        .filter(
          ({ replicas }) =>
            isNew || replicas.length !== wanted.length || !wanted.every((broker) => replicas.includes(broker)),
        )
        .map(({ partition }) => {
          // Rotate the replica order, so that leadership is spread over the brokers.
          const first = partition % wanted.length
          return { topic: name, partition, replicas: [...wanted.slice(first), ...wanted.slice(0, first)] }
        }),
    )
  }
}
