/**
 * Finds the evidence that faults have acted on a run's load. It comes from the brokers' metadata: a fault that ends
 * before the cluster reacts to it has tested no failover.
 */
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { FaultReport } from './downtime.ts'
import type { ChaosEvent, ViewEvent } from './events.ts'

/** The observed effects of a run's faults. */
export interface Effects {
  /** The ids of the faults that had an effect. */
  readonly faults: readonly number[]
  /** Includes a partition that has lost its leader, but not the election that follows. */
  readonly leaderChanges: number
  /** Elections of a controller. The number is null if the history does not record them. */
  readonly elections: number | null
  readonly isrShrinks: number
  /** The number of times that a node with a replica was killed or stopped. */
  readonly restarts: number
  /** Faults to which the cluster need not react, and which were in force under load. */
  readonly endured: number
  /** The longest time during a fault in which a partition acknowledged none of the records that were waiting. */
  readonly stalledMs: Millis
}

type Reaction = 'leaderChanges' | 'elections' | 'isrShrinks'

/** The kinds of faults, as schedules and as the observers of scenarios name them. */
const exits = new Set(['kill', 'kill-all', 'stop', 'wipe', 'rollback', 'down'])
const degradations = new Set(['skew', 'slow', 'disk-slow', 'diskSlow', 'cpu-slow', 'cpuSlow', 'disk-full', 'diskFull'])

/** A fault is recorded after its injection has returned, or after the next poll, so a reaction can precede it. */
const leadMs: Millis = 1000
/** Nodes that had no majority during a fault can react only after its end. */
const aftermathMs: Millis = 2000
/** A shorter fault is not known to have met a record, because send times have this precision. */
const minLoadMs: Millis = 500

/** A period in which a node was a replica of one of the run's partitions, or the active controller. */
interface Role {
  readonly id: NodeId
  readonly isReplica: boolean
  readonly from: Millis
  to: Millis
}

/** Collects the reactions of the cluster. */
export class EffectFinder {
  readonly #reactions: { readonly t: Millis; readonly kind: Reaction }[] = []
  /** The newest state of each partition. */
  readonly #partitions = new Map<number, ViewEvent>()
  /** The last state that each broker has reported for each partition. */
  readonly #views = new Map<string, ViewEvent>()
  /** The replicas that are out of sync, with the broker that has reported them first. */
  readonly #outOfSync = new Map<string, NodeId>()
  readonly #roles: Role[] = []
  /** The roles that have not ended, by partition, with -1 for the controller. */
  readonly #currentRoles = new Map<number, readonly Role[]>()
  /** The times at which records were sent, and the last acknowledgement, by partition. */
  readonly #writes = new Map<number, { readonly sendTimes: Set<Millis>; ackedAt: Millis }>()
  /** The long intervals between two acknowledgements of a partition. */
  readonly #gaps: { readonly partition: number; readonly from: Millis; readonly to: Millis }[] = []

