/**
 * Simulates replicas of the metadata log in one process, with their clocks, disks and network. The same seed reproduces
 * the same history.
 */
import type { Logger, Random } from '../../../lib/common/deps.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { encodeRecords } from '../../../lib/node/quorum/record-codec.ts'
import { openReplica } from '../../../lib/node/quorum/replica.ts'
import type { ReplicaOptions } from '../../../lib/node/quorum/replica-options.ts'
import type { MetadataReplica } from '../../../lib/node/quorum/replica-types.ts'
import type { Payload, PeerIdentity, Peers, PeerTarget } from '../../../lib/node/rpc/types.ts'
import type { Voter } from '../../../raft/replica.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { emptyDisk, type SimulatedDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { RunningClock } from '../../../lib/io/running-clock.ts'

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {}, fatal() {}, child: () => silent }

/** A node, running or stopped. */
export interface SimulatedNode {
  self: Voter
  disk: SimulatedDisk
  initialVoters: readonly Voter[]
  store: SimulatedStore | undefined
  replica: MetadataReplica | undefined
  /** Changes when a process starts or dies. */
  incarnation: number
  /** Errors that stopped its replica. */
  failures: Error[]
}

/** Network faults. */
export interface NetworkFaults {
  lossPercent: number
  repeatPercent: number
  maxDelayMs: number
  writeMs: number
}

export function directoryOf(id: number, incarnation = 0): string {
  return `${String(id).padStart(2, '0')}-${String(incarnation).padStart(3, '0')}-directory-name`.slice(0, 22)
}

/** Simulated replicas. */
export class ReplicaWorld {
  readonly clock = new SimulatedClock()
  readonly random: Seeded
  readonly nodes = new Map<number, SimulatedNode>()
  readonly network: NetworkFaults = { lossPercent: 0, repeatPercent: 0, maxDelayMs: 2, writeMs: 3 }
  readonly options: Partial<ReplicaOptions>
  /** Links that drop all messages, as "from>to". */
  readonly cut = new Set<string>()
  readonly warnings: string[] = []
  /** Number of messages sent. */
  messages = 0
  #directories = 0

  constructor(seed: number, options: Partial<ReplicaOptions> = {}) {
    this.random = seeded(seed)
    this.options = options
  }

  /** Formats `count` nodes as the voters of a new cluster, and starts them. */
  async form(count: number): Promise<void> {
    const voters = Array.from({ length: count }, (_, i) => this.#voter(i + 1))
    for (const voter of voters) this.#add(voter, voters)
    for (const { id } of voters) await this.start(id)
  }

  /** Starts a node with an empty directory, which joins the cluster. */
  async join(id: number): Promise<void> {
    this.#add(this.#voter(id), [])
    await this.start(id)
  }

  #voter(id: number): Voter {
    return { id, directoryId: directoryOf(id, this.#directories++), address: `n${id}:1` }
  }

  #add(self: Voter, initialVoters: readonly Voter[]): void {
    const incarnation = this.nodes.get(self.id)?.incarnation ?? 0
    this.nodes.set(self.id, {
      self,
      disk: emptyDisk(),
      initialVoters,
      store: undefined,
      replica: undefined,
      incarnation,
      failures: [],
    })
  }

  node(id: number): SimulatedNode {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`unknown node ${id}`)
    return node
  }

  replica(id: number): MetadataReplica {
    const { replica } = this.node(id)
    if (replica === undefined) throw new Error(`node ${id} is not running`)
    return replica
  }

  get running(): readonly SimulatedNode[] {
    return [...this.nodes.values()].filter(({ replica }) => replica !== undefined)
  }

  async start(id: number): Promise<void> {
    const node = this.node(id)
    const incarnation = ++node.incarnation
    const { clock } = this
    const store = new SimulatedStore(node.disk, clock, () => 1 + this.random.below(this.network.writeMs))
    const random: Random = { below: (bound) => this.random.below(bound), uuid: () => `uuid-${this.random.below(1e9)}` }
    const peers = this.#peers(node, incarnation)
    const logger = { ...silent, warn: (_: object, message: string) => void this.warnings.push(message) }
    const alive = (): boolean => node.incarnation === incarnation
    const ownClock = {
      ...readings(clock),
      after: (ms: number, call: () => void) => clock.after(ms, () => alive() && call()),
    }
    const replica = await openReplica(
      {
        self: node.self,
        clusterId: 'cluster',
        epochId: 1000 * id + incarnation,
        initialVoters: node.initialVoters,
        bootstrap: ['n1:1', 'n2:1', 'n3:1'],
        checksInvariants: true,
        ...this.options,
      },
      {
        store,
        peers,
        clock: new RunningClock(ownClock),
        turns: new Turns(ownClock),
        random,
        logger,
        onFailure: (error) => void node.failures.push(error),
      },
    )
    node.store = store
    node.replica = replica
  }

