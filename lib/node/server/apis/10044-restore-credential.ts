/**
 * RestoreCredential (10044), version 0, a Samsa extension. AlterUserScramCredentials cannot restore a user, because it
 * needs the salted password, which a cluster does not store.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { restoreCredential } from '../../../protocol/schemas/10044-restore-credential.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'
import { scramIterations, scramMechanisms } from './shared/scram-mechanisms.ts'

const keyBytes = { 'SCRAM-SHA-256': 32, 'SCRAM-SHA-512': 64 } as const

export function restoreCredentialApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: restoreCredential,
    async handle(request, context) {
      requireCluster(context, 'alter')
      const { user, iterations, storedKey, serverKey } = request
      const mechanism = scramMechanisms.find((name) => name === request.mechanism)
      if (mechanism === undefined) throw new ApiError('UNSUPPORTED_SASL_MECHANISM')
      const hasKeys = [storedKey, serverKey].every((key) => Buffer.from(key, 'base64').length === keyBytes[mechanism])
      if (user === '' || !hasKeys || iterations < scramIterations.min || iterations > scramIterations.max)
        throw new ApiError('UNACCEPTABLE_CREDENTIAL')
      const change = { kind: 'alterCredentials', deletions: [], upsertions: [{ ...request, mechanism }] } as const
      const failed = (await quorum.request(change, controllerTimeoutMs, context)).users[0]?.failed
      return { errorCode: errorCode(failed?.error ?? 'NONE'), errorMessage: failed?.message ?? null }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