  add(event: ChaosEvent): void {
    if (event.e === 'sent' || event.e === 'acked') {
      const { e, t, partition } = event
      const writes = this.#writes.get(partition) ?? { sendTimes: new Set(), ackedAt: t }
      this.#writes.set(partition, writes)
      if (e === 'sent') return void writes.sendTimes.add(t)
      if (t - writes.ackedAt >= leadMs) this.#gaps.push({ partition, from: writes.ackedAt, to: t })
      writes.ackedAt = t
    } else if (event.e === 'view') this.#addView(event)
    else if (event.e === 'controller') {
      if (this.#currentRoles.has(-1)) this.#reactions.push({ t: event.t, kind: 'elections' })
      this.#assign(-1, [event.leader], event.t)
    }
  }

  /** Attributes the reactions to the faults of a cluster with these nodes. */
  effectsOf(all: readonly FaultReport[], nodes: readonly NodeId[], sessionTimeoutMs: Millis = aftermathMs): Effects {
    // A shorter fault would have ended before any reaction.
    const outageMs = sessionTimeoutMs + leadMs
    // Client faults never affect the run's own clients.
    const faults = all.filter(({ kind }) => kind !== 'client')
    const isDuring = (fault: FaultReport, t: Millis): boolean =>
      t >= fault.atMs - leadMs && t <= endOf(fault) + aftermathMs
    const reactions = this.#reactions.filter(({ t }) => faults.some((fault) => isDuring(fault, t)))
    const countOf = (kind: Reaction): number => reactions.filter((reaction) => reaction.kind === kind).length
    const rolesDuring = (fault: FaultReport, ids: readonly NodeId[]): readonly Role[] =>
      this.#roles.filter(({ id, from, to }) => ids.includes(id) && from <= endOf(fault) && to >= fault.atMs)
    const restartsOf = (fault: FaultReport): number =>
      exits.has(fault.kind)
        ? fault.nodes.filter((id) => rolesDuring(fault, [id]).some(({ isReplica }) => isReplica)).length
        : 0
    const endured = faults.filter((fault) => {
      const isInvolved = sidesOf(fault, nodes).every((ids) => rolesDuring(fault, ids).length > 0)
      // Without a quorum, the metadata cannot show that the writes have stopped.
      const isSilentOutage = this.#stalledMs(fault) >= outageMs && !reactions.some(({ t }) => isDuring(fault, t))
      if (isSilentOutage && restartsOf(fault) === 0) return rolesDuring(fault, fault.nodes).length > 0
      return isInvolved && needsNoReaction(fault, faults, nodes) && this.#wasUnderLoad(fault)
    })
    const hadEffect = (fault: FaultReport): boolean =>
      restartsOf(fault) > 0 || endured.includes(fault) || reactions.some(({ t }) => isDuring(fault, t))
    return {
      faults: faults.filter(hadEffect).map(({ id }) => id),
      leaderChanges: countOf('leaderChanges'),
      elections: this.#currentRoles.has(-1) ? countOf('elections') : null,
      isrShrinks: countOf('isrShrinks'),
      restarts: faults.reduce((sum, fault) => sum + restartsOf(fault), 0),
      endured: endured.length,
      stalledMs: Math.round(Math.max(0, ...faults.map((fault) => this.#stalledMs(fault)))),
    }
  }

  #wasUnderLoad(fault: FaultReport): boolean {
    const isDuring = (t: Millis): boolean => t > fault.atMs - minLoadMs && t < endOf(fault)
    const sendTimes = [...this.#writes.values()].map((writes) => [...writes.sendTimes])
    return endOf(fault) - fault.atMs >= minLoadMs && sendTimes.some((times) => times.some(isDuring))
  }

  /** A gap between acknowledgements counts only from the first record that was sent in it. */
  #stalledMs(fault: FaultReport): Millis {
    const stalls = this.#gaps.map(({ partition, from, to }) => {
      if (to < fault.atMs || from > endOf(fault)) return 0
      const sentAt = [...(this.#writes.get(partition)?.sendTimes ?? [])].find((t) => t >= from) ?? to
      return Math.min(to, endOf(fault)) - Math.max(from, sentAt - minLoadMs, fault.atMs)
    })
    return stalls.reduce((longest, ms) => Math.max(longest, ms), 0)
  }

  /** Gives a role to these nodes, and ends it for all others. The first holders have had it from the start. */
  #assign(partition: number, ids: readonly NodeId[], t: Millis): void {
    const before = this.#currentRoles.get(partition)
    for (const role of before ?? []) if (!ids.includes(role.id)) role.to = t
    const added = ids.filter((id) => before?.some((role) => role.id === id) !== true)
    const roles = added.map((id) => ({ id, isReplica: partition >= 0, from: before ? t : -Infinity, to: Infinity }))
    this.#roles.push(...roles)
    this.#currentRoles.set(partition, [...(before ?? []).filter(({ to }) => to === Infinity), ...roles])
  }

  #addView(view: ViewEvent): void {
    const { t, broker, partition, leader, epoch, isr, replicas } = view
    // A replica that a reassignment has removed has not failed.
    const isAssigned = (id: NodeId): boolean => replicas?.includes(id) ?? true
    const [newest, previous] = [this.#partitions.get(partition), this.#views.get(`${broker} ${partition}`)]
    this.#views.set(`${broker} ${partition}`, view)
    if (newest !== undefined && epoch < newest.epoch) return
    this.#partitions.set(partition, view)
    if (newest !== undefined && newest.leader >= 0 && leader !== newest.leader && isAssigned(newest.leader))
      this.#reactions.push({ t, kind: 'leaderChanges' })
    // Histories of earlier releases have no replicas.
    this.#assign(partition, replicas ?? [...isr, ...(this.#currentRoles.get(partition) ?? []).map(({ id }) => id)], t)
    // Metadata has no epoch for the ISR. All brokers report the same change, so only the first one is followed.
    for (const id of isr)
      if (this.#outOfSync.get(`${partition} ${id}`) === broker) this.#outOfSync.delete(`${partition} ${id}`)
    for (const id of previous?.isr ?? []) {
      if (isr.includes(id) || !isAssigned(id) || this.#outOfSync.has(`${partition} ${id}`)) continue
      this.#outOfSync.set(`${partition} ${id}`, broker)
      this.#reactions.push({ t, kind: 'isrShrinks' })
    }
  }
}

function endOf({ healedMs }: FaultReport): Millis {
  return healedMs ?? Infinity
}

/** Returns the nodes of a fault, or both ends of its links. The load must use some node of each side. */
function sidesOf({ kind, nodes, peers }: FaultReport, all: readonly NodeId[]): readonly (readonly NodeId[])[] {
  if (kind === 'link') return nodes.map((id) => [id])
  return kind === 'slow' ? [nodes, peers ?? all.filter((id) => !nodes.includes(id))] : [nodes]
}

/** Returns whether a fault only degrades a node, or leaves no node that could react to it. */
function needsNoReaction(fault: FaultReport, faults: readonly FaultReport[], nodes: readonly NodeId[]): boolean {
  // Only the description shows whether a scheduled fault has cut its link.
  if (fault.kind === 'link') return !fault.what.includes('(cut')
  if (fault.kind !== 'pause') return degradations.has(fault.kind)
  const pauses = faults.filter(
    (other) => other.kind === 'pause' && other.atMs < endOf(fault) && endOf(other) > fault.atMs,
  )
  return nodes.every((id) => pauses.some((pause) => pause.nodes.includes(id)))
}
