/**
 * InjectFaults (10001), version 0, a Samsa extension. Injects faults into this node or heals them, if `chaos.enabled`
 * is true. A fault lasts until it is healed or the process exits. The response lists the active faults.
 */
import { clientFaultKey } from '../../../common/client-faults.ts'
import { ApiError, errorCode } from '../../../common/errors.ts'
import { type Fault, maxFaults } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { faultLists, faultsOfLists } from '../../../protocol/fault-fields.ts'
import { injectFaults } from '../../../protocol/schemas/10001-inject-faults.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

/** Returns the error of a node that does not allow faults. */
export function faultsDisabled(nodeId: NodeId): ApiError {
  return new ApiError(
    'CLUSTER_AUTHORIZATION_FAILED',
    `node ${nodeId} does not allow faults: its chaos.enabled is false.`,
  )
}

/** Throws ApiError if there are too many client faults, each of which is compared with every request. */
function requireRoom(faults: readonly Fault[]): void {
  if (new Set(faults.filter((fault) => fault.kind === 'client').map(clientFaultKey)).size > maxFaults)
    throw new ApiError('INVALID_REQUEST', `a node may have at most ${maxFaults} client faults.`)
}

export function injectFaultsApi({ nodeId, faults: control, logger }: Services): ApiHandler {
  return defineApi({
    schema: injectFaults,
    handle({ heal, healPeers, ...lists }, context) {
      requireCluster(context, 'alter')
      if (control === undefined) throw faultsDisabled(nodeId)
      if (lists.faults.length + lists.clientFaults.length > maxFaults)
        throw new ApiError('INVALID_REQUEST', `a request may have at most ${maxFaults} faults.`)
      const faults: Fault[] = []
      for (const fault of faultsOfLists(lists)) {
        if (typeof fault === 'string') throw new ApiError('INVALID_REQUEST', `invalid fault: ${fault}.`)
        faults.push(fault)
      }
      requireRoom([...(heal ? [] : control.faults), ...faults])
      if (heal || healPeers !== null) control.heal(heal ? 'all' : (healPeers ?? []))
      control.inject(faults)
      if (heal || healPeers !== null || faults.length > 0)
        logger.warn({ faults: control.faults, remote: context.remote }, 'injected faults changed')
      return { errorCode: 0, errorMessage: null, ...faultLists(control.faults) }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, faults: [] }),
  })
}
