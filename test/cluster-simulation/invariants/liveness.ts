/**
 * Checks that the state of a connection decides availability and never safety, and that it does not fence a broker
 * without a cause (docs/internals/failure-handling.md#liveness).
 */
import type { Millis, Offset, TopicId } from '../../../lib/common/ids.ts'
import type { BrokerRegistration } from '../../../lib/node/membership/broker-registration.ts'
import type { SimulatedNode } from '../cluster.ts'
import type { Scene } from '../faults/scene.ts'
import type { Plan } from '../plan.ts'
import { earlier } from '../releases.ts'
import type { Process } from '../world/process.ts'
import type { Fail, Invariants } from './internals.ts'

/** The default grace period, on the fastest clock. */
const graceMs: Millis = 150 / 1.2
/** The time after a fault in which a connection can still time out, and in which that loss counts as evidence. */
const aftermathMs: Millis = 20_000
/** An attempt to connect may have begun this long before the registration that it is attributed to. */
const attemptMs: Millis = 5000
const accessChanges = ['createAcls', 'deleteAcls', 'alterCredentials']

export function liveness({ cluster, world, internals }: Scene, plan: Plan, fail: Fail): Invariants {
  const { events, network } = world
  const leaseMs = Number(plan.configs['broker.session.timeout.ms'] ?? 2000)
  // Leases assume that clocks run at the same rate, and an earlier release does not keep these rules.
  const keepsLeases = earlier === undefined && plan.faults.every(({ kind }) => kind !== 'clock-rate')
  const registrations = new WeakMap<Process, BrokerRegistration>()
  const registeredAt = new WeakMap<Process, Millis>()
  /** The ends of the entries that have changed ACLs or credentials. */
  const accessEnds = new Set<Offset>()

  const wasQuiet = (one: SimulatedNode, other: SimulatedNode, since: Millis): boolean =>
    !network.wasDisturbed(one.machine, other.machine, since) &&
    !network.wasDisturbed(other.machine, one.machine, since) &&
    [one, other].every(({ process, running }) => running !== undefined && process.heldUntil < since)

  /** Whether a broker has recently been in contact with another one that had a lease and the change. */
  const couldKnow = (node: SimulatedNode, endOffset: Offset): boolean => {
    const since = events.now - 2 * leaseMs
    return (
      network.proxyStops.every((at) => at < since) &&
      cluster.nodes.some((peer) => {
        const { lease } = (peer.running && registrations.get(peer.process)) ?? {}
        const isLeased = lease !== undefined && lease.leasedSince < events.now + peer.process.clockBaseMs - 2 * leaseMs
        const isKnown = node.running.quorum.image.brokers.get(peer.id)?.fenced === false
        return isLeased && isKnown && peer.running.quorum.image.endOffset >= endOffset && wasQuiet(node, peer, since)
      })
    )
  }

  /** Runs in the process of a broker, after the return of a change that it may lack. */
  const checkBroker = (node: SimulatedNode, kind: string, endOffset: Offset, topicIds: readonly TopicId[]): void => {
    const { lease } = registrations.get(node.process) ?? {}
    if (node.running === undefined || lease === undefined || node.running.quorum.image.endOffset >= endOffset) return
    const hasLease = lease.leasedSince < Infinity
    if (hasLease && accessChanges.includes(kind) && accessEnds.has(endOffset))
      fail(`a revocation waits for the leases: node ${node.id} still has one, and lacks the ${kind} that has returned`)
    const mayServe = hasLease || (!lease.holdsRequests && couldKnow(node, endOffset))
    for (const topicId of mayServe ? topicIds : []) {
      const { partition } = internals.replica(node.id, { topicId, partition: 0 }) ?? {}
      if (partition?.role === 'leader' && partition.servingError('leader', 'wait') === 'NONE')
        fail(`a revocation waits for the leases: node ${node.id} serves ${partition.name}, whose deletion has returned`)
    }
  }

  return {
    brokerRegistered(registration) {
      registrations.set(events.current, registration)
      registeredAt.set(events.current, events.now)
    },
    changeReturned(request, endOffset) {
      const topicIds = request.kind === 'deleteTopics' ? request.topicIds : []
      if (!keepsLeases || (topicIds.length === 0 && !accessChanges.includes(request.kind))) return
      for (const node of cluster.nodes)
        if (node.running !== undefined && node.running.quorum.image.endOffset < endOffset)
          events.after(0, () => checkBroker(node, request.kind, endOffset, topicIds), node.process)
    },
    recordsProposed(records, image) {
      const controller = internals.node
      if (records.some(({ type }) => /acl|scram/i.test(type))) accessEnds.add(image.endOffset + 1)
      for (const { type, reason, brokerId, brokerEpoch } of records) {
        if (type !== 'fenceBroker' || reason !== 'connectionLost' || cluster.clones.size > 0) continue
        const broker = cluster.nodes[brokerId - 1]
        const since = Math.max(events.now - aftermathMs, (registeredAt.get(broker.process) ?? 0) - attemptMs)
        const isRegistered = registrations.get(broker.process)?.brokerEpoch === brokerEpoch
        const hasHadGrace = network.proxyStops.some((at) => at >= since && at <= events.now - graceMs)
        if (isRegistered && !hasHadGrace && wasQuiet(controller, broker, since))
          fail(`a lost connection fences only with current evidence: node ${controller.id} fences node ${brokerId}`)
      }
    },
  }
}