  /** Kills the process. The write in progress may or may not reach the disk. */
  crash(id: number): void {
    const node = this.node(id)
    node.incarnation++
    if (node.store !== undefined) node.store.dead = true
    const { replica } = node
    node.replica = node.store = undefined
    void replica?.close()
    for (const other of this.running) this.clock.after(1, () => other.replica?.disconnected(id))
  }

  /** Restarts the node with an empty directory, as a new replica. */
  async wipe(id: number): Promise<void> {
    if (this.node(id).replica !== undefined) this.crash(id)
    await this.join(id)
  }

  #peers(node: SimulatedNode, incarnation: number): Peers {
    const identity: PeerIdentity = {
      nodeId: node.self.id,
      directoryId: node.self.directoryId,
      incarnationId: `i${incarnation}`,
    }
    return {
      send: (to, service, payload) => {
        if (service === 'raft' && node.incarnation === incarnation) this.#deliver(identity, to, payload)
      },
      request: () => Promise.reject(new Error('unexpected request')),
      isConnected: (id) => this.nodes.get(id)?.replica !== undefined,
    }
  }

  #deliver(from: PeerIdentity, to: PeerTarget, payload: Payload): void {
    const id = to.nodeId >= 0 ? to.nodeId : Number(/^n(\d+):/.exec(to.address ?? '')?.[1])
    const { lossPercent, repeatPercent, maxDelayMs } = this.network
    this.messages++
    if (this.random.below(100) < lossPercent) return
    const copies = this.random.below(100) < repeatPercent ? 2 : 1
    const sent = {
      header: Uint8Array.from(payload.header),
      attachments: payload.attachments.map((bytes) => Uint8Array.from(bytes)),
    }
    for (let i = 0; i < copies; i++) {
      this.clock.after(1 + this.random.below(maxDelayMs), () => {
        if (!this.cut.has(`${from.nodeId}>${id}`)) this.nodes.get(id)?.replica?.message(from, sent)
      })
    }
  }

  /** Isolates a node from all others, in both directions. */
  isolate(id: number): void {
    for (const other of this.nodes.keys()) {
      this.cut.add(`${id}>${other}`)
      this.cut.add(`${other}>${id}`)
    }
  }

  /** Waits for an active leader, and returns the leader with the highest epoch. */
  async leader(limitMs?: number): Promise<MetadataReplica> {
    return this.clock.until('a leader', () => this.activeLeader(), limitMs)
  }

  activeLeader(): MetadataReplica | undefined {
    const active = this.running.filter(({ replica }) => replica?.status().isActive === true)
    return active.sort((a, b) => (b.replica?.status().epoch ?? 0) - (a.replica?.status().epoch ?? 0))[0]?.replica
  }

  leaderId(): number {
    return this.running.find(({ replica }) => replica === this.activeLeader())?.self.id ?? -1
  }

  /** Waits until every running replica has replayed everything that `of` has committed. */
  async settled(of: MetadataReplica): Promise<void> {
    await this.clock.until('all have replayed everything', () => {
      const end = of.status().highWatermark
      return end === of.status().logEndOffset && this.running.every(({ replica }) => replica?.image.endOffset === end)
    })
  }
}

function readings(clock: SimulatedClock): { now(): number; monotonic(): number } {
  return { now: () => clock.now(), monotonic: () => clock.monotonic() }
}

/** An encoded entry that sets `name` to `value`. */
export function setting(name: string, value: string): Uint8Array {
  return encodeRecords([{ type: 'config', resourceType: 'topic', resourceName: 'world', name, value }])
}

/** The settings in an image, by name. */
export function settings(image: MetadataImage): ReadonlyMap<string, string> {
  return image.configs.get('topic/world') ?? new Map<string, string>()
}

/** Commits a setting; rejects if this replica does not lead. */
export async function set(replica: MetadataReplica, name: string, value = name): Promise<number> {
  const proposed = replica.propose([{ bytes: setting(name, value), replayed: undefined }])
  if (proposed.kind !== 'appended') throw new Error('not the leader')
  await replica.committed(proposed.baseOffset + 1, proposed.epoch)
  return proposed.baseOffset
}
