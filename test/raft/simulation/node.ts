/** A simulated node: the driver of one replica, with a simulated disk and network. */
import type { NodeId, Uuid } from '../../../lib/common/ids.ts'
import { deliveryError, type Destination, type Message, type SnapshotId } from '../../../raft/messages.ts'
import type { RaftOptions, RaftRandom } from '../../../raft/options.ts'
import { Raft, type Ready, type Write } from '../../../raft/raft.ts'
import type { ReplicaKey, Voter, VoterSetEntry } from '../../../raft/replica.ts'
import { SimulatedDisk } from './disk.ts'

/** The dependencies of a node. */
export interface NodeDeps {
  send(from: SimulatedNode, to: Destination, message: Message): void
  /** A write has started; the simulation calls `finishWrite` when it is done. */
  writing(node: SimulatedNode): void
}

const ownCluster: Uuid = 'this-cluster'

/** Number of chunks in which a snapshot is sent. */
function chunksOf(snapshot: SnapshotId): number {
  return 1 + (snapshot.endOffset % 4)
}

/** A node, running or stopped. */
export class SimulatedNode {
  self: Voter
  disk: SimulatedDisk
  raft: Raft | undefined
  /** Number of times the node has started. Events for an earlier process are ignored. */
  incarnation = 0
  #writing: Ready | undefined
  readonly #deps: NodeDeps
  readonly #random: RaftRandom
  readonly #downloads = new Map<number, VoterSetEntry>()
  options: RaftOptions

  constructor(self: Voter, options: RaftOptions, disk: SimulatedDisk, random: RaftRandom, deps: NodeDeps) {
    this.self = self
    this.options = options
    this.disk = disk
    this.#random = random
    this.#deps = deps
  }

  get id(): NodeId {
    return this.self.id
  }

  /** The write in progress. */
  get write(): Write | undefined {
    return this.#writing?.write
  }

  /** Starts the node from the state on its disk. */
  start(): void {
    this.incarnation++
    this.raft = new Raft(this.self, this.options, this.disk.restore(), this.#random)
  }

  /** Kills the process. The first `steps` of the write in progress have reached the disk. */
  crash(steps: number): void {
    if (this.#writing?.write !== undefined)
      this.disk.perform(this.#writing.write, this.#installed(this.#writing.write), steps)
    this.#writing = undefined
    this.#downloads.clear()
    this.raft = undefined
  }

  /** Replaces the disk by an empty one, which makes the node a new replica. */
  wipe(directoryId: string): void {
    this.self = { ...this.self, directoryId }
    this.disk = new SimulatedDisk([])
  }

  /** Handles a message, unless it is for another replica. */
  receive(from: ReplicaKey, to: Destination, message: Message, clusterId: Uuid = ownCluster): void {
    if (this.raft === undefined || deliveryError(ownCluster, this.self, { clusterId, to }) !== undefined) return
    if (message.type === 'fetchSnapshotResponse' && message.result.kind === 'chunk') {
      this.#downloads.set(message.snapshot.endOffset, message.result.voterSet)
    }
    this.raft.step(from, message)
  }

  /** Takes a snapshot of everything below `endOffset`, keeping the log from `startOffset` on. */
  compact(endOffset: number, startOffset: number): void {
    if (this.raft === undefined) return
    const { log } = this.raft
    const id = { endOffset, epoch: log.epochs.epochAt(endOffset - 1) }
    const voterSet = log.voterSetAt(endOffset)
    this.raft.compacted(endOffset, startOffset)
    this.disk.compact({ id, voterSet }, startOffset)
  }

  /** Executes the output of the replica's `ready`. Returns whether there was anything to do. */
  drain(): boolean {
    let any = false
    for (;;) {
      const ready = this.raft?.ready()
      if (ready === undefined) break
      any = true
      for (const { to, message } of ready.messages) this.#deps.send(this, to, this.#attach(message))
      if (ready.write !== undefined) {
        this.#writing = ready
        this.#deps.writing(this)
      }
    }
    if (this.disk.damaged && this.raft?.status().isRecovering === false) this.disk.damaged = false
    return any
  }

  #attach(message: Message): Message {
    if (message.type !== 'fetchSnapshotResponse' || message.result.kind !== 'chunk') return message
    const last = message.bytePosition + 1 >= chunksOf(message.snapshot)
    return { ...message, result: { ...message.result, sizeBytes: 1, last } }
  }

  /** Completes the write in progress. */
  finishWrite(): void {
    const ready = this.#writing
    if (ready?.write === undefined || this.raft === undefined) return
    this.#writing = undefined
    this.disk.perform(ready.write, this.#installed(ready.write))
    this.raft.persisted(ready)
  }

  #installed(write: Write): VoterSetEntry | undefined {
    if (write.install === undefined) return undefined
    const stored = this.disk.snapshot
    return stored?.id.endOffset === write.install.endOffset
      ? stored.voterSet
      : this.#downloads.get(write.install.endOffset)
  }
}
