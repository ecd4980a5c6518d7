/**
 * Simulates a whole quorum in one process, with its clocks, disks and network. Nodes can be killed, hung and restarted.
 */
import { ApiError } from '../../../lib/common/errors.ts'
import type { Clock, Logger, Random } from '../../../lib/common/deps.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import type { ControllerRequest } from '../../../lib/node/controller/requests.ts'
import { openQuorum } from '../../../lib/node/quorum/open.ts'
import type { NodeQuorum } from '../../../lib/node/quorum/quorum.ts'
import { metadataEntryVersion } from '../../../lib/node/rpc/metadata-entry.ts'
import type { Introduction } from '../../../lib/node/rpc/introduction.ts'
import { PeerError, type Payload, type PeerIdentity, type Peers, type PeerTarget } from '../../../lib/node/rpc/types.ts'
import type { Voter } from '../../../raft/replica.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { plainBrokerHeartbeat, plainRegistration } from '../controller/plain-requests.ts'
import { emptyDisk, type SimulatedDisk, SimulatedStore } from './simulated-store.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { RunningClock } from '../../../lib/io/running-clock.ts'

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {}, fatal() {}, child: () => silent }

/** One process of a node. */
interface Incarnation {
  readonly quorum: NodeQuorum
  readonly store: SimulatedStore
  readonly identity: PeerIdentity
  /** Rejects the requests that are in flight, by the node they were sent to. */
  readonly waiting: Map<number, Set<(error: PeerError) => void>>
  alive: boolean
  /** Calls that were postponed by SIGSTOP until SIGCONT; undefined while the process runs. */
  stalled: (() => void)[] | undefined
}

interface SimulatedNode {
  self: Voter
  disk: SimulatedDisk
  initialVoters: readonly Voter[]
  isController: boolean
  wasVoter?: boolean
  isRestored?: boolean
  incarnation: Incarnation | undefined
}

/** A simulated quorum. */
export class QuorumWorld {
  readonly clock = new SimulatedClock()
  readonly random: Seeded
  readonly nodes = new Map<number, SimulatedNode>()
  readonly failures: Error[] = []
  /** Links that drop all messages, as "from>to". */
  readonly cut = new Set<string>()
  /** How many of the next requests and responses are lost while connections stay up. */
  readonly lose = { requests: 0, responses: 0 }
  /** Connected node pairs, as "from>to". A pair is connected once it has exchanged a message. */
  readonly #connections = new Set<string>()
  /** Extra latency of Raft messages to a node. */
  readonly slowMs = new Map<number, number>()
  readonly #settings: Partial<Record<BrokerConfigName, string>>
  #count = 0

  constructor(seed: number, settings: Partial<Record<BrokerConfigName, string>> = {}) {
    this.random = seeded(seed)
    this.#settings = settings
  }

  /** Formats nodes 1 to `count` as the voters of a new cluster and starts them. */
  async form(count: number): Promise<void> {
    const voters = Array.from({ length: count }, (_, i) => this.#voter(i + 1))
    for (const self of voters)
      this.nodes.set(self.id, {
        self,
        disk: emptyDisk(),
        initialVoters: voters,
        isController: true,
        incarnation: undefined,
      })
    for (const { id } of voters) await this.start(id)
  }

  /** Starts a node with an empty directory, which joins the cluster. */
  async join(id: number, isController = true): Promise<void> {
    this.nodes.set(id, {
      self: this.#voter(id),
      disk: emptyDisk(),
      initialVoters: [],
      isController,
      incarnation: undefined,
    })
    await this.start(id)
  }

  #voter(id: number): Voter {
    return { id, directoryId: `directory-${String(this.#count++).padStart(12, '0')}`, address: `n${id}:1` }
  }

