/** Decides which credentials `samsa http` uses. Without `--login`, every HTTP client acts with them. */
import { clientDeps } from '../../../client/api/open-cluster.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import { isRegistryRead } from '../../../client/schemas/requests.ts'
import { connectTcp } from '../../../client/tcp.ts'
import { usageFailure } from '../../common/failure.ts'
import { say } from '../shared/output.ts'
import { registryOf } from '../target/credentials.ts'
import { describeTarget, type Target } from '../target/resolve.ts'
import type { HttpFlags } from './flags.ts'

type Flags = { readonly [Name in 'commandConfig' | 'profile' | 'login' | 'registry']?: HttpFlags[Name] | undefined }

/** Returns the target's credentials, but shares them only if the command line names them. Throws Failure. */
export async function sharedCredentials(target: Target, flags: Flags): Promise<ClientDeps> {
  const own = await target.credentials()
  const deps = { ...own, registry: (await registryOf({}, flags.registry)) ?? own.registry }
  // Report invalid registry settings now, instead of in the browser.
  deps.registry?.(0)
  if (flags.login === true)
    return withReadOnlyRegistry(deps, "the permissions of the cluster's users do not apply to it")
  if ((flags.commandConfig ?? flags.profile) !== undefined) return deps
  const flag = target.profile === undefined ? '--command-config' : `--profile ${target.profile.name}`
  const limited =
    flags.registry === undefined ? withReadOnlyRegistry(deps, `the server was started without ${flag}`) : deps
  if (deps.login === undefined && deps.connect === connectTcp) return limited
  const problem = `the TLS and SASL settings of ${describeTarget(target)} are not used, because every HTTP client would act with them.`
  const advice = `Add ${flag} to share them, or --login to ask each user for a password.`
  if (target.profile !== undefined) throw usageFailure(problem, advice)
  // SAMSA_COMMAND_CONFIG may be meant for another listener, so the server may still work.
  say(`samsa: warning: ${problem}\n  ${advice}`)
  return { ...clientDeps(), registry: limited.registry }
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
