/**
 * Injects the faults of a schedule: waits until a fault is due and the cluster is healthy, chooses the node, injects
 * the fault and heals it. Tracks all active faults, so that none outlives the run.
 */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { FaultEvent, HealedEvent } from './core/events.ts'
import {
  describeNumbers,
  extraHoldMs,
  type FaultShape,
  type FaultTarget,
  isOfApplication,
  type PlannedFault,
} from './core/schedule.ts'
import { delay } from '../../io/delay.ts'
import type { ChaosDeps } from './deps.ts'
import { defaultPace } from './pace.ts'
import { type FaultKind, faultTable, injectionOf } from '../../common/fault-table.ts'
import { faultCommand } from './core/fault-script.ts'

/** The part of a run's history that the fault injector writes to. */
export interface FaultLog {
  /** Milliseconds since the start of the run. */
  now(): Millis
  add(event: FaultEvent | HealedEvent): void
  /** Records an error that is expected during faults. */
  trouble(who: string, error: unknown): void
}

/** The cluster's state, as the fault injector needs it. */
export interface ClusterState {
  readonly nodes: readonly NodeId[]
  /** Node-local faults are requested through the node's client listener, which only brokers have. */
  readonly brokers: readonly NodeId[]
  leaderOf(partition: number): NodeId | undefined
  /**
   * Whether all brokers respond, all replicas are in sync, and every partition has acknowledged a write since
   * `sinceMs`.
   */
  isHealthy(sinceMs: Millis): boolean
  /** How long a fault waits for a healthy cluster. Defaults to 10 s. */
  readonly patienceMs?: Millis | undefined
  /** Prolongs the faults that the cluster detects by this timeout. Without it, faults last as planned. */
  readonly sessionTimeoutMs?: Millis | undefined
}

const defaultPatienceMs: Millis = 10_000
/** How long a failed injection is retried. */
const injectionTimeoutMs: Millis = 5000

/** How much earlier a mild fault starts than the fault that it accompanies. */
const mildLeadMs: Millis = 700

/** The minimum age of a backup before a rollback, so that it lacks acknowledged records. */
const backupAgeMs: Millis = 1500
/**
 * The restart delay of the last node after an outage. It exceeds the broker session timeout, so that the node cannot be
 * elected.
 */
const lastStartMs: Millis = 5000

/** The affected nodes, and how to heal the fault. */
interface InjectedFault {
  readonly nodes: readonly NodeId[]
  /** Why the node was chosen, such as ", the controller". */
  readonly as?: string
  readonly heal: () => Promise<void>
}

/** An active fault, for display. */
export interface FaultInForce {
  readonly id: number
  readonly what: string
}

/** Injects and heals the faults of one run. */
export class FaultInjector {
  readonly #deps: ChaosDeps
  readonly #cluster: ClusterState
  readonly #recorder: FaultLog
  readonly #clock: Clock
  readonly #signal: AbortSignal
  /** Nodes that were killed, stopped or paused and are not running again. */
  readonly #down = new Map<NodeId, 'gone' | 'paused'>()
  /**
   * Nodes with a backup. Each node is backed up only once, so later rollbacks restore a copy from an earlier process.
   */
  readonly #backedUp = new Set<NodeId>()
  /** The shell command of each injected node fault, by id. */
  readonly commands = new Map<number, string>()
  #inForce: FaultInForce[] = []
  #nextId = 1
  #missed = 0
  #crashes = 0

  constructor(deps: ChaosDeps, cluster: ClusterState, recorder: FaultLog, signal: AbortSignal) {
    this.#deps = deps
    this.#cluster = cluster
    this.#recorder = recorder
    this.#clock = deps.client.clock
    this.#signal = signal
  }

  /** The active faults. */
  get inForce(): readonly FaultInForce[] {
    return this.#inForce
  }

  /** Number of faults so far, including failed injections. */
  get begun(): number {
    return this.#nextId - 1
  }

  /** Number of failed injections. */
  get missed(): number {
    return this.#missed
  }

  /** Number of nodes that exited unexpectedly. */
  get crashes(): number {
    return this.#crashes
  }

