/** ReadShareGroupStateSummary (87), versions 0–1: returns the start offsets and epochs of share partitions. */
import { readShareGroupStateSummary } from '../../../protocol/schemas/87-read-share-group-state-summary.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { handleStateApi, stateApiError } from './shared/share-groups.ts'

export function readShareGroupStateSummaryApi(services: Services): ApiHandler {
  return defineApi({
    schema: readShareGroupStateSummary,
    handle: (request, context) => handleStateApi(services, 'summary', request, context),
    errorResponse: stateApiError,
  })
}
