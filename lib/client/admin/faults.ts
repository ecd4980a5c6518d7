/** Injects faults into the nodes of a test cluster, which must run with chaos.enabled. */
import { errorCode } from '../../common/errors.ts'
import type { Fault } from '../../common/faults.ts'
import type { NodeId } from '../../common/ids.ts'
import { faultLists, faultsOfLists } from '../../protocol/fault-fields.ts'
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

/** Injects faults into every live broker. Throws ResponseError and ClientError. */
export async function injectIntoAll(cluster: Cluster, faults: readonly Fault[]): Promise<void> {
  const { brokers } = await cluster.metadata([])
  await Promise.all(brokers.map(async ({ id }) => commandFaults(await cluster.broker(id), { faults })))
}

/** Like `injectFaults`, for an open connection. */
export async function commandFaults(
  connection: Connection,
  { heal, faults = [] }: FaultCommand,
): Promise<readonly Fault[]> {
  const healPeers = heal === undefined || heal === 'all' ? null : [...heal]
  // Apache Kafka does not support this API and closes the connection.
  const response = await connection.request(
    injectFaultsApi,
    { heal: heal === 'all', healPeers, ...faultLists(faults) },
    { unadvertised: true },
  )
  // A node without chaos.enabled returns an authorization error to every user, so do not suggest an ACL.
  const isDisabled = response.errorMessage?.includes('chaos.enabled') === true
  checkCode(response.errorCode, connection.address, response.errorMessage, isDisabled ? {} : { operation: 'alter' })
  if (response.clientFaults.length === 0 && faults.some(({ kind }) => kind === 'client'))
    checkCode(errorCode('UNSUPPORTED_VERSION'), connection.address, 'client faults need a newer version of Samsa.')
  return faultsOfLists(response).map((fault) => {
    if (typeof fault === 'string')
      throw new ClientError('corrupt', `Broker ${connection.address} returned an invalid fault: ${fault}.`)
    return fault
  })
}
