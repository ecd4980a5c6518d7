/** Verifies the address of a new voter. A voter that the others cannot reach would weaken the quorum unnoticed. */
import type { Uuid } from '../../common/ids.ts'
import type { Voter } from '../../../raft/replica.ts'
import type { Introduction } from '../rpc/introduction.ts'

/** Returns why the node that responded at the voter's address cannot be that voter, or undefined if it can. */
export function voterAddressProblem(
  { id, directoryId, address }: Voter,
  clusterId: Uuid,
  found: Introduction | undefined,
): string | undefined {
  if (found === undefined)
    return `no node responds at ${address}; check that node ${id} is running and that this is its controller listener`
  if (found.nodeId !== id) return `${address} is the address of node ${found.nodeId}, not of node ${id}`
  if (found.clusterId !== clusterId) return `the node at ${address} has not joined cluster ${clusterId}`
  if (found.directoryId !== directoryId)
    return `node ${id} at ${address} has the directory id ${found.directoryId}, not ${directoryId}`
  if (found.isBrokerOnly === true) return `node ${id} is only a broker; its "process.roles" must include "controller"`
  return undefined
}
