/** Decides which requests a client fault selects. */
import { type ClientFault, isToolClient } from '../../../common/client-faults.ts'
import type { TopicId } from '../../../common/ids.ts'
import { namesResource } from '../../../protocol/request-names.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { fetch } from '../../../protocol/schemas/01-fetch.ts'
import { injectFaults } from '../../../protocol/schemas/10001-inject-faults.ts'
import type { FetchSessions } from '../apis/shared/fetch-sessions.ts'
import type { PendingRequest } from '../network/dispatch.ts'

/** The state of the node that shows which topics a request refers to. */
export interface TopicLookups {
  readonly topicIdOf: (name: string) => TopicId | undefined
  readonly fetchSessions: Pick<FetchSessions, 'partitionsOf'>
}

/** Returns whether a request matches all selectors of a fault. */
export function selects(fault: ClientFault, pending: PendingRequest, lookups: TopicLookups): boolean {
  const { schema, clientId, request } = pending
  if (schema === injectFaults || isToolClient(clientId)) return false
  return (
    (fault.clientId === null || fault.clientId === (clientId ?? '')) &&
    (fault.apis.length === 0 || fault.apis.includes(schema.name)) &&
    (fault.group === null || namesResource(request, 'group', [fault.group])) &&
    (fault.topic === null || refersToTopic(pending, fault.topic, lookups))
  )
}

function refersToTopic({ schema, request }: PendingRequest, topic: string, lookups: TopicLookups): boolean {
  const { topicIdOf, fetchSessions } = lookups
  const session = schema === fetch ? fetchSessions.partitionsOf((request as RequestOf<typeof fetch>).sessionId) : []
  return namesResource([request, session], 'topic', [topic, topicIdOf(topic) ?? topic])
}
