/** Converts the entries of the client table for a response, without the resources that the caller may not describe. */
import type { AclResourceType } from '../../../../common/acls.ts'
import type { ClientRejection } from '../../../../common/client-rejections.ts'
import type { RequestContext, Services } from '../../handler.ts'
import type { ClientEntry } from '../../monitoring/client-table.ts'
import { authorize } from '../../security/authorization.ts'

/** Returns the rejections of a client, most recent first. */
export function rejectionsOf(
  { clientId, host, principal, rejections }: ClientEntry,
  { quorum, clock }: Pick<Services, 'quorum' | 'clock'>,
  context: RequestContext,
): readonly ClientRejection[] {
  const now = clock.monotonic()
  return rejections
    .toReversed()
    .map(({ reason, api, resourceType: type, resourceName, detail, count, firstAt, lastAt }) => {
      const name = (type === 'topic' && quorum.image.topicsById.get(resourceName)?.name) || resourceName
      const isVisible = name !== '' && authorize(context, 'describe', { type: type as AclResourceType, name })
      const resource = isVisible ? { resourceType: type, resourceName: name } : { resourceType: '', resourceName: '' }
      const ages = { firstAgoMs: Math.round(now - firstAt), agoMs: Math.round(now - lastAt) }
      return { clientId, host, principal, reason, api, ...resource, detail, count, ...ages }
    })
}
