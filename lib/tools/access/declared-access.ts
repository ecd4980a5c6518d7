/** The ACLs, quotas and users that topics files declare. */
import type { EntityQuotas } from '../../client/admin/quotas.ts'
import type { Acl } from '../../common/acls.ts'

/** A user in a topics file. */
export interface DeclaredUser {
  readonly name: string
  /** Undefined if the file leaves the password unchanged, or if the user authenticates in another way. */
  readonly password: string | undefined
  readonly isAbsent: boolean
}

/** The declared access. A list is undefined if no file has its section, and it is then neither read nor pruned. */
export interface DeclaredAccess {
  readonly acls: readonly Acl[] | undefined
  /** Each entity appears once. */
  readonly quotas: readonly EntityQuotas[] | undefined
  readonly users: readonly DeclaredUser[]
}
