/** InitializeShareGroupState (83), version 0: replaces the state of share partitions, with a higher state epoch. */
import { initializeShareGroupState } from '../../../protocol/schemas/83-initialize-share-group-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { handleStateApi, stateApiError } from './shared/share-groups.ts'

export function initializeShareGroupStateApi(services: Services): ApiHandler {
  return defineApi({
    schema: initializeShareGroupState,
    handle: (request, context) => handleStateApi(services, 'initialize', request, context),
    errorResponse: stateApiError,
  })
}
