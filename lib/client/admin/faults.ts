/** Injects faults into the nodes of a test cluster, which must run with chaos.enabled. */
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import { faultFields, faultOf } from '../../protocol/fault-fields.ts'
import { injectFaults as injectFaultsApi } from '../../protocol/schemas/10001-inject-faults.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checkCode, ClientError } from '../errors.ts'

/** Faults to remove and to inject. Removal happens first. */
export interface FaultCommand {
  /** Removes all faults, or only the faults on the links to the given nodes. */
  readonly heal?: 'all' | readonly NodeId[] | undefined
  readonly faults?: readonly Fault[] | undefined
}

/**
 * Applies a command to one node, which must be the only bootstrap address of `cluster`, and returns its active faults.
 * An empty command changes nothing. Throws ResponseError and ClientError.
 */
export async function injectFaults(cluster: Cluster, command: FaultCommand): Promise<readonly Fault[]> {
  return commandFaults(await cluster.anyBroker(), command)
}

/** Returns the active faults of a node, which must run with chaos.enabled. Throws ResponseError and ClientError. */
export async function describeFaults(cluster: Cluster, nodeId: NodeId): Promise<readonly Fault[]> {
  return commandFaults(await cluster.broker(nodeId), {})
}

async function commandFaults(connection: Connection, { heal, faults = [] }: FaultCommand): Promise<readonly Fault[]> {
  const healPeers = heal === undefined || heal === 'all' ? null : [...heal]
  // Apache Kafka does not support this API and closes the connection.
  const response = await connection.request(
    injectFaultsApi,
    { heal: heal === 'all', healPeers, faults: faults.map(faultFields) },
    { unadvertised: true },
  )
  // A node without chaos.enabled returns an authorization error to every user, so do not suggest an ACL.
  const isDisabled = response.errorMessage?.includes('chaos.enabled') === true
  checkCode(response.errorCode, connection.address, response.errorMessage, isDisabled ? {} : { operation: 'alter' })
  return response.faults.map((fields) => {
    const fault = faultOf(fields)
    if (typeof fault === 'string')
      throw new ClientError('corrupt', `Broker ${connection.address} returned an invalid fault: ${fault}.`)
    return fault
  })
}
