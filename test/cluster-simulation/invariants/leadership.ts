/** Checks that no broker acts on a leadership that it has lost (docs/internals/failure-handling.md#the-lease). */
import type { LeaderEpoch, Millis, NodeId } from '../../../lib/common/ids.ts'
import type { Partition } from '../../../lib/node/broker/partition.ts'
import type { Plan } from '../plan.ts'
import type { Process } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'
import type { Fail, Internals, Invariants } from './internals.ts'

/** A leadership that another broker has taken over. */
interface Loss {
  readonly leaderEpoch: LeaderEpoch
  readonly successor: NodeId
  /** The time on the old leader's clock from which it must reject requests. */
  readonly deadline: Millis
}

/** A follower's confirmation lasts this long, regardless of the session timeout. */
const confirmationMs: Millis = 1500

const clockOf = ({ clockBaseMs, clockRate }: Process): Millis => clockBaseMs + currentWorld().events.now * clockRate

export function lostLeaderships(internals: Internals, { configs }: Plan, fail: Fail): Invariants {
  const leaseMs = Math.max(confirmationMs, Number(configs['broker.session.timeout.ms'] ?? 2000))
  /** A controller that has been replaced can renew leases until it notices that it has no majority. */
  const checkQuorumMs = 1.5 * Number(configs['controller.quorum.fetch.timeout.ms'] ?? 1000)
  const losses = new WeakMap<Process, Map<Partition, Loss>>()
  return {
    roleChanged({ role, image, topicPartition, leaderEpoch }) {
      if (role !== 'leader') return
      const { id: successor, running } = internals.node
      for (const id of image?.replicas ?? []) {
        const { node, partition } = internals.replica(id, topicPartition) ?? {}
        if (partition?.role !== 'leader' || partition.leaderEpoch >= leaderEpoch) continue
        // After an unclean election, the old leader has no reason to ask the successor.
        if (![...partition.image.isr, ...partition.image.elr].includes(successor)) continue
        const ofNode = losses.get(node.process) ?? new Map<Partition, Loss>()
        losses.set(node.process, ofNode)
        if (ofNode.get(partition)?.leaderEpoch === partition.leaderEpoch) continue
        const hasSameController = running !== undefined && node.running?.quorum.epoch === running.quorum.epoch
        const deadline = clockOf(node.process) + leaseMs + (hasSameController ? 0 : checkQuorumMs)
        ofNode.set(partition, { leaderEpoch: partition.leaderEpoch, successor, deadline })
      }
    },
    partitionRequestStarted(api) {
      const { current } = currentWorld().events
      const ofNode = losses.get(current)
      for (const [partition, { leaderEpoch, successor, deadline }] of ofNode ?? []) {
        const lateMs = clockOf(current) - deadline
        if (partition.leaderEpoch !== leaderEpoch) ofNode.delete(partition)
        else if (lateMs > 0 && partition.servingError('leader', 'wait') === 'NONE')
          fail(
            `node ${internals.node.id} started ${api} as the leader of ${partition.name}, which node ${successor} ` +
              `has taken over, ${Math.round(lateMs)} ms after its lease must have ended`,
          )
      }
    },
  }
}
