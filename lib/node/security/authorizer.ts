/** The authorizer of a node, from its config and the ACLs of the cluster. */
import { StandardAuthorizer } from '../authorizer/authorizer.ts'
import type { Acl } from '../../common/acls.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { parseSuperUsers } from '../../config/security-configs.ts'

/**
 * Creates the authorizer. Returns undefined if `authorizer.class.name` is not set, in which case all operations are
 * allowed.
 */
export function configuredAuthorizer(
  config: BrokerConfig,
  acls: () => ReadonlyMap<string, Acl>,
): StandardAuthorizer | undefined {
  if ((config['authorizer.class.name'] ?? '') === '') return undefined
  const superUsers = parseSuperUsers(config['super.users'])
  return new StandardAuthorizer({ superUsers, allowsWithoutAcls: config['allow.everyone.if.no.acl.found'] }, acls)
}
