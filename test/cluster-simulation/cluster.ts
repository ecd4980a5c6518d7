/** The nodes of a simulated cluster. Each runs on its own machine, and starts as it does with `samsa node start`. */
import type { Address } from '../../lib/common/address.ts'
import type { Millis, NodeId, Uuid } from '../../lib/common/ids.ts'
import type { Logger, Random } from '../../lib/common/deps.ts'
import type { NodeLimits, RunningNode } from '../../lib/node/start/types.ts'
import { current, earlier } from './releases.ts'
import type { Shape } from './shape.ts'
import type { Disk } from './world/disk.ts'
import type { Machine, Process } from './world/process.ts'
import { currentWorld, type World } from './world/world.ts'

/** Writes a line to the human-readable trace, if tracing is enabled. */
export type Trace = (who: string, what: string | (() => string)) => void

/** The random source of the current simulated process. */
export const random: Random = {
  below: (bound) => currentWorld().events.current.random.below(bound),
  uuid: () => `A${currentWorld().events.current.random.bytes(16).toString('base64url').slice(1)}`,
}

/** A node with its machine and its current process. */
export interface SimulatedNode {
  readonly id: NodeId
  readonly machine: Machine
  /** Determines the node's ports. Equal to the node id, except for a clone. */
  readonly address: number
  readonly isBroker: boolean
  readonly isController: boolean
  process: Process | undefined
  running: RunningNode | undefined
  /** Whether its command line has `--initial-voters`. */
  hasInitialVoters: boolean
  hasBeenReady?: true
  runsEarlierRelease: boolean
  /** The last advice that the process has logged for an operator. */
  advice?: string | undefined
  /** Until this time the node may be cut off from the active controller, even though it can reach other nodes. */
  cutLinkUntil: Millis
}

/** Callbacks for failures that a node reports itself. */
export interface NodeTrouble {
  /** Called when a node fails to start, or exits because of an error. */
  ended(node: SimulatedNode, error: unknown): void
  /** Called when a node logs an error. `error` is the error object attached to the log line, if any. */
  loggedError(node: SimulatedNode, line: string, error: unknown): void
}

export const dataDir = '/data'
/** Timeout for a graceful shutdown. */
const longestStopMs: Millis = 20_000

