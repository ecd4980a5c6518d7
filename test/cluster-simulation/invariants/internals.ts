/** Tracks the stores and replicas of the running nodes, as reported by the probes. */
import { type NodeId, type Offset, partitionKey, type TopicPartition } from '../../../lib/common/ids.ts'
import type { Partition } from '../../../lib/node/broker/partition.ts'
import type { ReplicationService } from '../../../lib/node/broker/replication/replication-service.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import type { SimulatedCluster, SimulatedNode } from '../cluster.ts'
import { earlier } from '../releases.ts'
import type { Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'
import type { Probes } from './probes.ts'

/** An open replica on a running node. */
export interface LiveReplica {
  readonly node: SimulatedNode
  readonly store: NodeLogStore
  readonly partition: Partition
  readonly log: StoredLog
}

/** A group of invariants, checked on probe events and in periodic sweeps over all nodes. */
export interface Invariants extends Partial<Probes> {
  sweep?(): void
}

/** Reports an invariant violation. */
export type Fail = (why: string) => void

interface Inside {
  readonly store: NodeLogStore
  readonly partitions: Map<string, Partition>
  replication?: ReplicationService | undefined
}

/** The internal state of all nodes of one simulation. */
export class Internals implements Invariants {
  readonly #cluster: SimulatedCluster
  readonly #byProcess = new Map<Process | undefined, Inside>()
  readonly #compactedTo = new Map<string, Offset>()
  readonly #witnesses = new Map<NodeId, Set<NodeId>>()

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster
  }

  /** The node whose process is currently running. */
  get node(): SimulatedNode {
    const { current } = currentWorld().events
    const node = [...this.#cluster.nodes, ...this.#cluster.clones].find(({ machine }) => machine === current.machine)
    if (node === undefined) throw new Error(`${current.name} is not a node`)
    return node
  }

  get hasSnapshotDisk(): boolean {
    return this.#cluster.nodes.some(({ machine }) => machine.disk.isSnapshot)
  }

  storeOpened(store: NodeLogStore): void {
    this.#byProcess.set(currentWorld().events.current, { store, partitions: new Map() })
  }

  replicationServed(service: ReplicationService | undefined): void {
    const inside = this.#byProcess.get(currentWorld().events.current)
    if (inside !== undefined) inside.replication = service
  }

  /** Returns the sessions and fetchers of each running broker. It omits a broker whose id a clone shares. */
  replicationByNode() {
    const cloned = [...this.#cluster.clones].map(({ id }) => id)
    return this.#cluster.nodes.flatMap(({ id, process }) => {
      const inside = process?.isAlive === true && !cloned.includes(id) ? this.#byProcess.get(process) : undefined
      return inside?.replication === undefined
        ? []
        : [{ id, store: inside.store, activity: inside.replication.activity }]
    })
  }

  peerConnected(id: NodeId): void {
    this.#witnesses.get(id)?.add(this.node.id)
  }

  forgetWitnesses({ id }: SimulatedNode): void {
    this.#witnesses.set(id, new Set())
  }

  /** Whether `witness` has been in contact with `node` since `forgetWitnesses`. */
  isWitness(witness: SimulatedNode, node: SimulatedNode): boolean {
    return this.#witnesses.get(node.id)?.has(witness.id) === true
  }

  partitionAssigned(partition: Partition): void {
    this.#byProcess
      .get(currentWorld().events.current)
      ?.partitions.set(partitionKey(partition.topicPartition), partition)
  }

  logReplaced({ topicPartition }: StoredLog, to: Offset): void {
    const name = this.replica(this.node.id, topicPartition)?.partition.name
    if (name !== undefined) this.#compactedTo.set(name, Math.max(to, this.compactedTo(name)))
  }

  /** Returns the offset from which no replica of a partition, such as "keys-0", has ever been compacted. */
  compactedTo(name: string): Offset {
    // An earlier release does not report what it compacts.
    return earlier === undefined ? (this.#compactedTo.get(name) ?? 0) : Infinity
  }

  replica(id: NodeId, topicPartition: TopicPartition): LiveReplica | undefined {
    const clone = [...this.#cluster.clones].find((one) => one.id === id && one.running !== undefined)
    const node = clone ?? this.#cluster.nodes[id - 1]
    const inside = node?.process?.isAlive === true ? this.#byProcess.get(node.process) : undefined
    const partition = inside?.partitions.get(partitionKey(topicPartition))
    if (node === undefined || inside === undefined || partition?.replica === undefined) return undefined
    return { node, store: inside.store, partition, log: partition.log as StoredLog }
  }

  /**
   * Returns the replicas that are in the ISR according to both the leader and themselves. A leader may not know yet
   * that a replica has restarted and left the ISR. Returns an empty list for a follower.
   */
  inSyncReplicas({ role, image, topicPartition, leaderEpoch }: Partition): readonly LiveReplica[] {
    return (role === 'leader' ? (image?.isr ?? []) : [])
      .flatMap((id) => this.replica(id, topicPartition) ?? [])
      .filter(({ node, partition }) => partition.leaderEpoch === leaderEpoch && partition.image?.isr.includes(node.id))
  }

  /** Returns the open replicas of each node that has any. */
  replicasByNode(): readonly (readonly LiveReplica[])[] {
    return this.#cluster.nodes
      .map(({ id, process }) =>
        [...(this.#byProcess.get(process)?.partitions.values() ?? [])].flatMap(
          ({ topicPartition }) => this.replica(id, topicPartition) ?? [],
        ),
      )
      .filter(({ length }) => length > 0)
  }
}
