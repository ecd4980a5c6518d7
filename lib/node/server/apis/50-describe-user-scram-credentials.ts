/**
 * DescribeUserScramCredentials (50), version 0 (KIP-554). Returns each user's mechanisms and iteration counts, but
 * never the keys.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { addTo, repeatedIn } from '../../../common/lists.ts'
import type { ScramCredential } from '../../metadata/security-records.ts'
import { describeUserScramCredentials } from '../../../protocol/schemas/50-describe-user-scram-credentials.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { scramMechanisms } from './shared/scram-mechanisms.ts'

export function describeUserScramCredentialsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: describeUserScramCredentials,
    handle({ users }, context) {
      requireCluster(context, 'describe')
      const credentialsByUser = new Map<string, ScramCredential[]>()
      for (const credential of quorum.image.security.credentials.values())
        addTo(credentialsByUser, credential.user, credential)
      const named = users === null || users.length === 0 ? [...credentialsByUser.keys()] : users.map(({ name }) => name)
      const repeated = repeatedIn(named)
      const results = [...new Set(named)].map((user) => {
        if (repeated.has(user))
          return failure(
            user,
            'DUPLICATE_RESOURCE',
            `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`,
          )
        const credentials = credentialsByUser.get(user)
        if (credentials === undefined)
          return failure(
            user,
            'RESOURCE_NOT_FOUND',
            `Attempt to describe a user credential that does not exist: ${user}`,
          )
        const credentialInfos = credentials.map(({ mechanism, iterations }) => ({
          mechanism: scramMechanisms.indexOf(mechanism),
          iterations,
        }))
        return { user, errorCode: 0, errorMessage: '', credentialInfos }
      })
      return { errorCode: 0, errorMessage: '', results }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, results: [] }),
  })
}

function failure(user: string, error: ErrorName, errorMessage: string) {
  return { user, errorCode: errorCode(error), errorMessage, credentialInfos: [] }
}
