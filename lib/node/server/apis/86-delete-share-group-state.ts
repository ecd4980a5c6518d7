/** DeleteShareGroupState (86), version 0: deletes the state of share partitions. */
import { deleteShareGroupState } from '../../../protocol/schemas/86-delete-share-group-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { handleStateApi, stateApiError } from './shared/share-groups.ts'

export function deleteShareGroupStateApi(services: Services): ApiHandler {
  return defineApi({
    schema: deleteShareGroupState,
    handle: (request, context) => handleStateApi(services, 'delete', request, context),
    errorResponse: stateApiError,
  })
}