/** A simulated cluster. All of its controllers are initial voters. */
export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[]
  /** Additional machines that use the same node id as one of `nodes`. */
  readonly clones = new Set<SimulatedNode>()
  /** The distinct messages that the nodes have logged. */
  readonly messages = new Set<string>()
  /** Nodes that start before this time run the earlier release. */
  upgradeAt: Millis = -Infinity
  limits: NodeLimits = {}
  /** The rack of each node, or none. */
  racks: readonly string[] = []
  /** Called after each start of a process. */
  onStart: ((node: SimulatedNode) => void) | undefined
  readonly #world: World
  readonly #trace: Trace
  readonly #clusterId: Uuid
  readonly #voters: readonly { readonly id: NodeId; readonly directoryId: Uuid; readonly address: string }[]
  readonly #settings: Readonly<Record<string, string>>
  readonly #trouble: NodeTrouble

  constructor(
    world: World,
    shape: Shape,
    settings: Readonly<Record<string, string>>,
    trace: Trace,
    trouble: NodeTrouble,
  ) {
    this.#world = world
    this.#trace = trace
    this.#settings = settings
    this.#trouble = trouble
    const uuid = (): Uuid => `A${world.random.bytes(16).toString('base64url').slice(1)}`
    this.#clusterId = uuid()
    this.nodes = shape.roles.map((roles, at) => ({
      id: at + 1,
      address: at + 1,
      machine: world.machine(`node ${at + 1}`),
      isBroker: roles !== 'controller',
      isController: roles !== 'broker',
      process: undefined,
      running: undefined,
      hasInitialVoters: roles !== 'broker',
      runsEarlierRelease: false,
      cutLinkUntil: -Infinity,
    }))
    this.#voters = this.nodes
      .filter(({ isController }) => isController)
      .map(({ id }) => ({ id, directoryId: uuid(), address: `127.0.0.1:${peerPort(id)}` }))
  }

  /** The brokers and their client addresses. */
  get brokers(): readonly (Address & { readonly id: NodeId })[] {
    return this.nodes
      .filter(({ isBroker }) => isBroker)
      .map(({ id }) => ({ id, host: '127.0.0.1', port: clientPort(id) }))
  }

  startAll(): void {
    for (const node of this.nodes) this.start(node)
  }

  /** Starts the node's process. */
  start(node: SimulatedNode): void {
    if (node.process?.isAlive === true || !(this.nodes.includes(node) || this.clones.has(node))) return
    if (!node.machine.isUp) {
      node.machine.isUp = true
      node.machine.boot++
      this.#world.network.booted(node.machine)
    }
    const { name } = node.machine
    const release = (this.#world.events.now < this.upgradeAt ? earlier : undefined) ?? current
    const { resolveConfig, startNode } = release
    const process = this.#world.start(name, node.machine, () => {
      const starting = startNode({
        config: resolveConfig(new Map(this.#configOf(node).map(([key, value]) => [key, { value, where: 'test' }]))),
        clusterId: this.#clusterId,
        initialVoters: node.hasInitialVoters ? this.#voters : [],
        logger: this.#logger(node),
        random,
        limits: this.limits,
        onFailure: (error) => this.#end(node, error),
      })
      starting.then(
        (running) => {
          // A node can fail in the turn in which it becomes ready.
          if (process.isAlive) Object.assign(node, { running, hasBeenReady: true })
        },
        (error: unknown) => this.#end(node, error),
      )
    })
    node.process = process
    node.advice = undefined
    node.runsEarlierRelease = release !== current
    this.#trace(name, release === current ? 'starts' : 'starts the earlier release')
    this.onStart?.(node)
  }

  /** Kills the node's process immediately. */
  kill(node: SimulatedNode): void {
    this.#trace(node.machine.name, 'is killed')
    node.process?.kill()
    node.running = undefined
  }

  /** Shuts the node down gracefully, as SIGTERM does, and then calls `ended`. Kills the node after a timeout. */
  stop(node: SimulatedNode, ended: (how: 'stopped' | 'killed') => void): void {
    const { process, running } = node
    if (process === undefined || running === undefined) return ended('killed')
    this.#trace(node.machine.name, 'is stopped')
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

  /** Kills a node and replaces its disk with `copy`, or with an empty disk if there is no copy. */
  replaceDisk(node: SimulatedNode, copy?: Disk): void {
    this.kill(node)
    this.#trace(node.machine.name, copy === undefined ? 'gets an empty disk' : 'gets an older copy of its disk')
    this.#world.replaceDisk(node.machine, copy)
  }

  /** Sets up another machine with the config of a node and a copy of its disk, but with its own address. */
  clone(node: SimulatedNode, copy: Disk): SimulatedNode {
    const machine = this.#world.machine(`clone of node ${node.id}`)
    machine.disk.delayMs = node.machine.disk.delayMs
    this.#world.replaceDisk(machine, copy)
    const clone = { ...node, machine, address: 50 + node.id, process: undefined, running: undefined }
    this.clones.add(clone)
    return clone
  }

  /** Kills a clone permanently. */
  retire(clone: SimulatedNode): void {
    this.kill(clone)
    this.clones.delete(clone)
  }

  /** Cuts the power of the node's machine. `share` is the fraction of unflushed data that survives. */
  losePower(node: SimulatedNode, share: number): void {
    this.#trace(node.machine.name, 'loses power')
    node.machine.isUp = false
    node.process?.kill()
    node.running = undefined
    node.machine.disk.losePower(share)
  }

  /** Whether the node with this client port was paused or cut off from the quorum at any time after `since`. */
  wasAlone(port: number, since: Millis): boolean {
    const node = this.nodes.find(({ id }) => clientPort(id) === port)
    if (node === undefined) return false
    const { network } = this.#world
    const { machine, process } = node
    const voters = this.nodes.filter((other) => other !== node && other.isController)
    return (
      Math.max(process?.heldUntil ?? -1, node.cutLinkUntil) >= since ||
      (voters.length > 0 &&
        voters.every(
          (other) =>
            network.wasDisturbed(machine, other.machine, since) || network.wasDisturbed(other.machine, machine, since),
        ))
    )
  }

  #end(node: SimulatedNode, error: unknown): void {
    this.#trace(node.machine.name, `ends: ${String(error)}`)
    this.kill(node)
    const hasTwin = [...this.clones].some(({ id }) => id === node.id)
    // A process that is rejected for a duplicate node id is expected to exit. The operator decides which process
    // remains.
    if (!hasTwin || !String(error).includes('another running node has node.id')) this.#trouble.ended(node, error)
  }

  #configOf({ id, address, isBroker, isController }: SimulatedNode): (readonly [string, string])[] {
    const sasl = 'sasl.enabled.mechanisms' in this.#settings ? `SASL_PLAINTEXT://127.0.0.1:${saslPort(address)},` : ''
    return Object.entries({
      'node.id': String(id),
      'process.roles': [...(isBroker ? ['broker'] : []), ...(isController ? ['controller'] : [])].join(','),
      listeners: `${isBroker ? `PLAINTEXT://127.0.0.1:${clientPort(address)},${sasl}` : ''}CONTROLLER://127.0.0.1:${peerPort(address)}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': this.#voters.map(({ address }) => address).join(','),
      'controller.quorum.auto.join.enable': String(isController),
      'log.dir': dataDir,
      'group.initial.rebalance.delay.ms': '0',
      'samsa.disk.reserve.bytes': '0',
      ...(this.racks.length > 0 ? { 'broker.rack': this.racks[id - 1] as string } : {}),
      ...this.#settings,
    })
  }

  #logger(node: SimulatedNode): Logger {
    const who = node.machine.name
    const line =
      (level: string) =>
      (fields: object, message: string): void => {
        this.messages.add(message)
        if ('advice' in fields) node.advice = fields.advice as string | undefined
        this.#trace(who, () => `${level} ${message} ${fieldsText(fields)}`)
      }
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

export const saslPort = (address: number): number => 9200 + address
export const clientPort = (address: number): number => 9000 + address
const peerPort = (address: number): number => 9100 + address

function fieldsText(fields: object): string {
  return JSON.stringify(fields, (_, value: unknown) => (value instanceof Error ? value.message : value))
}
