/** DeleteAcls (31), versions 1–3. Deletes the ACLs that match the filters, and returns them. */
import { type Acl, type AclFilter, patternTypeCodes, resourceTypeCodes } from '../../../common/acls.ts'
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import { deleteAcls } from '../../../protocol/schemas/31-delete-acls.ts'
import { entryFields, filterOf, requireAuthorizer } from './shared/acls.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'

export function deleteAclsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: deleteAcls,
    async handle(request, context) {
      requireCluster(context, 'alter')
      requireAuthorizer(context, quorum)
      const filters: AclFilter[] = []
      const parsed = request.filters.map((fields) => {
        try {
          return { at: filters.push(filterOf(fields)) - 1 }
        } catch (error) {
          if (error instanceof ApiError) return failure(error.error, error.message)
          throw error
        }
      })
      const { deleted } =
        filters.length === 0
          ? { deleted: [] }
          : await quorum.request({ kind: 'deleteAcls', filters }, controllerTimeoutMs, context)
      return {
        filterResults: parsed.map((filter) =>
          'at' in filter
            ? { errorCode: 0, errorMessage: null, matchingAcls: (deleted[filter.at] ?? []).map(deletedAcl) }
            : filter,
        ),
      }
    },
    errorResponse: ({ filters }, error, message) => ({ filterResults: filters.map(() => failure(error, message)) }),
  })
}

function deletedAcl(acl: Acl) {
  return {
    errorCode: 0,
    errorMessage: null,
    resourceType: resourceTypeCodes[acl.resourceType],
    resourceName: acl.resourceName,
    patternType: patternTypeCodes[acl.patternType],
    ...entryFields(acl),
  }
}

function failure(error: ErrorName, errorMessage: string) {
  return { errorCode: errorCode(error), errorMessage, matchingAcls: [] }
}
