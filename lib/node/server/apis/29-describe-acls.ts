/** DescribeAcls (29), versions 1–3. Returns the ACLs that match a filter, grouped by resource. */
import { matchesFilter, patternTypeCodes, resourceTypeCodes } from '../../../common/acls.ts'
import { errorCode } from '../../../common/errors.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { describeAcls } from '../../../protocol/schemas/29-describe-acls.ts'
import { entryFields, filterOf, requireAuthorizer } from './shared/acls.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

type ResourceResponse = ResponseInput<typeof describeAcls>['resources'][number]

export function describeAclsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: describeAcls,
    handle(request, context) {
      requireCluster(context, 'describe')
      requireAuthorizer(context, quorum)
      const filter = filterOf(request)
      const resources = new Map<string, ResourceResponse & { acls: ResourceResponse['acls'][number][] }>()
      for (const acl of quorum.image.security.acls.values()) {
        if (!matchesFilter(filter, acl)) continue
        const { resourceType, patternType, resourceName } = acl
        const key = JSON.stringify([resourceType, patternType, resourceName])
        let resource = resources.get(key)
        if (resource === undefined) {
          resource = {
            resourceType: resourceTypeCodes[resourceType],
            resourceName,
            patternType: patternTypeCodes[patternType],
            acls: [],
          }
          resources.set(key, resource)
        }
        resource.acls.push(entryFields(acl))
      }
      return { errorCode: 0, errorMessage: '', resources: [...resources.values()] }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, resources: [] }),
  })
}
