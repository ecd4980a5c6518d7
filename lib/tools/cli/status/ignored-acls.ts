/** Finds nodes that have no authorizer even though the cluster has ACLs. */
import { listAcls } from '../../../client/admin/acls.ts'
import { ResponseError } from '../../../client/errors.ts'
import { aclsIgnored, everyAcl } from '../../../common/acls.ts'
import { queryNodes, type NodeAddress } from '../../local-cluster/node-client.ts'

/** Returns the ids of the nodes that do not enforce the cluster's ACLs. */
export async function nodesIgnoringAcls(
  nodes: readonly (NodeAddress & { readonly id: number })[],
  timeoutMs: number,
): Promise<readonly number[]> {
  const results = await Promise.all(
    nodes.map(async (node) => {
      const ignores = await queryNodes([node], timeoutMs, (cluster) => listAcls(cluster, everyAcl, timeoutMs)).then(
        () => false,
        (error: unknown) => error instanceof ResponseError && error.detail?.includes(aclsIgnored) === true,
      )
      return ignores ? [node.id] : []
    }),
  )
  return results.flat()
}
