/**
 * StreamsGroupTopologyDescriptionUpdate (93), version 0. Like a Kafka broker without a plugin for these descriptions,
 * Samsa never asks for one, and responds with UNSUPPORTED_VERSION.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { streamsGroupTopologyDescriptionUpdate } from '../../../protocol/schemas/93-streams-group-topology-description-update.ts'
import { type ApiHandler, defineApi } from '../handler.ts'
import { authorizeGroup } from './shared/groups.ts'

export function streamsGroupTopologyDescriptionUpdateApi(): ApiHandler {
  return defineApi({
    schema: streamsGroupTopologyDescriptionUpdate,
    handle({ groupId }, context) {
      authorizeGroup(context, 'read', groupId)
      throw new ApiError('UNSUPPORTED_VERSION', 'This broker does not store topology descriptions.')
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
