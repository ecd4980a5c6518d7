/** Context for broker errors. */
import type { AclOperation } from '../common/acls.ts'

/** The resource and operation that an error refers to. Kafka's responses often omit them. */
export interface Subject {
  readonly topic?: string | undefined
  readonly partition?: number
  readonly group?: string
  readonly transactionalId?: string
  /** The ACL operation that the request requires. */
  readonly operation?: AclOperation
  /** Size of the rejected batch. */
  readonly bytes?: number
}
