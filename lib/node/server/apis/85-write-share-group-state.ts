/** WriteShareGroupState (85), versions 0–1: merges a leader's progress into the state of share partitions. */
import { writeShareGroupState } from '../../../protocol/schemas/85-write-share-group-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { handleStateApi, stateApiError } from './shared/share-groups.ts'

export function writeShareGroupStateApi(services: Services): ApiHandler {
  return defineApi({
    schema: writeShareGroupState,
    handle: (request, context) => handleStateApi(services, 'write', request, context),
    errorResponse: stateApiError,
  })
}
