/** DescribeForks (10017), version 0, a Samsa extension. Lists the forks that the active controller was told about. */
import { errorCode } from '../../../common/errors.ts'
import { describeForks } from '../../../protocol/schemas/10017-describe-forks.ts'
import { requireCluster } from '../security/authorization.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

const timeoutMs = 500

export function describeForksApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: describeForks,
    async handle(_, context) {
      requireCluster(context, 'describe')
      return { errorCode: 0, ...(await quorum.request({ kind: 'listForks' }, timeoutMs)) }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, forks: [] }),
  })
}