  /** Injects faults until `untilMs` of the run, or until it is interrupted. */
  async run(schedule: readonly PlannedFault[], untilMs: Millis): Promise<void> {
    await this.#injectUntil(schedule, untilMs)
    await this.#until(() => this.#recorder.now() >= untilMs)
  }

  /** Like `run`, but continues beyond `untilMs` until the last fault has been injected. */
  async runAll(schedule: readonly PlannedFault[], untilMs: Millis): Promise<void> {
    await this.#injectUntil(schedule, Infinity)
    await this.#until(() => this.#recorder.now() >= untilMs)
  }

  /** Stops counting exits until the next `restore`, because a scenario may kill any node. */
  expectExits(): void {
    for (const node of this.#cluster.nodes) this.#down.set(node, 'gone')
  }

  async #injectUntil(schedule: readonly PlannedFault[], untilMs: Millis): Promise<void> {
    const begunAt = this.#recorder.now()
    let lateMs = begunAt
    let healedAt = begunAt
    for (const fault of schedule) {
      const dueAt = fault.atMs + lateMs
      if (!fault.hasty) {
        const { patienceMs = defaultPatienceMs } = this.#cluster
        const waitUntilMs = Math.min(this.#recorder.now() + patienceMs, untilMs)
        await this.#until(() => this.#cluster.isHealthy(healedAt) || this.#recorder.now() >= waitUntilMs)
      }
      await this.#until(() => this.#recorder.now() >= Math.min(dueAt, untilMs))
      // A run without any fault would pass without having tested anything, so the first fault is never too late.
      if (this.#signal.aborted || (this.#recorder.now() >= untilMs && this.begun > 0)) break
      await this.inject({ ...fault, holdMs: fault.holdMs + extraHoldMs(fault.kind, this.#cluster.sessionTimeoutMs) })
      healedAt = this.#recorder.now()
      // A late fault delays the following faults, so that the intervals between them are preserved.
      lateMs = Math.max(lateMs, healedAt - fault.atMs - fault.holdMs)
    }
  }

  /**
   * Resumes and restarts nodes and heals all injected faults. Continues after an error and throws the first one at the
   * end.
   */
  async restore(): Promise<void> {
    const { actions, processes } = this.#deps
    const failures: unknown[] = []
    const attempt = async (work: () => Promise<void>): Promise<void> => {
      await work().catch((error: unknown) => failures.push(error))
    }
    const states = await processes()
    const paused = [...states].filter(([, state]) => state === 'paused').map(([node]) => node)
    await Promise.all(paused.map((node) => attempt(() => actions.resume(node))))
    const gone = [...states].filter(([, state]) => state === 'gone').map(([node]) => node)
    for (const node of gone) if (!this.#down.has(node)) this.#crashed(node)
    await Promise.all(gone.map((node) => attempt(() => actions.start(node))))
    await attempt(() => this.#retrying(() => actions.heal()))
    this.#down.clear()
    this.#inForce = []
    if (failures.length > 0) throw failures[0]
  }

  /** Records a fault that `work` injects and heals. If `work` fails, the fault counts as missed. */
  async during(kind: string, what: string, work: () => Promise<void>): Promise<void> {
    const id = this.#nextId++
    this.#recorder.add({ e: 'fault', t: this.#recorder.now(), id, kind, nodes: [], what })
    this.#inForce = [...this.#inForce, { id, what: kind }]
    await work().catch((error: unknown) => this.#recordMiss(id, kind, error))
    await this.#end({ id, made: { nodes: [], heal: () => Promise.resolve() } })
  }

  #recordMiss(id: number, kind: string, error: unknown): void {
    if (!this.#signal.aborted) this.#missed++
    this.#recorder.trouble(`fault ${id} (${kind})`, error)
  }

  /** Injects one fault now, and heals it when its time is over. */
  async inject(fault: PlannedFault): Promise<void> {
    // The mild fault starts first: with a slow disk or network, a crash interrupts more work.
    const companion = fault.with === undefined ? undefined : await this.#begin(fault.with, this.#nextId + 1)
    if (companion !== undefined) {
      const mainFaultAt = this.#recorder.now() + mildLeadMs
      await this.#until(() => this.#recorder.now() >= mainFaultAt)
    }
    const main = await this.#begin(fault)
    const end = this.#recorder.now() + fault.holdMs
    await this.#until(() => this.#recorder.now() >= end)
    // The mild fault also ends last, because healing it may require a node that is down until the main fault ends.
    for (const injected of [main, companion]) if (injected !== undefined) await this.#end(injected)
    await this.#reviveCrashed()
  }

  async #begin(
    shape: FaultShape & { readonly holdMs?: Millis },
    beside?: number,
  ): Promise<{ readonly id: number; readonly made: InjectedFault } | undefined> {
    const id = this.#nextId++
    try {
      const injected = await this.#retrying(() => this.#make(shape))
      if (!isOfApplication(shape.kind)) this.commands.set(id, faultCommand(shape, injected.nodes, shape.holdMs))
      const what = isOfApplication(shape.kind)
        ? `${shape.kind}${injected.as ?? ''}`
        : `${shape.kind === 'kill-all' ? 'kill' : shape.kind} node${injected.nodes.length === 1 ? '' : 's'} ${injected.nodes.join(', ')}${injected.as ?? ''}${describeNumbers(shape)}`
      this.#recorder.add({
        e: 'fault',
        t: this.#recorder.now(),
        id,
        kind: shape.kind,
        nodes: injected.nodes,
        what,
        ...(beside === undefined ? {} : { beside }),
      })
      this.#inForce = [...this.#inForce, { id, what }]
      return { id, made: injected }
    } catch (error) {
      this.#recordMiss(id, shape.kind, error)
      return undefined
    }
  }

  async #end({ id, made: injected }: { readonly id: number; readonly made: InjectedFault }): Promise<void> {
    try {
      await this.#retrying(injected.heal)
    } catch (error) {
      this.#recorder.trouble(`end of fault ${id}`, error)
    }
    this.#inForce = this.#inForce.filter((each) => each.id !== id)
    this.#recorder.add({ e: 'healed', t: this.#recorder.now(), id })
  }

  async #make(shape: FaultShape): Promise<InjectedFault> {
    const { actions } = this.#deps
    const all = this.#cluster.nodes
    const { kind, target, peerPlace = 0 } = shape
    const row = faultTable[kind]
    if (row.scope === 'application') return this.#hitApplication(kind, target)
    if (row.scope === 'allProcesses') return this.#takeDown(all, (node) => actions.kill(node), 'gone')
    if (row.scope === 'directory') return this.#loseDisk(kind, shape)
    // A node that is down cannot receive a request.
    const candidates = row.scope === 'process' ? all : this.#cluster.brokers.filter((id) => !this.#down.has(id))
    const { node, as } = await this.#find(target, candidates)
    if (row.scope === 'process') {
      const how = row.repair === 'resume' ? 'paused' : 'gone'
      return { ...(await this.#takeDown([node], () => actions[row.action](node), how)), as }
    }
    const others = all.filter((id) => id !== node)
    const peer = row.scope === 'link' ? others[peerPlace] : undefined
    await actions.inject(
      row.scope === 'sides' ? { scope: 'sides', groups: [[node], others] } : injectionOf(kind, shape, node, peer),
    )
    const heal = (): Promise<void> => actions.heal()
    return peer === undefined ? { nodes: [node], as, heal } : { nodes: [node, peer], heal }
  }

  /** Waits until other nodes have all of the node's data, so that the last complete replica is never destroyed. */
  async #loseDisk(kind: FaultKind, { target, isDuringOutage }: FaultShape): Promise<InjectedFault> {
    const { actions, disks } = this.#deps
    if (disks === undefined) throw new Error('the nodes have no directories')
    const all = this.#cluster.nodes
    const { node, as } = await this.#find(target, all)
    if (kind === 'rollback' && !this.#backedUp.has(node)) {
      await disks.backUp(node)
      this.#backedUp.add(node)
      await delay(this.#clock, backupAgeMs)
    }
    await disks.untilRedundant(node)
    const down = isDuringOutage === true ? all : [node]
    await this.#takeDown(down, (each) => actions.kill(each), 'gone')
    await (kind === 'wipe' ? disks.wipe(node) : disks.rollBack(node))
    // Delaying one node gives the remaining majority a chance to elect the node that lost its data.
    const last = down.findLast((each) => each !== node)
    const start = async (each: NodeId): Promise<void> => {
      if (each === last) await delay(this.#clock, lastStartMs + extraHoldMs('pause', this.#cluster.sessionTimeoutMs))
      await actions.start(each)
      this.#down.delete(each)
    }
    return { nodes: [node], as, heal: async () => void (await Promise.all(down.map(start))) }
  }

  /** Injects a fault into an application process. No node is affected. */
  async #hitApplication(kind: FaultKind, target: FaultTarget): Promise<InjectedFault> {
    const { application } = this.#deps
    if (application === undefined) throw new Error('this run has no application to inject the fault into')
    const instance = 1 + (target.who === 'process' ? target.place % application.count : 0)
    const as = application.count === 1 ? '' : ` process ${instance}`
    if (kind === 'app-pause') {
      await application.pause(instance)
      return { nodes: [], as, heal: () => application.resume(instance) }
    }
    await (kind === 'app-kill' ? application.kill(instance) : application.stop(instance))
    return { nodes: [], as, heal: () => application.start(instance) }
  }

  /** Takes nodes down, and returns a function that brings them back. */
  async #takeDown(
    nodes: readonly NodeId[],
    takeDown: (node: NodeId) => Promise<void>,
    how: 'gone' | 'paused',
  ): Promise<InjectedFault> {
    const { actions } = this.#deps
    for (const node of nodes) this.#down.set(node, how)
    await Promise.all(nodes.map(takeDown))
    const heal = async (): Promise<void> => {
      await Promise.all(nodes.map((node) => (how === 'paused' ? actions.resume(node) : actions.start(node))))
      for (const node of nodes) this.#down.delete(node)
      // Healing ends the probation of a node that was paused. Without chaos.enabled, the probation just runs out.
      if (how === 'paused') await actions.heal().catch(() => undefined)
    }
    return { nodes, heal }
  }

  /** Resolves the target to a node, or falls back to another node if the target is not available. */
  async #find(
    target: FaultTarget,
    candidates: readonly NodeId[],
  ): Promise<{ readonly node: NodeId; readonly as: string }> {
    const wanted = await this.#wanted(target)
    if (wanted !== undefined && candidates.includes(wanted)) {
      return {
        node: wanted,
        as:
          target.who === 'controller'
            ? ', the controller'
            : target.who === 'leader'
              ? `, leader of partition ${target.partition}`
              : '',
      }
    }
    const node = candidates[target.who === 'node' ? target.place % candidates.length : 0]
    if (node === undefined) throw new Error('no node is available for this fault at the moment')
    return { node, as: '' }
  }

  async #wanted(target: FaultTarget): Promise<NodeId | undefined> {
    switch (target.who) {
      case 'controller':
        return this.#deps.controller()
      case 'leader':
        return this.#cluster.leaderOf(target.partition)
      case 'node':
        return this.#cluster.nodes[target.place % this.#cluster.nodes.length]
      case 'all':
      case 'process':
        return undefined
    }
  }

  /** Counts and restarts nodes that exited unexpectedly, so that the run can continue. */
  async #reviveCrashed(): Promise<void> {
    for (const [node, state] of await this.#deps.processes()) {
      if (state !== 'gone' || this.#down.has(node)) continue
      this.#crashed(node)
      await this.#deps.actions.start(node).catch((error: unknown) => this.#recorder.trouble(`node ${node}`, error))
    }
  }

  #crashed(node: NodeId): void {
    this.#crashes++
    this.#recorder.trouble(`node ${node}`, 'exited on its own')
  }

  async #retrying<T>(work: () => Promise<T>): Promise<T> {
    const deadline = this.#clock.monotonic() + injectionTimeoutMs
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (this.#clock.monotonic() > deadline) throw error
        await delay(this.#clock, 200)
      }
    }
  }

  async #until(condition: () => boolean): Promise<void> {
    const { injectorPollMs } = this.#deps.pace ?? defaultPace
    while (!this.#signal.aborted && !condition()) await delay(this.#clock, injectorPollMs)
  }
}
