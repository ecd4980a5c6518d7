/** Decides which credentials `samsa http` uses. Without `--login`, every HTTP client acts with them. */
import { clientDeps } from '../../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import { isRegistryRead } from '../../../client/schemas/requests.ts'
import { connectTcp } from '../../../client/tcp.ts'
import { usageFailure, Failure } from '../../common/failure.ts'
import { say } from '../shared/output.ts'
import { registryOf } from '../target/credentials.ts'
import { describeTarget, type Target } from '../target/resolve.ts'
import type { HttpFlags } from './flags.ts'

type Flags = { readonly [Name in 'commandConfig' | 'profile' | 'login' | 'registry']?: HttpFlags[Name] | undefined }

/** Returns the target's credentials, but shares them only if the command line names them. Throws Failure. */
export async function sharedCredentials(target: Target, flags: Flags): Promise<ClientDeps> {
  const isNamed = (flags.commandConfig ?? flags.profile) !== undefined
  const flag = target.profile === undefined ? '--command-config' : `--profile ${target.profile.name}`
  const own = await (isNamed ? target.credentials() : implicitCredentials(target, flags, flag))
  const deps = { ...own, registry: (await registryOf({}, flags.registry)) ?? own.registry }
  // Report invalid registry settings now, instead of in the browser.
  if (isNamed) deps.registry?.(0)
  if (flags.login === true)
    return withReadOnlyRegistry(deps, "the permissions of the cluster's users do not apply to it")
  return isNamed || flags.registry !== undefined
    ? deps
    : withReadOnlyRegistry(deps, `the server was started without ${flag}`)
}

/** Returns the settings that may be used although the command line lacks `flag`, which would name them. */
async function implicitCredentials(target: Target, { login }: Flags, flag: string): Promise<ClientDeps> {
  const problem = `the TLS and SASL settings of ${describeTarget(target)} are not used, because every HTTP client would act with them.`
  const isSecured = (deps: ClientDeps): boolean =>
    deps.connect !== connectTcp || (deps.login !== undefined && login !== true)
  if (target.profile !== undefined) {
    const deps = await target.credentials()
    if (login === true || !isSecured(deps)) return { ...deps, login: undefined }
    throw usageFailure(problem, `Add ${flag} to share them, or --login to ask each user for a password.`)
  }
  // SAMSA_COMMAND_CONFIG may be meant for another listener or another client, so the server may work without it.
  const deps = await target.credentials().catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error
    return undefined
  })
  if (deps === undefined || isSecured(deps)) say(`samsa: warning: ${problem}\n  Add ${flag} to use them.`)
  return { ...clientDeps(), registry: deps?.registry }
}

function withReadOnlyRegistry({ registry, ...deps }: ClientDeps, reason: string): ClientDeps {
  if (registry === undefined) return deps
  const body = JSON.stringify({ error_code: 403, message: `The schema registry is read-only here, because ${reason}.` })
  return {
    ...deps,
    registry: (timeoutMs) => {
      const send = registry(timeoutMs)
      return async (request) => (isRegistryRead(request) ? send(request) : { status: 403, body })
    },
  }
}
