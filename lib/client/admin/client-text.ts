/** Formats clients and their rejections for the command line and the web UI. */
import type { AclOperation } from '../../common/acls.ts'
import { type Rejection, reasonOf } from '../../common/client-rejections.ts'
import type { ErrorName } from '../../common/errors.ts'
import { printable } from '../../common/printable.ts'
import { describeDenial, withUser } from '../acl-denials.ts'

/** Formats the name in a principal, such as `app` for `User:app`. */
export function userOf(principal: string): string {
  return printable(nameIn(principal))
}

/** Formats the `acks` of a producer. */
export function acksText(acks: number | null): string {
  return acks === null ? '-' : acks === -1 ? 'all' : String(acks)
}

/** Returns the remedy for a rejection. For a denial, it is the command that grants the permission. */
export function remedyOf({ reason, resourceType, resourceName, detail }: Rejection, principal: string): string {
  const about = { [resourceType]: resourceName, operation: detail as AclOperation }
  const command = describeDenial(reason as ErrorName, about)?.command
  return command === undefined ? reasonOf(reason).remedy : `To allow it: ${withUser(command, nameIn(principal))}`
}

function nameIn(principal: string): string {
  return principal.replace(/^User:/, '')
}
