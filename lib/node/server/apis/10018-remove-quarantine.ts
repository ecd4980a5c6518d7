/**
 * RemoveQuarantine (10018), version 0, a Samsa extension.
 *
 * Returns UNKNOWN_TOPIC_OR_PARTITION, and deletes nothing, unless all of the logs are quarantined on this node.
 */
import { errorCode } from '../../../common/errors.ts'
import { removeQuarantine } from '../../../protocol/schemas/10018-remove-quarantine.ts'
import { requireCluster } from '../security/authorization.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

export function removeQuarantineApi({ broker }: Services): ApiHandler {
  return defineApi({
    schema: removeQuarantine,
    async handle({ ids }, context) {
      requireCluster(context, 'alter')
      await broker.inspection.removeQuarantined(ids)
      return { errorCode: 0 }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
