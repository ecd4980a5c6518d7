/** CreateAcls (30), versions 1–3. Each ACL is validated separately, and creating an existing ACL has no effect. */
import type { Acl } from '../../../common/acls.ts'
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import { createAcls } from '../../../protocol/schemas/30-create-acls.ts'
import { newAclOf, requireAuthorizer } from './shared/acls.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'

export function createAclsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: createAcls,
    async handle({ creations }, context) {
      requireCluster(context, 'alter')
      requireAuthorizer(context, quorum)
      const acls: Acl[] = []
      const results = creations.map((creation) => {
        try {
          acls.push(newAclOf(creation))
          return { errorCode: 0, errorMessage: '' }
        } catch (error) {
          if (error instanceof ApiError) return result(error.error, error.message)
          throw error
        }
      })
      if (acls.length > 0) await quorum.request({ kind: 'createAcls', acls }, controllerTimeoutMs, context)
      return { results }
    },
    errorResponse: ({ creations }, error, message) => ({ results: creations.map(() => result(error, message)) }),
  })
}

function result(error: ErrorName, errorMessage: string) {
  return { errorCode: errorCode(error), errorMessage }
}
