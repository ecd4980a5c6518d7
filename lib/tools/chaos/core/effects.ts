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
  /** Faults that have killed or stopped a node with a replica. */
  readonly restarts: number
  /** Faults to which the cluster need not react, and which were in force under load. */
  readonly endured: number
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

/** Collects the reactions of the cluster. */
export class EffectFinder {
  readonly #reactions: { readonly t: Millis; readonly kind: Reaction }[] = []
  /** The newest state of each partition. */
  readonly #partitions = new Map<number, ViewEvent>()
  /** The last state that each broker has reported for each partition. */
  readonly #views = new Map<string, ViewEvent>()
  /** The replicas that are out of sync, with the broker that has reported them first. */
  readonly #outOfSync = new Map<string, NodeId>()
  /** The time until which each node has held a replica. */
  readonly #heldUntil = new Map<string, { readonly id: NodeId; readonly t: Millis }>()
  readonly #controllers = new Set<NodeId>()
  readonly #sendTimes = new Set<Millis>()
  #hasSeenQuorum = false

  add(event: ChaosEvent): void {
    if (event.e === 'sent') this.#sendTimes.add(event.t)
    else if (event.e === 'view') this.#addView(event)
    else if (event.e === 'controller') {
      if (this.#hasSeenQuorum) this.#reactions.push({ t: event.t, kind: 'elections' })
      this.#hasSeenQuorum = true
      this.#controllers.add(event.leader)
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
    const holders = [...this.#heldUntil.values()]
    const hitsReplica = (fault: FaultReport): boolean =>
      holders.some(({ id, t }) => fault.nodes.includes(id) && t >= fault.atMs)
    const restarts = faults.filter((fault) => exits.has(fault.kind) && hitsReplica(fault))
    const endured = faults.filter((fault) => {
      const isInvolved = hitsReplica(fault) || fault.nodes.some((id) => this.#controllers.has(id))
      // Without a quorum, the metadata cannot show that the writes have stopped.
      const isSilentOutage =
        Math.min(fault.unwritableMs, endOf(fault) - fault.atMs) >= outageMs &&
        !reactions.some(({ t }) => isDuring(fault, t))
      const counts = needsNoReaction(fault, faults, nodes) || (isSilentOutage && !restarts.includes(fault))
      return isInvolved && counts && this.#wasUnderLoad(fault)
    })
    const hadEffect = (fault: FaultReport): boolean =>
      restarts.includes(fault) || endured.includes(fault) || reactions.some(({ t }) => isDuring(fault, t))
    return {
      faults: faults.filter(hadEffect).map(({ id }) => id),
      leaderChanges: countOf('leaderChanges'),
      elections: this.#hasSeenQuorum ? countOf('elections') : null,
      isrShrinks: countOf('isrShrinks'),
      restarts: restarts.length,
      endured: endured.length,
    }
  }

  #wasUnderLoad(fault: FaultReport): boolean {
    const isDuring = (t: Millis): boolean => t > fault.atMs - minLoadMs && t < endOf(fault)
    return endOf(fault) - fault.atMs >= minLoadMs && [...this.#sendTimes].some(isDuring)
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
    // Metadata has no epoch for the ISR. All brokers report the same change, so only the first one is followed.
    for (const id of isr) {
      this.#heldUntil.set(`${partition} ${id}`, { id, t: Infinity })
      if (this.#outOfSync.get(`${partition} ${id}`) === broker) this.#outOfSync.delete(`${partition} ${id}`)
    }
    for (const id of newest?.replicas ?? []) if (!isAssigned(id)) this.#heldUntil.set(`${partition} ${id}`, { id, t })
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
