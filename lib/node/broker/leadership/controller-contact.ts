/** The interface through which a partition learns whether its role may be outdated. */
import type { ErrorName } from '../../../common/errors.ts'

/** The guarantee that a request needs. */
export type Need =
  | 'local' // The state of this replica, even if it has been replaced.
  | 'now' // The newest state that any reachable broker has.
  | 'wait' // The ability to wait for new records or acknowledgements.
  | 'acksAll' // A write with acks=all.

/** Whether this broker still receives leadership changes from the controller. */
export interface ControllerContact<Partition> {
  /**
   * True if the lease has expired, or this node cannot replay metadata. The partitions that this node leads may then
   * have new leaders elsewhere.
   */
  readonly isLost: boolean
  /**
   * Whether contact is lost, and another replica of the partition may have been elected since. For the need `now`, the
   * survivors of a cluster without a quorum are not considered replaced.
   */
  mayBeReplaced(partition: Partition, need?: Need): boolean
  confirmEnd(partition: Partition): Promise<ErrorName> | undefined
}
