/**
 * AlterUserScramCredentials (51), version 0 (KIP-554). Sets and deletes passwords. The client sends salted, hashed
 * passwords, and only the keys derived from them (RFC 5802) go to the controller. A user may appear only once.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { repeatedIn } from '../../../common/lists.ts'
import type { ItemError } from '../../controller/item-error.ts'
import type { ScramCredential } from '../../metadata/security-records.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { alterUserScramCredentials } from '../../../protocol/schemas/51-alter-user-scram-credentials.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'
import { scramIterations, storedKeys, scramMechanisms } from './shared/scram-mechanisms.ts'
import { mapSteps } from '../../../common/steps.ts'

type Request = RequestOf<typeof alterUserScramCredentials>

export function alterUserScramCredentialsApi({ quorum, turns }: Services): ApiHandler {
  return defineApi({
    schema: alterUserScramCredentials,
    async handle(request, context) {
      requireCluster(context, 'alter')
      const failed = new Map<string, ItemError>()
      const changes = [...request.deletions, ...request.upsertions]
      const repeated = repeatedIn(changes.map(({ name }) => name))
      for (const change of changes) {
        const problem = problemOf(change, repeated)
        if (problem !== undefined && !failed.has(change.name)) failed.set(change.name, problem)
      }
      const deletions = request.deletions.flatMap(({ name, mechanism: code }) => {
        const mechanism = scramMechanisms[code]
        return mechanism === undefined || failed.has(name) ? [] : [{ user: name, mechanism }]
      })
      const credentials = mapSteps(request.upsertions, (change): ScramCredential[] => {
        const mechanism = scramMechanisms[change.mechanism]
        if (mechanism === undefined || failed.has(change.name)) return []
        const { name: user, iterations, salt, saltedPassword } = change
        return [
          { user, mechanism, iterations, salt: salt.toString('base64'), ...storedKeys(mechanism, saltedPassword) },
        ]
      })
      const upsertions = (await turns.complete(alterUserScramCredentials.name, credentials)).flat()
      const { users } =
        deletions.length + upsertions.length === 0
          ? { users: [] }
          : await quorum.request({ kind: 'alterCredentials', deletions, upsertions }, controllerTimeoutMs, context)
      const rejected = Array.from(failed, ([user, error]) => ({ user, failed: error }))
      return { results: [...users, ...rejected].map(({ user, failed: why }) => result(user, why?.error, why?.message)) }
    },
    errorResponse: (request, error, message) => ({
      results: namesOf(request).map((user) => result(user, error, message)),
    }),
  })
}

function namesOf({ deletions, upsertions }: Request): string[] {
  return [...new Set([...deletions, ...upsertions].map(({ name }) => name))]
}

function problemOf(
  change: Request['deletions'][number] | Request['upsertions'][number],
  repeated: ReadonlySet<string>,
): ItemError | undefined {
  const { name, mechanism } = change
  if (repeated.has(name))
    return {
      error: 'DUPLICATE_RESOURCE',
      message: 'A user credential cannot be altered twice in the same request',
    }
  if (name === '') return { error: 'UNACCEPTABLE_CREDENTIAL', message: 'Username must not be empty' }
  if (scramMechanisms[mechanism] === undefined)
    return { error: 'UNSUPPORTED_SASL_MECHANISM', message: 'Unknown SCRAM mechanism' }
  if (!('iterations' in change)) return undefined
  if (change.iterations < scramIterations.min)
    return { error: 'UNACCEPTABLE_CREDENTIAL', message: 'Too few iterations' }
  return change.iterations > scramIterations.max
    ? { error: 'UNACCEPTABLE_CREDENTIAL', message: 'Too many iterations' }
    : undefined
}

function result(user: string, error: ErrorName = 'NONE', errorMessage: string | null = null) {
  return { user, errorCode: errorCode(error), errorMessage }
}
