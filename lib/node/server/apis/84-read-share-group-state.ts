/** ReadShareGroupState (84), version 0: returns the state of share partitions, and fences older leader epochs. */
import { readShareGroupState } from '../../../protocol/schemas/84-read-share-group-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { handleStateApi, stateApiError } from './shared/share-groups.ts'

export function readShareGroupStateApi(services: Services): ApiHandler {
  return defineApi({
    schema: readShareGroupState,
    handle: (request, context) => handleStateApi(services, 'read', request, context),
    errorResponse: stateApiError,
  })
}
