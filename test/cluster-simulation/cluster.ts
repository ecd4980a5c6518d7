/** Nodes of a simulated cluster, each with a machine of its own, as `samsa node start` runs them. */
import type { Address } from '../../lib/common/address.ts'
import type { Millis, NodeId, Uuid } from '../../lib/common/ids.ts'
import type { Logger, Random } from '../../lib/common/ports.ts'
import type { RunningNode } from '../../lib/node/start/types.ts'
import { current, earlier } from './releases.ts'
import type { Machine, Process } from './world/process.ts'
import { currentWorld, type World } from './world/world.ts'

/** What a run writes down for people, if anyone wants to read it. */
export type Trace = (who: string, what: string | (() => string)) => void

/** Randomness of the current process. */
export const random: Random = {
  below: (bound) => currentWorld().events.current.random.below(bound),
  uuid: () => `A${currentWorld().events.current.random.bytes(16).toString('base64url').slice(1)}`,
}

/** A node, and what runs of it. */
export interface SimulatedNode {
  readonly id: NodeId
  readonly machine: Machine
  process: Process | undefined
  running: RunningNode | undefined
  /** Its first disk is gone, and with it the vote that it had from the beginning. */
  hasLostDisk: boolean
  /** Until then it may not reach the active controller, although it reaches another node. */
  cutLinkUntil: Millis
}

/** What a node reports of its own accord. */
export interface NodeTrouble {
  /** It could not start, or ended itself. */
  ended(node: SimulatedNode, error: unknown): void
  /** `error` is the one in the line, if any. */
  loggedError(node: SimulatedNode, line: string, error: unknown): void
}

const dataDir = '/data'
/** How long a node may take to stop. */
const longestStopMs: Millis = 20_000

