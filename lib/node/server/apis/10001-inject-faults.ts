/**
 * InjectFaults (10001), version 0, a Samsa extension. Injects faults into this node or heals them, if `chaos.enabled`
 * is true. A fault lasts until it is healed or the process exits. The response lists the active faults.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { type Fault, maxFaults } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { faultFields, faultOf } from '../../../protocol/fault-fields.ts'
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

export function injectFaultsApi({ nodeId, faults: control, logger }: Services): ApiHandler {
  return defineApi({
    schema: injectFaults,
    handle({ heal, healPeers, faults: requestedFaults }, context) {
      requireCluster(context, 'alter')
      if (control === undefined) throw faultsDisabled(nodeId)
      if (requestedFaults.length > maxFaults)
        throw new ApiError('INVALID_REQUEST', `a request may have at most ${maxFaults} faults.`)
      const faults: Fault[] = []
      for (const fields of requestedFaults) {
        const fault = faultOf(fields)
        if (typeof fault === 'string') throw new ApiError('INVALID_REQUEST', `invalid fault: ${fault}.`)
        faults.push(fault)
      }
      if (heal || healPeers !== null) control.heal(heal ? 'all' : (healPeers ?? []))
      control.inject(faults)
      if (heal || healPeers !== null || faults.length > 0)
        logger.warn({ faults: control.faults, remote: context.remote }, 'injected faults changed')
      return { errorCode: 0, errorMessage: null, faults: control.faults.map(faultFields) }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, faults: [] }),
  })
}
