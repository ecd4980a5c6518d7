/**
 * Notifies the controller of replicas whose logs are damaged or offline, so that they leave the ISR and other replicas
 * lead. A replica with unreadable batches resigns only if they cannot be replaced (log-repairs.ts).
 */
import { ApiError } from '../../../common/errors.ts'
import type { BrokerEpoch, Millis, NodeId, TopicPartition } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import type { PartitionImage } from '../../metadata/image.ts'
import type { RecoveryQuorum } from '../divergence/recovery-quorum.ts'

/**
 * The defect of a replica's log. `unreadable`: a batch is corrupt, but appends work. `damaged`: the log rejects appends
 * or is offline until it is repaired. `offline`: the log stays unusable until the node restarts.
 */
export type LogDefect = 'unreadable' | 'damaged' | 'offline'

/**
 * The stages of a repair that has found no copy of a corrupt batch. `stuck`: it keeps trying. `needsNewCopy`: it waits
 * until the partition can do without the log. `suspended`: the replica is offline, and its log is being emptied.
 */
export type RepairStage = 'stuck' | 'needsNewCopy' | 'suspended'

/** A replica that may have a defect. */
export interface DefectiveReplica {
  readonly topicPartition: TopicPartition
  readonly image: PartitionImage | undefined
  readonly defect: LogDefect | undefined
  readonly repairStage: RepairStage | undefined
}

/** Dependencies of `Resignations`. */
export interface ResignationDeps {
  readonly brokerId: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly quorum: RecoveryQuorum
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The interval at which a resignation is repeated, because the controller ignores it while no other replica can take
 * over.
 */
const repeatMs: Millis = 1000

/** Whether another replica leads and this one cannot be elected, so that nothing depends on its log. */
export function isDispensable({ leader, isr, elr }: PartitionImage, nodeId: NodeId): boolean {
  return leader >= 0 && leader !== nodeId && !isr.includes(nodeId) && !elr.includes(nodeId)
}

/** Sends the replica resignations of one broker. */
export class Resignations {
  readonly #deps: ResignationDeps
  readonly #replicas = new Set<DefectiveReplica>()
  /** The timer of the next attempt, which is undefined only while no replica has a defect. */
  #timer: Timer | undefined

  constructor(deps: ResignationDeps) {
    this.#deps = deps
  }

  /** Resigns the replica for as long as it has a defect. */
  add(replica: DefectiveReplica): void {
    this.#replicas.add(replica)
    this.#timer ??= this.#deps.clock.after(0, () => void this.#resign())
  }

  close(): void {
    this.#replicas.clear()
    this.#timer?.cancel()
  }

  async #resign(): Promise<void> {
    const { brokerId, brokerEpoch, quorum, clock, logger } = this.#deps
    for (const replica of this.#replicas) if (replica.defect === undefined) this.#replicas.delete(replica)
    const replicas = [...this.#replicas].flatMap(({ topicPartition, image, defect, repairStage }) => {
      if (image === undefined || image.replicas.length === 1) return []
      const [isWritable, needsNewCopy] = [defect === 'unreadable', repairStage === 'needsNewCopy']
      const isObstacle = isWritable
        ? repairStage === 'stuck' && image.leader === brokerId
        : !isDispensable(image, brokerId)
      if (!isObstacle && !needsNewCopy) return []
      return { ...topicPartition, partitionEpoch: image.partitionEpoch, isWritable, needsNewCopy }
    })
    try {
      if (replicas.length > 0) await quorum.request({ kind: 'resignReplicas', brokerId, brokerEpoch, replicas })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      logger.debug(
        { err: error },
        'could not ask the controller to remove replicas with damaged logs from the ISR, retrying',
      )
    }
    this.#timer = this.#replicas.size === 0 ? undefined : clock.after(repeatMs, () => void this.#resign())
  }
}