/** A cluster whose first voters are all its nodes. */
export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[]
  /** When a machine last lost power. */
  lostPowerAt: Millis = -Infinity
  /** Nodes that start before then run the earlier release. */
  upgradeAt: Millis = -Infinity
  readonly #world: World
  readonly #trace: Trace
  readonly #clusterId: Uuid
  readonly #voters: readonly { readonly id: NodeId; readonly directoryId: Uuid; readonly address: string }[]
  readonly #settings: Readonly<Record<string, string>>
  readonly #trouble: NodeTrouble

  constructor(world: World, settings: Readonly<Record<string, string>>, trace: Trace, trouble: NodeTrouble) {
    this.#world = world
    this.#trace = trace
    this.#settings = settings
    this.#trouble = trouble
    const uuid = (): Uuid => `A${world.random.bytes(16).toString('base64url').slice(1)}`
    this.#clusterId = uuid()
    this.nodes = [1, 2, 3].map((id) => ({
      id,
      machine: world.machine(`node ${id}`),
      process: undefined,
      running: undefined,
      hasLostDisk: false,
      cutLinkUntil: -Infinity,
    }))
    this.#voters = this.nodes.map(({ id }) => ({ id, directoryId: uuid(), address: `127.0.0.1:${peerPort(id)}` }))
  }

  get bootstrap(): readonly Address[] {
    return this.nodes.map(({ id }) => ({ host: '127.0.0.1', port: clientPort(id) }))
  }

  startAll(): void {
    for (const node of this.nodes) this.start(node)
  }

  /** Starts the node's process. */
  start(node: SimulatedNode): void {
    if (node.process?.isAlive === true) return
    if (!node.machine.isUp) {
      node.machine.isUp = true
      node.machine.boot++
      this.#world.network.booted(node.machine)
    }
    const name = `node ${node.id}`
    const release = (this.#world.events.now < this.upgradeAt ? earlier : undefined) ?? current
    const { resolveConfig, startNode } = release
    const process = this.#world.start(name, node.machine, () => {
      const starting = startNode({
        config: resolveConfig(new Map(this.#configOf(node.id).map(([key, value]) => [key, { value, where: 'test' }]))),
        clusterId: this.#clusterId,
        initialVoters: node.hasLostDisk ? [] : this.#voters,
        logger: this.#logger(node),
        random,
        onFailure: (error) => this.#end(node, error),
      })
      starting.then(
        (running) => {
          if (node.process === process) node.running = running
        },
        (error: unknown) => this.#end(node, error),
      )
    })
    node.process = process
    this.#trace(name, release === current ? 'starts' : 'starts the earlier release')
  }

  /** Ends the node's process at once. */
  kill(node: SimulatedNode): void {
    this.#trace(`node ${node.id}`, 'is killed')
    node.process?.kill()
    node.running = undefined
  }

  /** Ends the node's process as SIGTERM does, and then calls back; kills it if that takes too long. */
  stop(node: SimulatedNode, ended: (how: 'stopped' | 'killed') => void): void {
    const { process, running } = node
    if (process === undefined || running === undefined) return ended('killed')
    this.#trace(`node ${node.id}`, 'is stopped')
    node.running = undefined
    let how: 'stopped' | 'killed' = 'killed'
    const { events } = this.#world
    process.onEnd(() => void events.after(0, () => ended(how), node.machine.kernel))
    const stop = async (): Promise<void> => {
      await running.stop()
      how = 'stopped'
      process.kill()
    }
    events.after(0, () => void stop(), process)
    events.after(longestStopMs, () => process.kill(), node.machine.kernel)
  }

  /** Replaces the disk of a node by an empty one; its process ends. */
  replaceDisk(node: SimulatedNode): void {
    this.kill(node)
    this.#trace(`node ${node.id}`, 'gets an empty disk')
    this.#world.replaceDisk(node.machine)
    node.hasLostDisk = true
  }

  /** Turns the node's machine off. `share` of what was not flushed is on its disk. */
  losePower(node: SimulatedNode, share: number): void {
    this.#trace(`node ${node.id}`, 'loses power')
    this.lostPowerAt = this.#world.events.now
    node.machine.isUp = false
    node.process?.kill()
    node.running = undefined
    node.machine.disk.losePower(share)
  }

  /** Whether the node with this port for clients was paused or cut off from the quorum at any time since then. */
  wasAlone(port: number, since: Millis): boolean {
    const node = this.nodes.find(({ id }) => clientPort(id) === port)
    if (node === undefined) return false
    const { network } = this.#world
    const { machine, process } = node
    return (
      Math.max(process?.heldUntil ?? -1, node.cutLinkUntil) >= since ||
      this.nodes.every(
        (other) =>
          other === node ||
          network.wasDisturbed(machine, other.machine, since) ||
          network.wasDisturbed(other.machine, machine, since),
      )
    )
  }

  #end(node: SimulatedNode, error: unknown): void {
    this.#trace(`node ${node.id}`, `ends: ${String(error)}`)
    this.kill(node)
    this.#trouble.ended(node, error)
  }

  #configOf(id: NodeId): (readonly [string, string])[] {
    return Object.entries({
      'node.id': String(id),
      'process.roles': 'broker,controller',
      listeners: `PLAINTEXT://127.0.0.1:${clientPort(id)},CONTROLLER://127.0.0.1:${peerPort(id)}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': this.#voters.map(({ address }) => address).join(','),
      'controller.quorum.auto.join.enable': 'true',
      'log.dir': dataDir,
      'default.replication.factor': '3',
      'min.insync.replicas': '2',
      'offsets.topic.replication.factor': '3',
      'transaction.state.log.replication.factor': '3',
      'transaction.state.log.min.isr': '2',
      'group.initial.rebalance.delay.ms': '0',
      'samsa.disk.reserve.bytes': '0',
      ...this.#settings,
    })
  }

  #logger(node: SimulatedNode): Logger {
    const who = `node ${node.id}`
    const line =
      (level: string) =>
      (fields: object, message: string): void =>
        this.#trace(who, () => `${level} ${message} ${fieldsText(fields)}`)
    const logger: Logger = {
      debug: () => undefined,
      info: line('info'),
      warn: line('warn'),
      error: (fields, message) => {
        line('error')(fields, message)
        this.#trouble.loggedError(node, `${message} ${fieldsText(fields)}`, 'err' in fields ? fields.err : undefined)
      },
      fatal: line('fatal'),
      child: () => logger,
    }
    return logger
  }
}

const clientPort = (id: NodeId): number => 9000 + id
const peerPort = (id: NodeId): number => 9100 + id

function fieldsText(fields: object): string {
  return JSON.stringify(fields, (_, value: unknown) => (value instanceof Error ? value.message : value))
}