  node(id: number): SimulatedNode {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`unknown node ${id}`)
    return node
  }

  incarnation(id: number): Incarnation {
    const { incarnation } = this.node(id)
    if (incarnation === undefined) throw new Error(`node ${id} is not running`)
    return incarnation
  }

  quorum(id: number): NodeQuorum {
    return this.incarnation(id).quorum
  }

  store(id: number): SimulatedStore {
    return this.node(id).incarnation?.store ?? this.#notRunning()
  }

  #notRunning(): never {
    throw new Error('the node is not running')
  }

  get running(): readonly NodeQuorum[] {
    return [...this.nodes.values()].flatMap(({ incarnation }) =>
      incarnation === undefined ? [] : [incarnation.quorum],
    )
  }

  async start(id: number): Promise<void> {
    const node = this.node(id)
    const incarnationId = `incarnation-${this.#count++}`
    const identity = {
      nodeId: id,
      directoryId: node.self.directoryId,
      incarnationId,
      metadataVersion: metadataEntryVersion,
    }
    const incarnation: { -readonly [K in keyof Incarnation]?: Incarnation[K] } = {
      identity,
      waiting: new Map(),
      alive: true,
      stalled: undefined,
    }
    const own = this.#clockOf(incarnation)
    const store = new SimulatedStore(node.disk, own, () => 1 + this.random.below(3))
    const random: Random = {
      below: (bound) => this.random.below(bound),
      uuid: () => `uuid-${String(this.#count++).padStart(17, '0')}`,
    }
    incarnation.store = store
    const quorum = openQuorum(
      {
        self: node.self,
        isController: node.isController,
        epochId: 1 + this.#count++,
        clusterId: 'cluster',
        initialVoters: node.initialVoters,
        bootstrap: ['n1:1', 'n2:1', 'n3:1'],
        config: configOf({ 'node.id': String(id), 'log.dirs': '/nowhere', ...this.#settings }),
      },
      {
        store,
        peers: this.#peers(id, incarnation as Incarnation),
        clock: new RunningClock(own),
        turns: new Turns(own),
        random,
        logger: silent,
        onFailure: (error) => void this.failures.push(error),
        askIntroduction: (address) => Promise.resolve(this.#introductionAt(address)),
        votingHistory: {
          get wasVoter() {
            return node.wasVoter === true
          },
          setWasVoter: (wasVoter) => void (node.wasVoter = wasVoter),
          isRestored: () => node.isRestored === true,
        },
      },
    )
    incarnation.quorum = await quorum
    node.incarnation = incarnation as Incarnation
  }

  #introductionAt(address: string): Introduction | undefined {
    const node = [...this.nodes.values()].find(({ self }) => self.address === address)
    if (node?.incarnation === undefined) return undefined
    const { id: nodeId, directoryId } = node.self
    return {
      nodeId,
      directoryId,
      clusterId: 'cluster',
      isFormatted: true,
      voters: [],
      isBrokerOnly: !node.isController,
    }
  }

  /** SIGKILL. */
  kill(id: number): void {
    const node = this.node(id)
    const { incarnation } = node
    if (incarnation === undefined) return
    incarnation.alive = false
    incarnation.store.dead = true
    node.incarnation = undefined
    void incarnation.quorum.close().catch(() => undefined)
    for (const pair of this.#connections) if (pair.split('>').includes(String(id))) this.#connections.delete(pair)
    this.clock.after(1, () => {
      for (const other of this.nodes.values()) this.#disconnect(other, id)
    })
  }

  #connect(one: number, other: number): void {
    if (this.#connections.has(`${one}>${other}`)) return
    this.#connections.add(`${one}>${other}`).add(`${other}>${one}`)
    const ends = [one, other].map((id) => this.node(id).incarnation)
    if (ends.includes(undefined)) return void this.#forget(one, other)
    for (const [own, peer] of [ends, ends.toReversed()])
      this.#deliver(own, () => own.quorum.handlers.connected(peer.identity))
  }

  #forget(one: number, other: number): void {
    for (const pair of [`${one}>${other}`, `${other}>${one}`]) this.#connections.delete(pair)
  }

  #disconnect(node: SimulatedNode, id: number): void {
    const { incarnation } = node
    if (incarnation === undefined || this.node(id).incarnation !== undefined) return
    this.#deliver(incarnation, () => {
      for (const fail of incarnation.waiting.get(id) ?? [])
        fail(new PeerError('closed', `the connection with node ${id} closed`))
      incarnation.waiting.delete(id)
      incarnation.quorum.handlers.disconnected(id, 'closed')
    })
  }

  /** SIGSTOP. */
  hang(id: number): void {
    const { incarnation } = this.node(id)
    if (incarnation !== undefined) incarnation.stalled ??= []
  }

  /** SIGCONT. */
  resume(id: number): void {
    const { incarnation } = this.node(id)
    const calls = incarnation?.stalled ?? []
    if (incarnation !== undefined) incarnation.stalled = undefined
    for (const call of calls) call()
  }

  #deliver(incarnation: Incarnation, call: () => void): void {
    if (!incarnation.alive) return
    if (incarnation.stalled === undefined) call()
    else incarnation.stalled.push(call)
  }

  #clockOf(incarnation: Partial<Incarnation>): Clock {
    const { clock } = this
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after: (ms, call) => clock.after(ms, () => this.#deliver(incarnation as Incarnation, call)),
    }
  }

  #peers(id: number, incarnation: Incarnation): Peers {
    const deliverLater = (call: () => void): void => void this.clock.after(1 + this.random.below(2), call)
    const target = (to: PeerTarget): SimulatedNode | undefined => {
      const wanted = to.nodeId >= 0 ? to.nodeId : Number(/^n(\d+):/.exec(to.address ?? '')?.[1])
      return this.cut.has(`${id}>${wanted}`) ? undefined : this.nodes.get(wanted)
    }
    const copy = ({ header, attachments }: Payload): Payload => ({
      header: Uint8Array.from(header),
      attachments: attachments.map((bytes) => Uint8Array.from(bytes)),
    })
    return {
      connect: () => undefined,
      send: (to, service, payload) => {
        if (!incarnation.alive) return
        const sent = copy(payload)
        this.clock.after(1 + this.random.below(2) + (this.slowMs.get(to.nodeId) ?? 0), () => {
          const receiver = target(to)?.incarnation
          if (receiver !== undefined) this.#connect(id, receiver.identity.nodeId)
          if (receiver !== undefined)
            return this.#deliver(receiver, () => receiver.quorum.handlers.message(incarnation.identity, service, sent))
          if (to.nodeId < 0) return
          this.#forget(id, to.nodeId)
          this.#deliver(incarnation, () => incarnation.quorum.handlers.disconnected(to.nodeId, 'node is down'))
        })
      },
      request: (to, service, payload, timeoutMs) =>
        new Promise((resolve, reject) => {
          const waiting = incarnation.waiting.get(to.nodeId) ?? new Set()
          incarnation.waiting.set(to.nodeId, waiting.add(reject))
          this.#clockOf(incarnation).after(timeoutMs, () =>
            reject(new PeerError('timeout', `no response in ${timeoutMs} ms`)),
          )
          deliverLater(() => {
            const receiver = target(to)?.incarnation
            if (receiver === undefined)
              return this.#deliver(incarnation, () => reject(new PeerError('unreachable', 'node is down')))
            this.#connect(id, receiver.identity.nodeId)
            if (this.lose.requests > 0) return void this.lose.requests--
            this.#deliver(receiver, () => {
              receiver.quorum.handlers.request(incarnation.identity, service, copy(payload)).then(
                (response) => {
                  if (this.lose.responses > 0) this.lose.responses--
                  else if (receiver.alive) deliverLater(() => this.#deliver(incarnation, () => resolve(copy(response))))
                },
                (error: unknown) =>
                  deliverLater(() => this.#deliver(incarnation, () => reject(new PeerError('refused', String(error))))),
              )
            })
          })
        }),
      isConnected: (other) =>
        this.#connections.has(`${id}>${other}`) &&
        this.nodes.get(other)?.incarnation !== undefined &&
        !this.cut.has(`${id}>${other}`),
    }
  }

  /** Advances time until the promise settles. */
  async done<T>(what: string, promise: Promise<T>, limitMs?: number): Promise<T> {
    let settled = false
    void promise.then(
      () => (settled = true),
      () => (settled = true),
    )
    await this.clock.until(what, () => settled, limitMs)
    return promise
  }

  /** Waits for an active controller and returns its id. */
  leader(limitMs?: number): Promise<number> {
    return this.clock.until('an active controller', () => this.#active(), limitMs)
  }

  #active(): number | undefined {
    const active = [...this.nodes.values()].filter(
      ({ incarnation }) => incarnation?.stalled === undefined && incarnation?.quorum.raftStatus().isActive === true,
    )
    return active.sort((a, b) => (b.incarnation?.quorum.epoch ?? 0) - (a.incarnation?.quorum.epoch ?? 0))[0]?.self.id
  }

  /** Registers a broker as lib/node/start does, and sends heartbeats while its node runs. */
  async broker(id: number): Promise<number> {
    const { incarnation, self } = this.node(id)
    if (incarnation === undefined) return this.#notRunning()
    const { incarnationId } = incarnation.identity
    const own = this.#clockOf(incarnation)
    const register = { ...plainRegistration, brokerId: id, incarnationId, directoryId: self.directoryId } as const
    const { brokerEpoch } = await this.done(
      `broker ${id} registers`,
      this.#retryRegistration(() => incarnation.quorum.request(register, 10_000)),
    )
    const beat = async (): Promise<void> => {
      const metadataEndOffset = incarnation.quorum.image.endOffset
      const heartbeat = { ...plainBrokerHeartbeat, brokerId: id, brokerEpoch, metadataEndOffset } as const
      await incarnation.quorum.request(heartbeat, 3000).catch(() => undefined)
      own.after(500, () => void beat())
    }
    void beat()
    await this.clock.until(`broker ${id} is unfenced`, () => incarnation.quorum.image.brokers.get(id)?.fenced === false)
    return brokerEpoch
  }

  async #retryRegistration<T>(operation: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await operation()
      } catch (error) {
        if (!(error instanceof ApiError) || error.error !== 'DUPLICATE_BROKER_REGISTRATION') throw error
        await new Promise<void>((resolve) => void this.clock.after(50, resolve))
      }
    }
  }

  /** Waits until all running nodes have replayed the whole log. */
  async settled(): Promise<void> {
    const running = this.running
    await this.clock.until('all nodes have the same metadata', () => {
      const end = Math.max(...running.map((quorum) => quorum.raftStatus().logEndOffset))
      return running.every(({ image }) => image.endOffset === end)
    })
  }
}

/** A request to create a topic, optionally with a given id. */
export function create(
  name: string,
  topicId?: string,
  partitions = 2,
): Extract<ControllerRequest, { kind: 'createTopics' }> {
  return {
    kind: 'createTopics',
    validateOnly: false,
    topics: [{ name, topicId, partitions, replicationFactor: 1, assignments: [], configs: [] }],
  }
}

/** Waits for a request to fail; returns the error with its message. */
export async function refusal(request: Promise<unknown>): Promise<string> {
  const error: unknown = await request.then(
    () => 'none',
    (reason: unknown) => reason,
  )
  return error instanceof ApiError ? `${error.error}: ${error.message}` : String(error)
}

/** Forms a quorum of three voters, and waits for its first leader. */
export async function threeVoters(...options: ConstructorParameters<typeof QuorumWorld>) {
  const world = new QuorumWorld(...options)
  await world.form(3)
  return { world, leader: await world.leader() }
}
